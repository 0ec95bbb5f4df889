import { randomInt } from 'node:crypto';
import type { Agent, IncomingMessage } from 'node:http';
import { finished } from 'node:stream/promises';
import type { SecureContext } from 'node:tls';
import { clientTls, isUntrusted } from '../../net/client-tls.ts';
import { httpRequest, keepAliveAgent } from '../../net/http/http-client.ts';
import { readBody } from '../../net/http/reply-body.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { TransportError } from '../transport/member-transport.ts';
import type { Contact } from './contact.ts';

/** How to reach and use etcd. Plain data, so that it can be passed to a thread. */
export interface EtcdAccess {
  /** The client URLs of its nodes, such as `http://192.0.2.1:2379`. At least one. */
  readonly urls: readonly string[];
  /** The certificates (PEM) that may sign those of the nodes. Default: those that the system trusts. */
  readonly ca?: string | undefined;
  /** This instance's own certificate and key (PEM), if etcd asks for one. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly login?: EtcdLogin | undefined;
  /** The master compacts etcd this often, and keeps the history of the last period. By default it never compacts. */
  readonly compactSeconds?: number | undefined;
}

export interface EtcdLogin {
  readonly user: string;
  readonly password: string;
}

/** etcd refused a request. The same request would fail again. */
export class EtcdRefusalError extends CodedError<number> {
  override readonly name = 'EtcdRefusalError';
  /** @param code the status code of gRPC */
}

/** No node responded in time. The request may have taken effect. */
export class EtcdUnreachableError extends CodedError<'ETCD_UNREACHABLE'> {
  override readonly name = 'EtcdUnreachableError';

  constructor(message: string, options?: ErrorOptions) {
    super('ETCD_UNREACHABLE', message, options);
  }
}

/** A reply, and when its request was sent, in milliseconds of the process's monotonic clock. */
export interface Answered<Reply> {
  readonly reply: Reply;
  readonly sentAt: number;
}

/**
 * Calls etcd through its JSON gateway (etcd 3.4 or later, `/v3/`). Stays with one node as long as that responds, then
 * moves to the next.
 *
 * A call may reach etcd twice, so callers send only requests that may be repeated.
 */
export class EtcdClient {
  readonly #access: EtcdAccess;
  readonly #contact: Contact;
  readonly #nodes: readonly Node[];
  /** The node in use. Instances begin with different ones, so that one failure does not concern all of them. */
  #at: number;
  /** Resolves to the token of the current login. */
  #token: Promise<string> | undefined;
  readonly #watches = new Set<{ readonly node: Node; readonly stop: AbortController }>();

