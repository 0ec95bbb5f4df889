import type { LogClient } from '../../../cluster/engine/log-client.ts';
import { ANSWER_FOREVER } from '../../../cluster/engine/log-messages.ts';
import type { MemberId } from '../../../cluster/replicated-log.ts';
import type { BoundSocket } from '../../../net/bound-socket.ts';
import * as libc from '../../../net/linux/libc.ts';
import type { TcpAcceptor } from '../../../net/tcp/tcp-acceptor.ts';
import type { UdpSocket } from '../../../net/udp/udp-socket.ts';
import type { Logger } from '../../../runtime/logger.ts';
import { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import { workerUrl } from '../../../runtime/threads/worker-url.ts';
import type { ClientService } from '../../front-ends/client-service.ts';
import type { SocketSharing } from '../../front-ends/client-sockets.ts';
import type { Entrance } from '../../front-ends/http/https-entrances.ts';
import {
  FINISHED,
  IS_BEHIND,
  newProgress,
  type Passed,
  type PassedRequests,
  type Progress,
  type Protocol,
  type ReaderCalls,
  type ReaderOptions,
  type ReadersOptions,
  type Replies,
  TURNS,
} from './reader-messages.ts';
import { Taking } from './taking.ts';
import { type Senders, WriterTcpAcceptor, WriterUdpSocket } from './writer-sockets.ts';

interface ReaderThread {
  readonly calls: ThreadCalls<ReaderCalls, Passed>;
  readonly progress: Progress;
  /** Calls of `answer` and `send` so far. */
  given: number;
  /** Its turns at the last look, and for how many looks they have been the same. */
  turns: number;
  silentLooks: number;
}

/** The further serve threads, as the first one sees them. See README.md. */
export class Readers implements SocketSharing, Senders {
  /** Resolves if a reader has failed; the instance must stop. */
  readonly failed: Promise<Error>;
  readonly #threads: readonly ReaderThread[];
  readonly #service: ClientService;
  readonly #log: LogClient;
  readonly #logger: Logger;
  readonly #sockets = new Map<number, WriterUdpSocket>();
  readonly #acceptors = new Map<number, WriterTcpAcceptor>();
  /** All datagrams of a slave go to one reader, which keeps their order. */
  readonly #ofSlave = new Map<MemberId, ReaderThread>();
  readonly #taking: Taking;
  #nextId = 0;
  #nextSender = 0;
  #isClosing = false;
  released: Promise<unknown> = Promise.resolve();

  constructor(options: ReadersOptions, service: ClientService, log: LogClient, logger: Logger) {
    this.#service = service;
    this.#log = log;
    this.#logger = logger;
    this.#taking = new Taking(service, (requests, progress) => this.#takeRequests(requests, progress));
    this.#threads = options.readers.map((reader, at) => this.#start(`serve-${at + 2}`, options, reader));
    this.failed = Promise.race(this.#threads.map(({ calls }) => calls.failed));
    service.delegateForwarded((slave, bundle) => this.#delegate(slave, bundle));
  }

  async started(): Promise<void> {
    await Promise.all(this.#threads.map(({ calls }) => calls.call('started')));
  }

  shareUdp(own: UdpSocket): UdpSocket {
    const id = this.#nextId++;
    const release = this.#share(id, 'udp', own);
    if (release === undefined) return own;
    this.#sockets.set(id, new WriterUdpSocket(id, own, this, release));
    return this.#sockets.get(id)!;
  }

  shareTcp(own: TcpAcceptor): TcpAcceptor {
    const id = this.#nextId++;
    const release = this.#share(id, 'tcp', own);
    if (release === undefined) return own;
    this.#acceptors.set(id, new WriterTcpAcceptor(id, own, this, release));
    return this.#acceptors.get(id)!;
  }

  useHosts(hosts: readonly string[]): void {
    for (const { calls } of this.#threads) calls.tell('useHosts', hosts);
  }

  /** Returns for each reader a function that tells it of a further HTTPS thread. */
  httpsListeners(): ((entrance: Entrance) => void)[] {
    return this.#threads.map(
      ({ calls }) =>
        ({ port, ...entrance }) =>
          calls.tell('addHttps', port, entrance),
    );
  }

  /** Returns false if a reader seems to hang. Call it once in each turn. */
  areRunning(): boolean {
    for (const thread of this.#threads) {
      const turns = Atomics.load(thread.progress, TURNS);
      thread.silentLooks = turns === thread.turns ? thread.silentLooks + 1 : 0;
      thread.turns = turns;
    }
    // The turns of two threads drift, so one look may find none.
    return this.#threads.every(({ silentLooks }) => silentLooks < 2);
  }

  deadline(): bigint | undefined {
    this.#nextSender = (this.#nextSender + 1) % this.#threads.length;
    if (this.#isClosing || backlogOf(this.#threads[this.#nextSender]) >= MOST_SENDING) return undefined;
    // A slave passes on the replies of the master.
    if (this.#log.status.role !== 'master') return this.#log.mayAnswer() ? undefined : ANSWER_FOREVER;
    const until = this.#log.answerUntil();
    // Replies that miss the end of the lease are lost, so hand over none that are likely to.
    return until - process.hrtime.bigint() > LEASE_MARGIN_NS ? until : undefined;
  }

  send(replies: Replies): void {
    const thread = this.#threads[this.#nextSender];
    thread.given++;
    thread.calls.tell('send', replies);
  }

  /** Ends the readers, and takes what they still pass on. Close the sockets afterwards, and wait for `released`. */
  async close(): Promise<void> {
    for (const acceptor of this.#acceptors.values()) acceptor.flush();
    this.#isClosing = true;
    this.#service.delegateForwarded(undefined);
    await Promise.all(this.#threads.map(({ calls }) => calls.end()));
    this.#taking.takeAll();
  }

  #start(name: string, { serving, logging }: ReadersOptions, own: ReadersOptions['readers'][number]): ReaderThread {
    const progress = newProgress();
    const workerData: ReaderOptions = { ...own, serving, logging, progress, shared: this.#service.shared };
    const calls = new ThreadCalls<ReaderCalls, Passed>(workerUrl('./reader-thread', import.meta.url), {
      name,
      workerData,
      transfer: [own.log],
      toError: (error) => error ?? new Error('a serve thread ended'),
      onNotice: (passed) => this.#taking.add(progress, passed),
    });
    return { calls, progress, given: 0, turns: 0, silentLooks: 0 };
  }

  /** Gives each reader a socket like this one. @returns a function that closes them, or undefined if the system has refused */
  #share(id: number, protocol: Protocol, own: Shareable): (() => void) | undefined {
    let sockets: BoundSocket[];
    try {
      sockets = own.share!(this.#threads.length);
    } catch (error) {
      this.#logger.warn(
        `only one thread serves ${protocol.toUpperCase()} port ${own.port}: ${(error as Error).message}`,
      );
      return undefined;
    }
    for (const [at, { calls }] of this.#threads.entries()) calls.tell('serve', id, protocol, sockets[at]);
    return () => {
      if (!this.#sockets.delete(id) && !this.#acceptors.delete(id)) return;
      // The call fails only if the thread has ended.
      const released = this.#threads.map(({ calls }) => calls.call('release', id).catch(() => {}));
      // The kernel renumbers the sockets when one closes, so close none while another is still served.
      this.released = Promise.all([this.released, ...released]).then(() => sockets.map(({ fd }) => libc.close(fd)));
    };
  }

  #delegate(slave: MemberId, bundle: Uint8Array): void {
    const thread = this.#ofSlave.get(slave) ?? this.#threads[this.#ofSlave.size % this.#threads.length];
    this.#ofSlave.set(slave, thread);
    // Like the messages between members, these are lost if too many wait.
    if (backlogOf(thread) >= MOST_FORWARDED) return;
    thread.given++;
    thread.calls.tell('answer', slave, bundle);
  }

  #takeRequests(requests: PassedRequests, progress: Progress): void {
    if ('slave' in requests) {
      this.#service.takeForwarded(requests.slave, requests.bundle);
    } else if ('bundle' in requests) {
      const socket = this.#sockets.get(requests.id);
      socket?.take(requests.bundle);
      progress[IS_BEHIND] = Number(socket?.isBehind ?? false);
    } else if (this.#acceptors.has(requests.id)) {
      this.#acceptors.get(requests.id)!.take(requests.fd, requests.bytes);
    } else {
      libc.close(requests.fd);
    }
  }
}

interface Shareable {
  readonly port: number;
  share?(count: number): BoundSocket[];
}

function backlogOf({ given, progress }: ReaderThread): number {
  return (given - Atomics.load(progress, FINISHED)) | 0;
}

/** Messages that may wait for one reader. */
const MOST_SENDING = 16;
const MOST_FORWARDED = 4_096;
const LEASE_MARGIN_NS = 100_000_000n;
