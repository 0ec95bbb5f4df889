import { closeSync } from 'node:fs';
import type { MessagePort } from 'node:worker_threads';
import { parseIp } from '../../../net/address.ts';
import { loadNative } from '../../../net/platform.ts';
import { DecryptedSocket } from '../../../net/tls/decrypted-socket.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { STALL_TURN_MS, StallWatch } from '../../../runtime/threads/stall-watch.ts';
import { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import type { ThrownError } from '../../../runtime/threads/thread-messages.ts';
import { workerUrl } from '../../../runtime/threads/worker-url.ts';
import type { ImportPlan, ImportResult } from '../../base/admission.ts';
import type { Calendar } from '../../base/calendar.ts';
import type { CatalogueState, PublishOutcome, StoredTorrent } from '../../base/catalogue.ts';
import {
  type HandedConnection,
  MAX_EARLY_CONNECTIONS,
  type SecureConnection,
  type TrackerHttpRequest,
} from '../../base/connections.ts';
import {
  type AdminRequest,
  bodyOf,
  type Outcome,
  type Problem,
  STATUS_DONE,
} from '../../base/messages/forward-messages.ts';
import type { PackedHashes } from '../../base/packed-hashes.ts';
import { upload } from '../../forwarding/uploads.ts';
import type { Verdict } from '../../front-ends/websocket/admission.ts';
import type { ServeCalls, ServeNotice, ServeOptions } from './serve-messages.ts';

/** The serve thread failed or refused a request; `code` is the code of the cause, e.g. NOT_MASTER. */
export class ServeError extends CodedError {
  override readonly name = 'ServeError';
  constructor({ code, message }: Problem, options?: ErrorOptions) {
    super(code, message, options);
  }
}

/** Controls the serve thread from the thread that started it. */
export class ServeClient {
  /** The last reported state hash, and the log index it belongs to. */
  state: { readonly index: bigint; readonly hash: string } = { index: 0n, hash: '' };
  calendar: Calendar | undefined;
  catalogue: CatalogueState = { index: 0n, published: 0, announceUrls: [], unseeded: { count: 0, sha1s: [] } };
  /** Called after each change of `catalogue`. */
  onCatalogue: () => void = () => {};
  port = 0;
  /** For the calls that need nothing of this class. */
  readonly thread: ThreadCalls<ServeCalls, ServeNotice>;
  readonly #loaded = Promise.withResolvers<void>();
  #onConnection: ((connection: HandedConnection) => void) | undefined;
  /** Connections that arrived before `onConnection` was called; at most MAX_EARLY_CONNECTIONS. */
  readonly #early: HandedConnection[] = [];
  readonly #stalls = new StallWatch();
  readonly #turns = setInterval(() => this.#stalls.turn(), STALL_TURN_MS).unref();
  /** For each HTTP client without a reply, a function that tells whether it still waits. */
  readonly #clients = new Map<number, () => Promise<boolean>>();
  #nextClient = 0;
  #blockedNetworks: readonly string[] = [];
  #onBlockedNetworks: ((networks: readonly string[]) => void) | undefined;

  /**
   * Starts the thread and resolves once it is listening.
   * @param unless resolves with an error if waiting has become pointless
   * @throws {ServeError} if the thread cannot start; `code` names the cause, e.g. EADDRINUSE
   */
  static async start(options: ServeOptions, transfer: MessagePort[], unless: Promise<Error>): Promise<ServeClient> {
    // Node unloads a native module when the last thread that has loaded it ends. If the serve thread ends with open
    // sockets, the module still has to release them, and the process would crash. So this thread holds the module too.
    await loadNative(() => import('../../../net/linux/libc.ts'));
    const client = new ServeClient(options, transfer);
    try {
      client.port = await Promise.race([
        client.thread.call('listening'),
        unless.then((reason) => Promise.reject(reason)),
      ]);
    } catch (error) {
      await client.close();
      throw error;
    }
    return client;
  }

  private constructor(options: ServeOptions, transfer: MessagePort[]) {
    this.thread = new ThreadCalls(workerUrl('./serve-thread', import.meta.url), {
      name: 'serve-1',
      workerData: options,
      transfer,
      toError: serveError,
      onNotice: (notice) => this.#receive(notice),
      isBusy: true,
    });
  }

  /** Resolves when the thread can no longer serve; the instance must stop. */
  get failed(): Promise<Error> {
    return this.thread.failed;
  }

  async answerHttp({ path, query, remoteAddress }: TrackerHttpRequest, isWaiting = async () => true): Promise<Outcome> {
    const ip = parseIp(remoteAddress.replace(/%.*$/, ''));
    if (ip === undefined) return { status: 400, body: new TextEncoder().encode(`not an IP address: ${remoteAddress}`) };
    const client = { id: this.#nextClient++, delayMs: this.#stalls.delayMs() };
    this.#clients.set(client.id, isWaiting);
    try {
      return await this.thread.call('answerHttp', { type: 'http', path, query, ip: [...ip] }, client);
    } finally {
      this.#clients.delete(client.id);
    }
  }

  /** Has the master carry out a request. @throws {ServeError} if it refuses; `code` is the master's */
  async ask(request: AdminRequest): Promise<void> {
    await this.#ask(request);
  }

  /** @throws {ServeError} as `ask` */
  async importList(plan: ImportPlan, hashes: PackedHashes): Promise<ImportResult> {
    const result = await upload(plan, hashes, (part) => this.#resultOf<ImportResult>({ type: 'import-list', ...part }));
    if (plan.setsMode) this.thread.tell('listIsStored');
    return result;
  }

  /** @throws {ServeError} as `ask` */
  async publish(torrent: StoredTorrent, file: Uint8Array): Promise<PublishOutcome> {
    type Result = { outcome: PublishOutcome };
    const { outcome } = await upload(torrent, file, (part) => this.#resultOf<Result>({ type: 'publish', ...part }));
    return outcome;
  }

  async #resultOf<Result>(request: AdminRequest): Promise<Result | undefined> {
    return bodyOf<{ result?: Result }>(await this.#ask(request)).result;
  }

  async #ask(request: AdminRequest): Promise<Outcome> {
    const outcome = await this.thread.call('ask', request);
    if (outcome.status !== STATUS_DONE) throw new ServeError(bodyOf<Problem>(outcome));
    return outcome;
  }

  /** Calls the listener now, and after each change. */
  onBlockedNetworks(listener: (networks: readonly string[]) => void): void {
    this.#onBlockedNetworks = listener;
    listener(this.#blockedNetworks);
  }

  judge(infoHashes: readonly string[]): Promise<Verdict> {
    return this.thread.call('judge', infoHashes);
  }

  readBarrier(): Promise<void> {
    return this.ask({ type: 'read-barrier' });
  }

  onConnection(listener: (connection: HandedConnection) => void): void {
    this.#onConnection = listener;
    for (const connection of this.#early.splice(0)) listener(connection);
  }

  /** Stops answering and ends the thread. Can be called twice. */
  async close(): Promise<void> {
    clearInterval(this.#turns);
    // Stopping the thread while it loads its native module would crash the process.
    await Promise.race([this.#loaded.promise, this.thread.failed]);
    await this.thread.end(CLOSE_GRACE_MS);
  }

  async #confirm(client: number): Promise<void> {
    this.thread.tell('confirm', client, (await this.#clients.get(client)?.()) ?? false);
  }

  #receive(notice: ServeNotice): void {
    if (notice.type === 'state') this.state = notice;
    else if (notice.type === 'calendar') this.calendar = notice.calendar;
    else if (notice.type === 'catalogue') this.#takeCatalogue(notice.catalogue);
    else if (notice.type === 'blocked-networks') this.#block(notice.networks);
    else if (notice.type === 'loaded') this.#loaded.resolve();
    else if (notice.type === 'is-waiting') void this.#confirm(notice.client);
    else if (notice.type === 'secure-connection') void this.#handOverSecure(notice.connection);
    else this.#handOver(notice.connection);
  }

  #takeCatalogue(catalogue: CatalogueState): void {
    this.catalogue = catalogue;
    this.onCatalogue();
  }

  #block(networks: readonly string[]): void {
    this.#blockedNetworks = networks;
    this.#onBlockedNetworks?.(networks);
  }

  async #handOverSecure({ fd, session, ...rest }: SecureConnection): Promise<void> {
    // Only an instance with HTTPS threads loads this.
    const { TlsSession } = await import('../../../net/tls/tls-session.ts');
    this.#handOver({ socket: new DecryptedSocket(fd, new TlsSession(session)), ...rest });
  }

  #handOver(connection: HandedConnection): void {
    if (this.#onConnection) this.#onConnection(connection);
    else if (this.#early.length < MAX_EARLY_CONNECTIONS) this.#early.push(connection);
    else if ('fd' in connection) closeSync(connection.fd);
    else connection.socket.destroy();
  }
}

function serveError(error: ThrownError | undefined): ServeError {
  if (error === undefined) return new ServeError({ code: 'CLOSED', message: 'the serve thread ended' });
  return new ServeError({ code: error.code ?? 'FAILED', message: error.message }, { cause: error });
}

const CLOSE_GRACE_MS = 2_000;
