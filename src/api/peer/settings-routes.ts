// Routes that change the settings and the key for sending. A key only ever goes in: no route returns one.

import type { FastifyRequest } from 'fastify';
import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { type MemberKey, parseMemberKey } from '../../cluster/transport/member-key.ts';
import { decodeUserText, UserTextError } from '../../runtime/files/user-text.ts';
import { PeerError } from '../../sharing/base/peer-error.ts';
import type { PeerService } from '../../sharing/items/service/peer-service.ts';
import { ErrorSchema } from '../schemas.ts';
import { isOwnUser } from './peer-access.ts';
import { refuse } from './peer-errors.ts';
import { KeyChangeSchema, NamesChangeSchema, PeerStatusSchema, SettingsChangeSchema } from './peer-schemas.ts';

const response = { 200: PeerStatusSchema, 400: ErrorSchema, 409: ErrorSchema, 422: ErrorSchema };

export function settingsRoutes(service: PeerService): FastifyPluginAsyncZod {
  const statusAfter = (change: () => Promise<void>) => Promise.try(change).then(() => service.status, refuse);
  return async (app) => {
    app.route({
      method: 'PATCH',
      url: '/api/v1/peer/settings',
      schema: {
        operationId: 'changeSettings',
        summary:
          'Save and use other settings; omitted ones do not change. `port` and `downloads` wait for the next start',
        body: SettingsChangeSchema,
        response: { ...response, 403: ErrorSchema },
      },
      handler: async (request) => {
        if (request.body.downloads !== undefined) await requireFreeFolders(service, request);
        return await statusAfter(() => service.settings.change(request.body));
      },
    });

    app.route({
      method: 'PATCH',
      url: '/api/v1/peer/machine',
      schema: {
        operationId: 'setNames',
        summary: 'Save and use another name or other labels for this machine',
        body: NamesChangeSchema,
        response,
      },
      handler: ({ body }) => statusAfter(() => service.settings.change(body)),
    });

    app.route({
      method: 'PUT',
      url: '/api/v1/peer/key',
      schema: {
        operationId: 'setKey',
        summary: 'Save and use a key for sending, or remove it. Deliveries that were made with another key are held',
        body: KeyChangeSchema,
        response,
      },
      handler: ({ body: { file, replaces } }) =>
        statusAfter(() => service.settings.setKey(file === null ? null : keyIn(file), replaces)),
    });
  };
}

/** Whoever chooses the download folder can read and write there. @throws {PeerError} NOT_ALLOWED */
async function requireFreeFolders(service: PeerService, request: FastifyRequest): Promise<void> {
  if (service.status.shareFolder !== null) {
    throw new PeerError('NOT_ALLOWED', 'this peer is confined to its folders; only whoever starts it can change them');
  }
  if (await isOwnUser(request)) return;
  throw new PeerError('NOT_ALLOWED', "only the peer's own user can change this folder, on the peer's machine");
}

/** @throws {PeerError} NOT_A_KEY, because BAD_KEY means that the saved key is damaged */
function keyIn(base64: string): MemberKey {
  try {
    return parseMemberKey(decodeUserText(Buffer.from(base64, 'base64')), 'the file');
  } catch (cause) {
    const message =
      cause instanceof UserTextError ? `the file is not a key: ${cause.message}` : (cause as Error).message;
    throw new PeerError('NOT_A_KEY', message, { cause });
  }
}
