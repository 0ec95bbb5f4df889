import type { MemberId, ReplicatedLog } from '../../cluster/replicated-log.ts';
import type { UdpSocket } from '../../net/udp/udp-socket.ts';
import { type SharedStall, StallWatch } from '../../runtime/threads/stall-watch.ts';
import { LateDatagrams } from '../answering/late-announces.ts';
import { LocalPeers } from '../answering/local-peers.ts';
import { LogGroups } from '../answering/log-group.ts';
import { Namers } from '../answering/namers.ts';
import { PeerInfoSender, type PeerInfoSenderOptions } from '../answering/peer-info-sender.ts';
import { forEachTouch } from '../answering/reader-touches.ts';
import { RenewalFeed } from '../answering/renewal-feed.ts';
import { type Shortages, TableRoom } from '../answering/table-room.ts';
import { PrivateGate } from '../answering/users/private-gate.ts';
import { countLatency, LATENCY_COMMIT } from '../base/counters.ts';
import { AdminRequests } from '../forwarding/admin-requests.ts';
import { ForwardReceiver } from '../forwarding/forward-receiver.ts';
import { RequestForwarder } from '../forwarding/request-forwarder.ts';
import type { AppliedIndex } from '../state/applied-index.ts';
import { SharedFacts, type SharedWithReaders } from '../state/shared-facts.ts';
import { HttpHandler } from './http/http-handler.ts';
import { groupSocket } from './udp/group-socket.ts';
import { LeaseGate } from './udp/lease-gate.ts';
import { UdpFrontEnd, type UdpFrontEndOptions } from './udp/udp-front-end.ts';

/** Connects the parts that answer, hold and forward the requests of clients. It opens no socket and starts no thread. */
export class ClientService {
  readonly groups: LogGroups;
  readonly http: HttpHandler;
  readonly admin: AdminRequests;
  readonly localPeers: LocalPeers;
  readonly namers = new Namers();
  readonly room: TableRoom;
  readonly #feed: RenewalFeed;
  readonly #log: ReplicatedLog;
  readonly #applied: AppliedIndex;
  readonly #forwarder: RequestForwarder;
  readonly #receiver: ForwardReceiver;
  /** Undefined while no other thread serves clients. */
  #facts: SharedFacts | undefined;
  readonly #gate: LeaseGate;
  readonly #touchWaitMs: number;
  readonly #stalls = new StallWatch();
  readonly #udp: Omit<UdpFrontEndOptions, 'socket' | 'hold'>;

