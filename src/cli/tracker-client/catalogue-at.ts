import { CatalogueClient } from '../../api/publishing/catalogue-client.ts';
import { codeOf } from '../../runtime/coded-error.ts';
import { CommandError } from '../command-error.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { askApi } from './api-client.ts';
import { mayPass, PATIENCE_MS, repeated } from './repeated.ts';

/** A large torrent gets more time, enough for 400 kbit/s. */
const SLOWEST_BYTES_PER_MS = 50;
/** The routes that every instance with a catalogue answers, whatever is published. */
const PLAIN_ROUTE = /^(?:torrents(?:\/wait|\?.*)|announce-urls)$/;

/** Calls `send` with the token for the instance, as `AdminAccess.ask` does. */
type WithToken = <Answer>(send: (adminToken: string | undefined) => Promise<Answer>) => Promise<Answer>;

/**
 * Returns a client that repeats its requests through a failover. Once the instance has answered, that includes its own
 * restart, and a floating address that moves.
 */
export function catalogueAt(
  tracker: TrackerAddress,
  withToken: WithToken = (send) => send(undefined),
): CatalogueClient {
  let hasAnswered = false;
  const isPassing = (error: unknown) => mayPass(error) || (hasAnswered && codeOf(error) === 'UNREACHABLE');
  return new CatalogueClient(async (path, schema, request = {}) => {
    const route = path.startsWith('/') ? path : `/api/v1/${path}`;
    const timeoutMs = PATIENCE_MS + Math.round((request.torrent?.length ?? 0) / SLOWEST_BYTES_PER_MS);
    const send = (adminToken: string | undefined) =>
      askApi(tracker, route, schema, { ...request, adminToken, timeoutMs });
    try {
      const answer = await repeated(() => withToken(send), isPassing);
      hasAnswered = true;
      return answer;
    } catch (cause) {
      if (codeOf(cause) !== 'NOT_FOUND' || !PLAIN_ROUTE.test(path)) throw cause;
      throw new CommandError('OLD_MEMBERS', 'this instance is too old to publish torrents; upgrade it', { cause });
    }
  });
}
