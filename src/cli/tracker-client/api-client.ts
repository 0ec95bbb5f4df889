import type { LookupAddress } from 'node:dns';
import { lookup } from 'node:dns/promises';
import type { IncomingMessage } from 'node:http';
import type { z } from 'zod';
import { ErrorSchema } from '../../api/schemas.ts';
import { authority } from '../../net/address.ts';
import { type HttpReply, type HttpRequest, httpRequest } from '../../net/http/http-client.ts';
import { readBody } from '../../net/http/reply-body.ts';
import { readEvents } from '../../net/http/server-sent-events.ts';
import { withTimeLimits } from '../../net/http/time-limits.ts';
import { findRunTokens, type RunTokens } from '../../net/run-file.ts';
import { codeOf } from '../../runtime/coded-error.ts';
import { Scope } from '../../runtime/scope.ts';
import { CommandError } from '../command-error.ts';
import { formatTracker, type TrackerAddress } from '../options/option-values.ts';

const TIMEOUT_MS = 10_000;
/** Longest pause while a file arrives. */
const SILENCE_MS = 60_000;
/** Longest reply that is read, bytes. A full page of contents has a tenth of that. */
const MAX_ANSWER_BYTES = 16 * 1024 * 1024;

/** With these statuses a proxy says that it has not reached the instance. An instance's own 503 has an error in JSON. */
const PROXY_FAILURES: ReadonlySet<number> = new Set([407, 502, 503, 504]);

export interface AskOptions {
  /** GET by default. */
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** Sent as JSON. */
  readonly body?: object;
  /** Sent instead, as it is. */
  readonly text?: Buffer;
  /** A torrent file to send instead. */
  readonly torrent?: Uint8Array;
  /** Without one here or in the address, a refused request is repeated with the token of the user's own instance. */
  readonly adminToken?: string | undefined;
  readonly timeoutMs?: number | undefined;
}

/**
 * Sends a request to an instance's API and returns the parsed reply.
 * @throws {CommandError} UNREACHABLE; UNTRUSTED; NOT_A_TRACKER if the reply does not match the API; otherwise with the API's own
 *   code
 */
export async function askApi<Schema extends z.ZodType>(
  address: TrackerAddress,
  path: string,
  schema: Schema,
  options: AskOptions = {},
): Promise<z.output<Schema>> {
  const at = formatTracker(address);
  const { status, body } = await ask(address, path, options);
  const answer = schema.safeParse(parseJson(body));
  if (status === 200 && answer.success) return answer.data;
  throw errorIn(at, { status, body });
}

/**
 * Makes a change that has no reply but its success.
 * @throws {CommandError} as `askApi`
 */
export async function askChange(address: TrackerAddress, path: string, options: AskOptions): Promise<void> {
  const at = formatTracker(address);
  const { status, body } = await ask(address, path, options);
  if (status !== 204) throw errorIn(at, { status, body });
}

/**
 * Requests plain text from an instance.
 * @throws {CommandError} as `askApi`
 */
export async function askText(address: TrackerAddress, path: string, options: AskOptions = {}): Promise<string> {
  const { status, body } = await ask(address, path, options);
  if (status === 200) return body;
  throw errorIn(formatTracker(address), { status, body });
}

/**
 * Connects to the event stream of an instance and yields its events until the connection ends.
 * @throws {CommandError} as `askApi`
 */
export async function* askEvents(address: TrackerAddress): AsyncGenerator<{ event: string; data: unknown }> {
  const response = await openStream(address, '/api/v1/events', { headers: { accept: 'text/event-stream' } });
  try {
    for await (const { event, json } of readEvents(response.setEncoding('utf8')))
      yield { event, data: parseJson(json) };
  } catch (error) {
    // The instance died. Errors of the caller do not arrive here.
    if ((error as NodeJS.ErrnoException).code !== 'ECONNRESET') throw error;
  }
}

/**
 * Requests a file from an instance.
 * @param timeoutMs longest time until the file begins to arrive
 * @throws {CommandError} as `askApi`
 */