  /** @throws {TransportError} EINVAL if the certificate or the key cannot be used */
  constructor(access: EtcdAccess, contact: Contact) {
    this.#access = access;
    this.#contact = contact;
    this.#at = randomInt(access.urls.length);
    this.#nodes = access.urls.map((text) => {
      const url = new URL(text);
      const secureContext = url.protocol === 'https:' ? tlsOf(access) : undefined;
      return { url: text.replace(/\/+$/, ''), agent: keepAliveAgent(url), secureContext };
    });
  }

  /**
   * @param method such as `kv/txn`
   * @param timeoutMs how long one node may take; the call may try several
   * @param kind a refusal is a problem until a call of the same kind succeeds
   * @throws {EtcdRefusalError}
   * @throws {EtcdUnreachableError}
   */
  async call<Reply>(method: string, body: object, timeoutMs = CALL_MS, kind = method): Promise<Answered<Reply>> {
    let failure = new EtcdUnreachableError('etcd was not asked');
    for (let attempts = Math.max(LEAST_ATTEMPTS, this.#nodes.length); attempts > 0; attempts--) {
      const node = this.#nodes[this.#at];
      try {
        const headers = await this.#headers(node, timeoutMs);
        const sentAt = now();
        const reply = await post<Reply>(node, method, body, headers, timeoutMs);
        this.#contact.reached(kind);
        return { reply, sentAt };
      } catch (error) {
        if (error instanceof EtcdRefusalError) {
          if (isExpiredLogin(error) && this.#token !== undefined) {
            this.#token = undefined;
            failure = new EtcdUnreachableError(`etcd does not accept the login: ${error.message}`);
            continue;
          }
          if (!EXPECTED.has(error.code) && kind !== OPTIONAL) this.#contact.lost(explained(error), kind);
          throw error;
        }
        failure = error as EtcdUnreachableError;
        this.#leave(node);
      }
    }
    this.#contact.lost(failure.message);
    throw failure;
  }

  /** Returns the page /metrics of the node in use, or undefined if it does not respond. The page needs no login. */
  async metrics(): Promise<string | undefined> {
    const reply = await exchange(this.#nodes[this.#at], '/metrics', undefined, {}, CALL_MS).catch(() => undefined);
    return reply?.text;
  }

  /**
   * Watches keys. `onResult` gets each result of the stream, and `onEnd` is called once when the stream has ended for
   * any reason but `close`. The stream also ends when its node no longer responds to other calls.
   * @returns a function that ends the stream
   */
  watch<Result>(create: object, onResult: (result: Result) => void, onEnd: (reason: string) => void): () => void {
    const node = this.#nodes[this.#at];
    const stop = new AbortController();
    const entry = { node, stop };
    let isOver = false;
    const close = () => {
      isOver = true;
      this.#watches.delete(entry);
      stop.abort();
    };
    const end = (reason: string) => {
      if (isOver) return;
      close();
      onEnd(reason);
    };
    const follow = async () => {
      const headers = await this.#headers(node, CALL_MS);
      const { response } = await send(node, '/v3/watch', { create_request: create }, headers, stop.signal);
      readLines(response, (line) => {
        if (isOver) return;
        const { result, reason } = parseResult<Result>(line);
        if (result === undefined) end(reason);
        else onResult(result);
      });
      await finished(response).catch(() => {});
    };
    this.#watches.add(entry);
    void follow().then(
      () => end(CLOSED),
      (error: Error) => end(stop.signal.aborted ? CLOSED : error.message),
    );
    return close;
  }

  /** Ends all connections. */
  close(): void {
    for (const { stop } of this.#watches) stop.abort();
    for (const { agent } of this.#nodes) agent.destroy();
  }

  /** Moves on from a node that does not respond. Its watches would be silent too. */
  #leave(node: Node): void {
    if (this.#nodes.length === 1 || this.#nodes[this.#at] !== node) return;
    this.#at = (this.#at + 1) % this.#nodes.length;
    for (const watch of this.#watches) if (watch.node === node) watch.stop.abort();
  }

  async #headers(node: Node, timeoutMs: number): Promise<Record<string, string>> {
    const { login } = this.#access;
    if (login === undefined) return {};
    this.#token ??= post<{ token: string }>(
      node,
      'auth/authenticate',
      { name: login.user, password: login.password },
      {},
      timeoutMs,
    ).then(({ token }) => token);
    const token = this.#token;
    try {
      return { authorization: await token };
    } catch (error) {
      if (this.#token === token) this.#token = undefined;
      // Somebody may disable authentication while the instances still log in.
      if (error instanceof EtcdRefusalError && error.code === FAILED_PRECONDITION) return {};
      throw error;
    }
  }
}

interface Node {
  readonly url: string;
  readonly agent: Agent;
  readonly secureContext: SecureContext | undefined;
}

/** How long a node may take to respond. A transaction waits for the disks of a majority. */
export const CALL_MS = 2_000;
/** The kind of all calls that need space in etcd. Reads may succeed while these are refused. */
export const WRITING = 'writing';
/** The kind of calls that the cluster can do without. Their callers decide what a refusal means. */
export const OPTIONAL = 'optional';
/** Of a reply that is no JSON, this much is shown to the operator. */
const QUOTED_CHARACTERS = 200;
/** The server may close an idle connection at the moment when it is used again. */
const LEAST_ATTEMPTS = 2;
const CLOSED = 'the connection was closed';

// Status codes of gRPC.
const UNKNOWN = 2;
const INVALID_ARGUMENT = 3;
const NOT_FOUND = 5;
const RESOURCE_EXHAUSTED = 8;
const FAILED_PRECONDITION = 9;
const OUT_OF_RANGE = 11;
const UNAUTHENTICATED = 16;
/** A majority of the nodes is missing, or the node cannot reach it: another node may do better. */
const PASSING: ReadonlySet<number> = new Set([1, UNKNOWN, 4, 10, 13, 14]);
/** Callers expect these: a lease that has expired, or a revision that was compacted. */
const EXPECTED: ReadonlySet<number> = new Set([NOT_FOUND, OUT_OF_RANGE]);

function isExpiredLogin({ code, message }: EtcdRefusalError): boolean {
  return code === UNAUTHENTICATED || (code === INVALID_ARGUMENT && /auth store is old/.test(message));
}

export function isNoSpace(error: unknown): boolean {
  return error instanceof EtcdRefusalError && error.code === RESOURCE_EXHAUSTED && /space/.test(error.message);
}

export function isCompacted({ code }: EtcdRefusalError): boolean {
  return code === OUT_OF_RANGE;
}

/** Returns the cause with etcd's own words, then what to do. */
function explained(error: EtcdRefusalError): string {
  const said = error.message.replace(/^etcdserver: /, '');
  if (/invalid user ID or password/.test(said)) return `etcd refuses the user or the password (${said}): correct them`;
  if (/user name is empty/.test(said)) {
    return `etcd requires a user and a password (${said}): give them to this instance`;
  }
  if (/permission denied/.test(said)) {
    return `etcd denies this user access (${said}): let it read and write the keys that begin with /swarmkeeper/`;
  }
  if (isNoSpace(error)) {
    return `etcd's database is full (${said}): compact and defragment it, or raise --quota-backend-bytes of its nodes; then run \`etcdctl alarm disarm\``;
  }
  return `etcd refuses a request: ${said}`;
}

/** Explains a reply that is not JSON. etcd's HTTP server refuses in plain text, and so do proxies. */
function quoted({ status, text }: HttpReply): string {
  const said = text.slice(0, QUOTED_CHARACTERS).replace(/\s+/g, ' ').trim();
  const advice = /CommonName/.test(said)
    ? 'an etcd with users refuses client certificates that have a Common Name. Give --etcd-cert one without, and log in with --etcd-login-file'
    : 'that is not a reply of the JSON gateway';
  return `replies with status ${status} "${said}": ${advice}`;
}

function tlsOf(access: EtcdAccess): SecureContext {
  try {
    return clientTls(access);
  } catch (cause) {
    const message = `cannot use the certificate for etcd (${(cause as Error).message}): give --etcd-cert and its --etcd-key as PEM, without a passphrase`;
    throw new TransportError('EINVAL', message, { cause });
  }
}

async function post<Reply>(
  node: Node,
  method: string,
  body: object,
  headers: Record<string, string>,
  timeoutMs: number,
): Promise<Reply> {
  const reply = await exchange(node, `/v3/${method}`, body, headers, timeoutMs);
  try {
    return parseReply(reply.text);
  } catch (error) {
    if (!(error instanceof EtcdRefusalError)) throw new EtcdUnreachableError(`etcd at ${node.url} ${quoted(reply)}`);
    if (PASSING.has(error.code)) throw silent(node, error.message.replace(/^etcdserver: /, ''));
    throw error;
  }
}

interface HttpReply {
  readonly status: number;
  readonly text: string;
}

/** Posts the body, or gets the page if there is none. */
function send(
  node: Node,
  path: string,
  json: object | undefined,
  headers: Record<string, string>,
  signal: AbortSignal,
) {
  const { agent, secureContext } = node;
  const body = json && Buffer.from(JSON.stringify(json));
  const method = body ? 'POST' : 'GET';
  return httpRequest({ url: new URL(node.url + path) }, { signal, method, headers, body, agent, secureContext });
}

/** Returns the whole reply to `send`. @throws {EtcdUnreachableError} */
async function exchange(
  node: Node,
  path: string,
  json: object | undefined,
  headers: Record<string, string>,
  timeoutMs: number,
): Promise<HttpReply> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), timeoutMs);
  try {
    const { status, response } = await send(node, path, json, headers, late.signal);
    return { status, text: (await readBody(response, Number.POSITIVE_INFINITY)).toString('latin1') };
  } catch (error) {
    throw silent(node, late.signal.aborted ? 'no reply in time' : reasonOf(error as Error));
  } finally {
    clearTimeout(timer);
  }
}

