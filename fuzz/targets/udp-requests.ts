import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import {
  encodeAnnounceRequest,
  encodeConnectRequest,
  encodeScrapeRequest,
  parseReply,
} from '../../src/bittorrent/bep15.ts';
import { NO_SHORTAGES } from '../../src/tracker/answering/table-room.ts';
import { DEFAULTS } from '../../src/tracker/base/configuration.ts';
import { newCounters } from '../../src/tracker/base/counters.ts';
import { ClientService } from '../../src/tracker/front-ends/client-service.ts';
import { AppliedIndex } from '../../src/tracker/state/applied-index.ts';
import { ClusterClock } from '../../src/tracker/state/cluster-clock.ts';
import { TrackerState } from '../../src/tracker/state/tracker-state.ts';
import { MemoryLog } from '../../test/harness/memory-log.ts';
import { MemorySocket } from '../../test/harness/memory-socket.ts';
import { anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const CLIENT = { host: '127.0.0.1', port: 40_000 };

/** A master without network and disk, with a single client. */
class Master {
  readonly socket = new MemorySocket(4);
  readonly connectionId: bigint;

  constructor() {
    const log = new MemoryLog('a');
    const state = new TrackerState(new ClusterClock());
    state.setSecret(new Uint8Array(16));
    log.setMaster('a');
    log.decide = async () => state.apply(BigInt(log.proposed.length), log.proposed[log.proposed.length - 1]);
    const applied = new AppliedIndex(0n);
    const options = { log, state, applied, counters: newCounters(), serving: DEFAULTS.serving };
    new ClientService({ ...options, shortages: NO_SHORTAGES }).serve(this.socket);
    const [reply] = this.ask(encodeConnectRequest(1));
    assert.equal(reply.action, 'connect');
    this.connectionId = reply.connectionId;
  }

  /** Delivers a datagram to the master and returns its immediate replies. */
  ask(bytes: Uint8Array) {
    this.socket.sent.length = 0;
    this.socket.arrive({ ...CLIENT, bytes });
    return this.socket.sent.map((sent) => parseReply(sent.bytes, 4));
  }
}

let master: Master | undefined;

/** Requests to the UDP tracker, including their effect on its tables and the log. */
export const udpRequests: Target = {
  name: 'udp-requests',
  covers: ['tracker/front-ends/udp/udp-front-end.ts'],
  refusals: [],
  quickInputs: 500,
  sample(random) {
    master ??= new Master();
    const { connectionId } = master;
    const infoHash = exactBytes(random, 20).fill(0, 1);
    const amounts = { downloaded: 0n, uploaded: 0n, left: BigInt(random.integer(0, 2)) };
    const peer = { peerId: exactBytes(random, 20), port: random.integer(0, 65_535), event: random.integer(0, 4) };
    const urlData = `/announce?name=${encodeURIComponent(anyText(random).toWellFormed()).slice(0, 900)}&size=5`;
    const request = { connectionId, transactionId: 7, infoHash, ...amounts, ...peer, numWant: random.integer(-2, 99) };
    return random.pick([
      () => encodeConnectRequest(7),
      () => encodeAnnounceRequest({ ...request, urlData }),
      () => encodeScrapeRequest({ connectionId, transactionId: 7, infoHashes: [infoHash, infoHash] }),
    ])();
  },
  async check(input) {
    master ??= new Master();
    const replies = master.ask(input);
    assert.ok(replies.length <= 1, 'one datagram has one answer');
    // Let the log accept the proposals of the master.
    await setImmediate();
  },
};
