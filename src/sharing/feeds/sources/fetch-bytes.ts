// One request of a feed, with the client, the proxies and the rate limit of `get URL`.

import type { IncomingHttpHeaders } from 'node:http';
import { decompress } from '../../../net/http/reply-body.ts';
import { asWebError, statusError, WebError } from '../../../peer/swarm/web/web-error.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { Watchdog } from '../../../runtime/watchdog.ts';
import { LONGEST_REQUEST_MS } from '../limits.ts';
import type { SourceAccess } from './reading.ts';

const LIMITER_POLL_MS = 50;

export interface Asking {
  readonly maxBytes: number;
  readonly silenceMs: number;
  /** The address of the server that has named the URL. Undefined if the user has. */
  readonly namedBy?: string | undefined;
  /** With these, the status 304 is no error. */
  readonly conditions?: Readonly<Record<string, string>>;
}

export interface Fetched {
  /** Undefined if the conditions say that it is unchanged. */
  readonly bytes: Uint8Array | undefined;
  readonly headers: IncomingHttpHeaders;
  /** After redirects. */
  readonly url: URL;
  /** See `WebReply.server`. */
  readonly server: string | undefined;
}

/** @throws {WebError} or the reason of the scope's signal */
export async function fetchBytes(access: SourceAccess, url: string, asking: Asking): Promise<Fetched> {
  const scope = access.scope.child();
  const giveUp = (why: string) => void scope.close(new WebError('UNREACHABLE', why));
  const silence = `it sent nothing for ${asking.silenceMs / 1_000} seconds`;
  const watchdog = new Watchdog(scope, asking.silenceMs, () => giveUp(silence));
  scope.after(LONGEST_REQUEST_MS, () => giveUp('it sends too slowly'));
  try {
    return await untilAborted(request({ ...access, scope }, new URL(url), asking, watchdog), scope.signal);
  } catch (error) {
    throw asWebError(error);
  } finally {
    await scope.close();
  }
}

async function request(access: SourceAccess, url: URL, asking: Asking, watchdog: Watchdog): Promise<Fetched> {
  const { web, scope, isConfined, proxies } = access;
  const { maxBytes, conditions = {} } = asking;
  const typed = new URL(access.source);
  const isTypedServer = url.origin === typed.origin;
  if (isTypedServer && url.username === '') {
    url.username = typed.username;
    url.password = typed.password;
  }
  const address = { url: url.href, headers: {}, isConfined, proxies };
  const extras = { sources: scope.environment.sources, namedBy: isTypedServer ? undefined : asking.namedBy };
  const reply = await web(address, { accept: '*/*', 'accept-encoding': 'gzip', ...conditions }, scope.signal, extras);
  const { status, headers, server } = reply;
  const head = { headers, server, url: reply.url ?? url };
  if (status === 304 && Object.keys(conditions).length > 0) return { ...head, bytes: undefined };
  if (status !== 200) throw statusError(status);
  const body = await readLimited(reply.body, maxBytes, access, watchdog);
  const isCompressed = /gzip/i.test(headers['content-encoding'] ?? '');
  return { ...head, bytes: isCompressed ? await decompress(body, maxBytes) : body };
}

async function readLimited(
  body: AsyncIterable<Uint8Array>,
  maxBytes: number,
  access: SourceAccess,
  watchdog: Watchdog,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const chunk of body) {
      bytes += chunk.length;
      if (bytes > maxBytes) throw new WebError('NO_FILE', `it sends more than ${maxBytes} bytes`);
      chunks.push(chunk);
      await waitForRate(chunk.length, access, watchdog);
    }
  } catch (cause) {
    throw cause instanceof WebError ? cause : new WebError('FAILED', 'its reply broke off', { cause });
  }
  return Buffer.concat(chunks);
}

/** Downloads may take all of the rate. So a feed waits no longer than it would need alone. */
async function waitForRate(bytes: number, { limiter, scope }: SourceAccess, watchdog: Watchdog): Promise<void> {
  const { clock } = scope;
  const endMs = clock.now() + (1_000 * bytes) / limiter.bytesPerSecond;
  watchdog.refresh();
  while (!limiter.mayTake(clock.now()) && clock.now() < endMs) {
    await scope.sleep(LIMITER_POLL_MS);
    watchdog.refresh();
  }
  limiter.take(clock.now(), bytes);
}