function reasonOf(error: Error): string {
  const { code = '', message } = (error.cause ?? error) as NodeJS.ErrnoException;
  if (code === 'ECONNREFUSED') return 'connection refused';
  if (isUntrusted(code)) return `its certificate is not trusted (${code}): give its authority with --etcd-ca`;
  return message.trim();
}

function silent({ url }: Node, reason: string): EtcdUnreachableError {
  return new EtcdUnreachableError(`etcd at ${url} does not respond: ${reason}`);
}

/**
 * Every reply of etcd has a header, and calls that stream return `{"result":...}`. Without a header it is a refusal, in
 * one of these forms:
 * - `{"error":"...","message":"...","code":5}`: until etcd 3.5
 * - `{"message":"...","code":5}`: since etcd 3.6
 * - `{"error":{"message":"...","grpc_code":5}}`: from calls that stream; `code` instead of `grpc_code` since etcd 3.6
 *
 * All text in replies is ASCII: keys and values are in base64.
 */
function parseReply<Reply>(text: string): Reply {
  const reply = JSON.parse(text) as Gateway;
  const answer = reply.result ?? reply;
  if (answer.header !== undefined) return answer as Reply;
  const { message, code, grpc_code: streamCode } = typeof reply.error === 'object' ? reply.error : reply;
  if (message === undefined) throw new Error('this is not a reply of etcd');
  throw new EtcdRefusalError(code ?? streamCode ?? UNKNOWN, message);
}

/** What all replies have in common. */
interface Gateway extends Status {
  readonly header?: object;
  readonly result?: Gateway;
  readonly error?: string | Status;
}

interface Status {
  readonly message?: string;
  readonly code?: number;
  readonly grpc_code?: number;
}

/** Returns a result of a watch, or why there is none. */
function parseResult<Result>(line: string): { readonly result?: Result | undefined; readonly reason: string } {
  try {
    const { result, error } = JSON.parse(line) as { result?: Result; error?: Status };
    return { result, reason: error?.message ?? 'etcd ended the watch' };
  } catch {
    return { reason: 'this is not a reply of the JSON gateway' };
  }
}

function readLines(stream: IncomingMessage, onLine: (line: string) => void): void {
  let begun: Buffer[] = [];
  stream.on('data', (chunk: Buffer) => {
    let from = 0;
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, from)) {
      const line = Buffer.concat([...begun, chunk.subarray(from, end)]).toString('latin1');
      begun = [];
      from = end + 1;
      if (line !== '') onLine(line);
    }
    if (from < chunk.length) begun.push(chunk.subarray(from));
  });
}

const NEWLINE = 10;

/** The process's clock in milliseconds, which all its threads share. */
export function now(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