export async function askFile(
  address: TrackerAddress,
  path: string,
  { adminToken, timeoutMs }: Pick<AskOptions, 'adminToken' | 'timeoutMs'>,
): Promise<IncomingMessage> {
  const at = formatTracker(address);
  const response = await openStream(address, path, { adminToken, timeoutMs });
  const problem = `the tracker at ${at} has sent nothing for ${SILENCE_MS / 1_000} seconds: ask another instance`;
  return response.setTimeout(SILENCE_MS, () => response.destroy(new CommandError('UNREACHABLE', problem)));
}

/** The tokens that an instance has left for its user, and the address of this machine at which it listens. */
export interface OwnInstance extends RunTokens {
  readonly at: LookupAddress;
}

/** Returns the tokens of an instance on this machine; undefined unless this user runs it, or is root. */
export async function ownTokens(address: TrackerAddress, timeoutMs?: number): Promise<OwnInstance | undefined> {
  const found = await lookup(address.host, { all: true }).catch(() => []);
  for (const at of found) {
    const tokens = await findRunTokens({ host: at.address, port: address.port }, async (path) => {
      const asking = send(address, path, { at, timeoutMs, headers: { host: KNOWN_HOST } });
      const answer = await asking.catch(() => undefined);
      return answer && parseJson(answer.body);
    });
    if (tokens !== undefined) return { ...tokens, at };
  }
  return undefined;
}

/** Returns a successful reply as soon as it begins. */
async function openStream(address: TrackerAddress, path: string, options: SendOptions): Promise<IncomingMessage> {
  const answer = await ask(address, path, { ...options, isStream: true });
  if (answer.status === 200) return answer.response;
  throw errorIn(formatTracker(address), answer);
}

/** By host and port, so that a command with many requests looks for its token only once. */
const ownInstances = new Map<string, OwnInstance>();

async function ask(address: TrackerAddress, path: string, options: SendOptions): Promise<Answer> {
  const given = options.adminToken ?? address.token;
  const key = authority(address.host, address.port);
  const asOwner = (own: OwnInstance) => send(address, path, { ...options, adminToken: own.runToken, at: own.at });
  const known = given === undefined ? ownInstances.get(key) : undefined;
  if (known !== undefined) {
    const answer = await asOwner(known);
    if (!isRefusal(answer)) return answer;
    // The instance has been restarted.
    ownInstances.delete(key);
  }
  let answer = await send(address, path, { ...options, adminToken: given });
  if (codeIn(answer) === 'UNKNOWN_HOST') {
    const headers = { ...options.headers, host: KNOWN_HOST };
    answer = await send(address, path, { ...options, adminToken: given, headers });
  }
  // Visitors behind a proxy on this machine share its address, and their wrong tokens block it.
  const needsOwn = given === undefined ? isRefusal(answer) : codeIn(answer) === 'TOO_MANY_TRIES';
  const own = needsOwn ? await ownTokens(address, options.timeoutMs) : undefined;
  if (own === undefined) return answer;
  ownInstances.set(key, own);
  return await asOwner(own);
}

/** An instance refuses host names that it does not know, to protect browsers. This is no browser, so it may ask again with this name. */
const KNOWN_HOST = 'localhost';

interface SendOptions extends AskOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** The only address of the host to connect to. */
  readonly at?: LookupAddress;
  /** Whether the caller reads the body of a successful reply. */
  readonly isStream?: boolean;
}

interface Answer {
  readonly status: number;
  readonly body: string;
  readonly response: IncomingMessage;
}

function isRefusal(answer: Answer): boolean {
  return codeIn(answer) === 'UNAUTHORIZED' || codeIn(answer) === 'TOO_MANY_TRIES';
}

function codeIn({ status, body }: Answer): string | undefined {
  return status < 400 ? undefined : ErrorSchema.safeParse(parseJson(body)).data?.error.code;
}

function send(address: TrackerAddress, path: string, options: SendOptions): Promise<Answer> {
  const { method, adminToken, at, isStream, timeoutMs = TIMEOUT_MS } = options;
  const body = options.torrent ?? options.text ?? (options.body && Buffer.from(JSON.stringify(options.body)));
  const headers = {
    ...options.headers,
    ...(adminToken !== undefined && { authorization: `Bearer ${adminToken}` }),
    ...(body !== undefined && { 'content-type': contentTypeOf(options) }),
  };
  return within(address, at, timeoutMs, async (request) => {
    const { status, response } = await request(path, { method, headers, body });
    const text = isStream && status === 200 ? '' : (await readBody(response, MAX_ANSWER_BYTES)).toString();
    return { status, body: text, response };
  });
}

