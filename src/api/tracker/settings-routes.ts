import type { FastifyRequest } from 'fastify';
import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { DEFAULT_LIMITS } from '../../cluster/consensus/config.ts';
import { authority } from '../../net/address.ts';
import { programVersion } from '../../runtime/program-version.ts';
import type { MulticastGroup } from '../../tracker/base/listen-address.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { pagesAddress } from '../access/local-token.ts';
import { isFromOwnUser, isFromThisMachine } from '../access/local-user.ts';
import type { TokenCheck } from '../access/token-check.ts';
import { SettingsSchema } from '../schemas.ts';
import { joinCommandOf } from './join-command.ts';

export interface SettingsRoutesOptions {
  readonly mayWrite: (request: FastifyRequest) => Promise<void>;
  readonly tokens: TokenCheck;
  readonly peerPages: string | undefined;
}

export function settingsRoutes(
  tracker: Tracker,
  { mayWrite, tokens, peerPages }: SettingsRoutesOptions,
): FastifyPluginAsyncZod {
  const startedAt = Math.round(Date.now() - process.uptime() * 1_000);
  const version = programVersion();
  /** Returns whether the request comes from the user who runs this instance, on the same machine. */
  const isOwnUser = async (request: FastifyRequest) =>
    (await isFromOwnUser(request)) || (isFromThisMachine(request) && (await tokens.verdict(request)) === 'right');
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/settings',
      schema: {
        operationId: 'getSettings',
        tags: ['cluster'],
        summary: 'Get the settings of this instance, and the command that adds another instance to its cluster',
        response: { 200: SettingsSchema },
      },
      handler: async (request) => {
        const { member, listening, serving, hasKey: key } = tracker.settings;
        const { name, cluster, network, etcd, expect, replaceAfterMs, electionTimeoutMs } = member;
        return {
          cluster,
          name,
          version,
          node: process.version,
          pid: process.pid,
          startedAt,
          hosts: [...tracker.clientHosts],
          clientPort: tracker.clientPort,
          memberPort: tracker.memberPort,
          group: formatGroup(listening.group),
          memberGroup: network.transport === 'lan' ? formatGroup(network.group ?? (await defaultMemberGroup())) : null,
          engine: etcd === undefined ? ('raft' as const) : ('etcd' as const),
          transport: network.transport,
          key,
          expect,
          intervalSeconds: serving.intervalSeconds,
          replaceAfterSeconds: replaceAfterMs / 1_000,
          electionTimeoutMs,
          limits: { voters: DEFAULT_LIMITS.voters, learners: DEFAULT_LIMITS.learners },
          joinCommand: joinCommandOf(tracker),
          mayWrite: await mayWrite(request).then(
            () => true,
            () => false,
          ),
          tokenSet: tokens.hasAdminToken,
          peerPages: peerPages !== undefined && (await isOwnUser(request)) ? pagesAddress(peerPages) : null,
        };
      },
    });
  };
}

function formatGroup(group: MulticastGroup | undefined): string | null {
  return group === undefined ? null : authority(group.host, group.port);
}

/** Loads the members' transport on demand, because this thread does not need it otherwise. */
async function defaultMemberGroup(): Promise<MulticastGroup> {
  const lan = await import('../../cluster/transport/lan/lan-transport.ts');
  return { host: lan.DEFAULT_MEMBER_GROUP, port: lan.DEFAULT_MEMBER_GROUP_PORT };
}
