import { randomBytes } from 'node:crypto';
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { parseIp } from '../../../net/address.ts';
import type { Certificate } from '../../../net/tls/certificate.ts';
import { type Credentials, TICKET_KEY_BYTES } from '../../../net/tls/tls-context.ts';
import { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import { workerUrl } from '../../../runtime/threads/worker-url.ts';
import type { Configuration, HttpsSettings } from '../../base/configuration.ts';
import type { SecureConnection } from '../../base/connections.ts';
import { COUNTER, type Counters } from '../../base/counters.ts';
import type { HttpHandler } from '../../front-ends/http/http-handler.ts';
import { type Backlog, type Entrance, SENT } from '../../front-ends/http/https-entrances.ts';
import { affordableThreads, httpsLimits } from './https-limits.ts';
import type { HttpsCalls, HttpsNotice, HttpsThreadOptions, Reply, Request } from './https-messages.ts';

interface HttpsThreadsOptions extends Pick<Configuration, 'serving' | 'logging'> {
  readonly https: HttpsSettings;
  readonly counters: Counters;
  readonly handler: HttpHandler;
  /** For each serve thread, a function that tells it of a new HTTPS thread. */
  readonly serveThreads: readonly ((entrance: Entrance) => void)[];
  /** Gives a connection to the general server. */
  readonly handOver: (connection: SecureConnection) => void;
}

interface HttpsThread {
  readonly calls: ThreadCalls<HttpsCalls, HttpsNotice>;
  readonly backlog: Backlog;
  /** See `HttpsThreadOptions.requests`. */
  readonly port: MessagePort;
  /** Those that are not sent yet. */
  readonly replies: Reply[];
}

/** The HTTPS threads, as the first serve thread sees them. It starts them, and answers their requests. See README.md. */
export class HttpsThreads {
  readonly #options: HttpsThreadsOptions;
  readonly #mostThreads: number;
  readonly #failed = Promise.withResolvers<Error>();
  readonly #threads: HttpsThread[] = [];
  /** Undefined unless the last thread is still starting. */
  #starting: Promise<void> | undefined;
  #credentials: Credentials;
  /** The arrivals of all threads at the last turn. */
  #arrivals = 0;

  constructor(options: HttpsThreadsOptions) {
    this.#options = options;
    this.#mostThreads = affordableThreads(options.https.threads);
    this.#credentials = credentialsOf(options.https.certificate);
    this.#startThread();
  }

  /** Resolves if a thread has failed; the instance must stop. */
  get failed(): Promise<Error> {
    return this.#failed.promise;
  }

  /** Resolves once the serve threads know all threads so far, or after a failure. */
  async started(): Promise<void> {
    await this.#starting;
  }

  /** Adds a thread if the others are busy. Most instances with a certificate never need it. Call this four times a second. */
  turn(): void {
    const threads = this.#threads;
    const arrivals = threads.reduce((sum, { backlog }) => (sum + backlog[SENT]) | 0, 0);
    const isBusy = ((arrivals - this.#arrivals) | 0) > BUSY_ARRIVALS * threads.length;
    this.#arrivals = arrivals;
    if (isBusy && this.#starting === undefined && threads.length < this.#mostThreads) this.#startThread();
  }

  /** Uses another certificate for new connections. Open ones continue. */
  use(certificate: Certificate): void {
    this.#credentials = credentialsOf(certificate);
    for (const { calls } of this.#threads) calls.tell('use', this.#credentials);
  }

  /** Sends the last replies, and ends the threads with their connections. */
  async close(): Promise<void> {
    await this.#starting;
    for (const thread of this.#threads) sendReplies(thread);
    await Promise.all(this.#threads.map(({ calls }) => calls.end()));
  }

  #startThread(): void {
    const { serving, logging, serveThreads, https } = this.#options;
    const mostThreads = this.#mostThreads;
    const backlog = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
    const channels = serveThreads.map(() => new MessageChannel());
    const arrivals = channels.map(({ port2 }) => port2);
    const { port1: port, port2: requests } = new MessageChannel();
    const settings = { serving, logging, mostThreads, handshakes: https.handshakes };
    const workerData: HttpsThreadOptions = { ...settings, credentials: this.#credentials, backlog, arrivals, requests };
    const calls = new ThreadCalls<HttpsCalls, HttpsNotice>(workerUrl('./https-thread', import.meta.url), {
      name: `https-${this.#threads.length + 1}`,
      workerData,
      transfer: [...arrivals, requests],
      toError: (error) => error ?? new Error('an HTTPS thread ended'),
      onNotice: (notice) => this.#receive(notice),
    });
    const thread: HttpsThread = { calls, backlog, port, replies: [] };
    this.#threads.push(thread);
    calls.failed.then(this.#failed.resolve);
    port.on('message', (batch: readonly Request[]) => {
      for (const request of batch) this.#answer(thread, request);
    });
    const open = () => {
      const mostBacklog = httpsLimits(mostThreads).backlog;
      for (const [at, tell] of serveThreads.entries()) tell({ port: channels[at].port1, backlog, mostBacklog });
      this.#starting = undefined;
    };
    this.#starting = calls.call('started').then(open, this.#failed.resolve);
  }

  #receive(notice: HttpsNotice): void {
    const { counters, handOver } = this.#options;
    if (notice.type === 'refused') {
      counters[COUNTER.httpsRefused] += notice.count;
    } else {
      counters[COUNTER.httpHandedOver]++;
      handOver(notice.connection);
    }
  }

  #answer(thread: HttpsThread, [id, path, query, client, delayMs]: Request): void {
    const respond = (status: 200 | 503, body: Uint8Array) => {
      const text = Buffer.from(body.buffer, body.byteOffset, body.length).toString('latin1');
      if (thread.replies.push([id, status, text]) === 1) setImmediate(sendReplies, thread);
    };
    // The call fails only if the thread has ended, and its connections with it.
    const isWaiting = () => thread.calls.call('isWaiting', id).catch(() => false);
    this.#options.handler.handle({ path, query }, parseIp(client)!, respond, { delayMs, isWaiting });
  }
}

function sendReplies({ port, replies }: HttpsThread): void {
  if (replies.length > 0) port.postMessage(replies.splice(0));
}

/** All threads get the same ticket keys, since a client that resumes its session may reach any of them. */
function credentialsOf({ cert, key }: Certificate): Credentials {
  // A small Buffer is part of a larger one, which would be copied to the thread too.
  const bytesOf = (pem: Buffer | string) => new Uint8Array(Buffer.from(pem));
  return { cert: bytesOf(cert), key: bytesOf(key), ticketKeys: randomBytes(TICKET_KEY_BYTES) };
}

/** A thread is busy with more arrivals than this in a turn. They take less than a tenth of a core with ECDSA, and half with RSA-4096. */
const BUSY_ARRIVALS = 15;