function contentTypeOf({ torrent, text }: AskOptions): string {
  if (torrent) return 'application/x-bittorrent';
  return text ? 'text/plain' : 'application/json';
}

type Request = (path: string, options: Omit<HttpRequest, 'signal'>) => Promise<HttpReply>;

/** Runs a request under a time limit. @throws {CommandError} UNREACHABLE, UNTRUSTED, NOT_A_TRACKER */
async function within<Result>(
  address: TrackerAddress,
  only: LookupAddress | undefined,
  timeoutMs: number,
  work: (request: Request) => Promise<Result>,
): Promise<Result> {
  const at = formatTracker(address);
  const origin = `${address.isHttps ? 'https' : 'http'}://${authority(address.host, address.port)}`;
  // Plain HTTP never uses a proxy, which could read its tokens.
  const proxies = address.isHttps && only === undefined && (await import('./tracker-proxy.ts'));
  const proxy = proxies ? await proxies.trackerProxy(new URL(origin)) : undefined;
  try {
    return await withTimeLimits(Scope.root(), { timeoutMs }, (signal) =>
      work((path, options) => {
        const url = new URL(origin + path);
        const guard = async () => (only ? { addresses: [only] } : await proxy?.route(signal));
        return httpRequest({ url }, { ...options, signal, guard, verifiesUrlHost: true });
      }),
    );
  } catch (error) {
    if (codeOf(error) === 'TOO_LARGE' || codeOf(error) === 'NO_REPLY') throw notATracker(at);
    const problem = `the tracker at ${at} ${(error as Error).message}`;
    if (codeOf(error) === 'UNTRUSTED') throw new CommandError('UNTRUSTED', problem, { cause: error });
    if (codeOf(error) === 'MALFORMED' && at.startsWith('https://')) {
      throw new CommandError('UNREACHABLE', `${problem}; check the port, and that it runs with --tls-cert`, {
        cause: error,
      });
    }
    if (proxy) throw proxy.explain(error as Error);
    throw unreachable(at, ((error as Error).cause ?? error) as Error, timeoutMs);
  }
}

/** Returns the error for a reply that is not the expected one. */
function errorIn(at: string, { status, body }: Pick<Answer, 'status' | 'body'>): CommandError {
  const { data } = ErrorSchema.safeParse(parseJson(body));
  if (data) return new CommandError(data.error.code, `the tracker at ${at} replied: ${data.error.message}`);
  if (!PROXY_FAILURES.has(status)) return notATracker(at);
  const advice =
    status === 407
      ? 'it wants a login, so ask an instance directly with --tracker'
      : 'check that the instance runs, and that the proxy can reach it';
  return new CommandError(
    'UNREACHABLE',
    `a proxy in front of the tracker at ${at} replied with HTTP status ${status}; ${advice}`,
  );
}

function unreachable(at: string, error: NodeJS.ErrnoException, timeoutMs: number): CommandError {
  const why =
    error.code === 'ECONNREFUSED'
      ? 'nothing is listening there'
      : error.code === 'TIMED_OUT'
        ? `no reply within ${timeoutMs / 1_000} seconds`
        : error.code === 'ENOTFOUND'
          ? 'no machine has this name'
          : error.message;
  const advice =
    error.code === 'TIMED_OUT'
      ? 'its machine may be off, or the instance may hang. Ask another one with --tracker HOST:PORT'
      : 'start one with its usual command or with `swarmkeeper up --lan`, or choose another with --tracker HOST:PORT';
  return new CommandError('UNREACHABLE', `cannot reach a tracker at ${at}: ${why}; ${advice}`, { cause: error });
}

function notATracker(at: string): CommandError {
  return new CommandError(
    'NOT_A_TRACKER',
    `the server at ${at} is not Swarmkeeper, or an incompatible version of it; check --tracker`,
  );
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