  constructor(options: ClientServiceOptions) {
    const { log, state, applied, counters, shortages } = options;
    const groups = new LogGroups(log, state.clock);
    groups.onSettled((group, error) => {
      if (!error) countLatency(counters, LATENCY_COMMIT, performance.now() - groups.proposedAt(group), 1);
    });
    this.#touchWaitMs = Math.min(LONGEST_TOUCH_WAIT_MS, options.serving.intervalSeconds * 1000 * TOUCH_WAIT_SHARE);
    // Touches must not wait for a later mastership. The log refuses them now.
    log.on('role', () => groups.sendOldTouches(0));
    const localPeers = new LocalPeers(options.serving.publicAddresses);
    localPeers.follow(log.status);
    log.on('members', (status) => localPeers.follow(status));
    this.localPeers = localPeers;
    this.room = new TableRoom(state, shortages);
    this.#feed = new RenewalFeed(log, state);
    const { namers, room } = this;
    const sender = new PeerInfoSender({ ...options, groups, localPeers, namers, room, feed: this.#feed });
    const privateGate = new PrivateGate({ ...options, sender, groups, tablesAreBehind: shortages.tablesAreBehind });
    const common = { state, sender, privateGate, groups, counters };
    const late = new LateDatagrams(this.#stalls, state.users, counters);
    const forwarder = new RequestForwarder(log, counters, late);
    const receiver = new ForwardReceiver(log, forwarder, this.#stalls, (request) =>
      request.type === 'http' ? this.http.replyToSlave(request) : this.admin.answer(request),
    );
    this.groups = groups;
    this.http = new HttpHandler({ ...common, log, forwarder, localPeers, stalls: this.#stalls });
    this.admin = new AdminRequests({ log, state, applied, groups, forwarder, shortages });
    this.#log = log;
    this.#applied = applied;
    this.#forwarder = forwarder;
    this.#receiver = receiver;
    this.#gate = new LeaseGate(log, groups, state, () => receiver.answerHeld());
    this.#udp = { ...common, localPeers, gate: this.#gate, late };
    // These come first, and so hand back first: they also answer this instance's held requests, which are older than all others.
    for (const socket of receiver.sockets) {
      new UdpFrontEnd({
        ...this.#udp,
        socket,
        isForwarded: true,
        hold: (slots, count) => receiver.hold(socket, slots, count),
      }).start();
    }
  }

  /** True if another instance can take requests. */
  get canForward(): boolean {
    return this.#forwarder.canForward;
  }

  /** Starts to serve the clients of a socket. Close the result with the socket. */
  serve(socket: UdpSocket): { close(): void } {
    const forwarder = this.#forwarder;
    const { state } = this.#udp;
    forwarder.serve(socket);
    const stop = new UdpFrontEnd({
      ...this.#udp,
      socket,
      isResponsible: () => !state.isWaiting,
      hold: (slots, count) => forwarder.forward(socket, count, slots),
    }).start();
    return {
      close() {
        stop();
        forwarder.forget(socket);
      },
    };
  }

  /**
   * Starts to serve a multicast group. Every instance receives its requests, but only the master answers them.
   * @param own the socket that sends the replies; it must be served already
   * @param isResponsible returns false while requests to the group are not for this cluster
   */
  serveGroup(group: UdpSocket, own: UdpSocket, isResponsible: () => boolean): { close(): void } {
    const forwarder = this.#forwarder;
    const close = new UdpFrontEnd({
      ...this.#udp,
      socket: groupSocket(group, own, this.#udp.counters),
      isResponsible: () => isResponsible() && !this.#udp.state.isWaiting,
      // The other instances left a request to this one if it had the lease.
      hold: (slots, count, hadLease) =>
        hadLease ? forwarder.forward(own, count, slots) : forwarder.overhear(own, count, slots),
    }).start();
    return { close };
  }

  /** Answers the datagrams that this instance holds, if it has the lease now. */
  answerHeld(): void {
    this.#gate.tryToOpen();
    this.#publish();
  }

  /** Call this four times a second. From the first call on, a long pause between two counts as a stall. */
  turn(): void {
    this.#stalls.turn();
    this.http.refuseLate();
    this.#udp.privateGate.turn();
    this.admin.turn();
    this.groups.sendOldTouches(this.#touchWaitMs);
    this.#feed.send();
    this.#publish();
  }

  // The rest is for further serve threads, see ../threads/readers/README.md.

  get shared(): SharedWithReaders {
    this.#facts ??= new SharedFacts();
    const table = this.#udp.state.table.memory.buffers;
    return { table, underWay: this.groups.underWay.buffer, facts: this.#facts.buffer };
  }

  /** See `ForwardReceiver.delegate`. */
  delegateForwarded(delegate: ForwardReceiver['delegate']): void {
    this.#receiver.delegate = delegate;
  }

  takeStall(stall: SharedStall): void {
    this.#stalls.include(stall);
  }

  takeTouches(touches: Uint8Array): void {
    if (!this.#log.mayAnswer()) return;
    const { state, sender } = this.#udp;
    const now = Math.floor(state.clock.now() / 1000);
    forEachTouch(touches, (announce) => sender.touch(announce, now));
  }

  takeForwarded(slave: MemberId, bundle: Uint8Array): void {
    this.#receiver.takeBack(slave, bundle);
  }

  /** Call this before a reader learns that its requests were taken. */
  finishTaking(): void {
    this.groups.send();
    this.#publish();
  }

  #publish(): void {
    const position = this.#gate.isOpen ? this.#applied.value : 0n;
    this.#facts?.publish({ state: this.#udp.state, position, holdsHttp: this.http.isHolding });
  }
}

export interface ClientServiceOptions extends Pick<PeerInfoSenderOptions, 'state' | 'counters' | 'serving'> {
  readonly shortages: Shortages;
  readonly log: ReplicatedLog;
  readonly applied: AppliedIndex;
}

/** How long a touch waits for a change to share a sync with: this share of the announce interval, up to a limit. */
const TOUCH_WAIT_SHARE = 0.01;
/** Must stay below QUIET_MS of db-manager/tables/pace.ts. Otherwise every batch of touches would cause a write of the tables. */
const LONGEST_TOUCH_WAIT_MS = 1_000;
