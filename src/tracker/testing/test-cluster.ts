import type { TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryLog } from '../../../test/harness/memory-log.ts';
import { type Datagram, MemorySocket } from '../../../test/harness/memory-socket.ts';
import {
  type AnnounceRequest,
  encodeAnnounceRequest,
  encodeConnectRequest,
  parseReply,
  type TrackerReply,
} from '../../bittorrent/bep15.ts';
import { NotMasterError, UncertainError } from '../../cluster/replicated-log.ts';
import { NO_SHORTAGES } from '../answering/table-room.ts';
import { DEFAULTS, type SourceLimits } from '../base/configuration.ts';
import { newCounters } from '../base/counters.ts';
import { ClientService } from '../front-ends/client-service.ts';
import { AppliedIndex } from '../state/applied-index.ts';
import { ClusterClock } from '../state/cluster-clock.ts';
import { TrackerState } from '../state/tracker-state.ts';
import { SwarmTable } from '../swarms/swarm-table.ts';

export const TEST_LIMITS = { swarms: 64, peers4: 1_024, peers6: 16 };
export const CLIENT = { host: '127.0.0.7', port: 40_000 };

/** A serve thread without threads, network and tables. */
export class TestInstance {
  readonly log: MemoryLog;
  readonly state = new TrackerState(new ClusterClock(), new SwarmTable(TEST_LIMITS));
  readonly applied = new AppliedIndex(0n);
  readonly counters = newCounters();
  readonly socket = new MemorySocket(4);
  readonly group = new MemorySocket(4);
  readonly service: ClientService;

  constructor(log: MemoryLog, sourceLimits = DEFAULTS.serving.sourceLimits) {
    this.log = log;
    const { state, applied, counters } = this;
    state.setSecret(new Uint8Array(16));
    const serving = { ...DEFAULTS.serving, sourceLimits, intervalSeconds: 600 };
    const options = { log, state, applied, counters, serving };
    this.service = new ClientService({ ...options, shortages: NO_SHORTAGES });
    this.service.serve(this.socket);
    this.service.serveGroup(this.group, this.socket, () => true);
  }

  /** The replies that have left this instance. */
  get replies(): TrackerReply[] {
    return this.socket.sent.map(({ bytes }) => parseReply(bytes, 4));
  }

  apply(index: number, batch: Uint8Array): void {
    this.state.apply(BigInt(index), batch);
    this.applied.advance(BigInt(index));
  }
}

/** Three instances on the memory log. The first is the master. Time passes, and proposals are decided, only when the test says so. */
export class TestCluster {
  readonly instances: readonly [TestInstance, TestInstance, TestInstance];
  master: TestInstance | undefined;
  /** Called with each batch that is committed. */
  onCommit: (batch: Uint8Array) => void = () => {};
  readonly #t: TestContext;
  #proposals: Proposal[] = [];
  #index = 0;
  #now = 1;
  readonly #connectionId: bigint;

  constructor(t: TestContext, sourceLimits?: SourceLimits) {
    this.#t = t;
    const { now } = performance;
    // A mock would record each of the many calls.
    performance.now = () => this.#now;
    t.after(() => {
      performance.now = now;
    });
    t.mock.timers.enable({ apis: ['setInterval', 'setTimeout'] });
    const [one, two, three] = MemoryLog.cluster('one', 'two', 'three').map(
      (log) => new TestInstance(log, sourceLimits),
    );
    this.instances = [one, two, three];
    for (const { log } of this.instances) {
      log.decide = () => {
        if (this.master?.log !== log) return Promise.reject(new NotMasterError(undefined));
        const { promise, resolve, reject } = Promise.withResolvers<void>();
        this.#proposals.push({ batch: log.proposed[log.proposed.length - 1], resolve, reject });
        return promise;
      };
    }
    this.elect(one);
    one.service.answerHeld();
    one.socket.arrive({ ...CLIENT, bytes: encodeConnectRequest(0) });
    this.#connectionId = (one.replies[0] as { connectionId: bigint }).connectionId;
    one.socket.sent.length = 0;
  }

  /** Returns the announce of a leecher, unless `fields` say otherwise. */
  announce(transactionId: number, fields: Partial<AnnounceRequest> = {}): Datagram {
    const bytes = encodeAnnounceRequest({
      connectionId: this.#connectionId,
      transactionId,
      infoHash: new Uint8Array(20),
      peerId: new Uint8Array(20),
      port: 1,
      left: 1n,
      downloaded: 0n,
      uploaded: 0n,
      ...fields,
    });
    return { ...CLIENT, bytes };
  }

  /** Commits all proposals so far. */
  commit(): void {
    for (const { batch, resolve } of this.#proposals.splice(0)) {
      this.#apply(batch);
      resolve();
    }
  }

  /** Fails all proposals so far as uncertain. The first `surviving` of them are committed nevertheless. */
  abandon(surviving = 0): void {
    for (const [at, { batch, reject }] of this.#proposals.splice(0).entries()) {
      if (at < surviving) this.#apply(batch);
      reject(new UncertainError('the mastership ended'));
    }
  }

  /** Changes the master, and abandons the proposals of the last one. */
  elect(master: TestInstance | undefined, surviving = 0): void {
    this.abandon(surviving);
    this.master = master;
    for (const { log } of this.instances) log.setMaster(master?.log.self);
  }

  /** Delivers the messages between the instances, and lets time pass. */
  async pass(ms = 0): Promise<void> {
    await nextTurn();
    this.#now += ms;
    this.#t.mock.timers.tick(ms);
    await nextTurn();
  }

  /** Lets time pass in which nothing runs, not even a timer. */
  freeze(ms: number): void {
    this.#now += ms;
  }

  /** Commits everything during 200 ms. */
  async settle(): Promise<void> {
    for (let round = 0; round < 10; round++) {
      this.commit();
      await this.pass(20);
    }
  }

  #apply(batch: Uint8Array): void {
    this.#index++;
    this.onCommit(batch);
    for (const instance of this.instances) instance.apply(this.#index, batch);
  }
}

interface Proposal {
  readonly batch: Uint8Array;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}
