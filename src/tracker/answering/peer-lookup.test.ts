import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { MemorySocket } from '../../../test/harness/memory-socket.ts';
import { encodeAnnounceRequest, parseReply } from '../../bittorrent/bep15.ts';
import { parseAnnounceQuery } from '../../bittorrent/http-query.ts';
import { parseAnnounceReply } from '../../bittorrent/http-tracker-client.ts';
import { type AddressFamily, parseIp } from '../../net/address.ts';
import { DEFAULTS } from '../base/configuration.ts';
import { newCounters } from '../base/counters.ts';
import { HttpReplies } from '../front-ends/http/http-replies.ts';
import { UdpReplies } from '../front-ends/udp/udp-replies.ts';
import { ServedState } from '../state/served-state.ts';
import { SwarmTable } from '../swarms/swarm-table.ts';
import { TableMemory } from '../swarms/table-memory.ts';
import { LocalPeers } from './local-peers.ts';
import { PeerLookup } from './peer-lookup.ts';

const LIMITS = { swarms: 4, peers4: 1_024, peers6: 1_024 };
const HOSTS = { 4: '203.0.113.1', 6: '2001:db8::1' };
const REPLIES = 500;

/** The peers arrive in the order of their ports, from 1 on. */
interface Crowd {
  readonly size: number;
  isSeeder(port: number): boolean;
  isUseful(port: number): boolean;
}

const CROWDS: Record<string, Crowd> = {
  '40 living seeders after 200 that are switched off': {
    size: 240,
    isSeeder: () => true,
    isUseful: (port) => port > 200,
  },
  'one of ten sites that arrive in blocks': {
    size: 1_000,
    isSeeder: (port) => port % 3 === 0,
    isUseful: (port) => port <= 100,
  },
  'one of ten sites that arrive in turn': {
    size: 1_000,
    isSeeder: (port) => port <= 500,
    isUseful: (port) => port % 10 === 0,
  },
};

/** Returns the state of a swarm with this crowd, as each kind of serve thread sees it. */
function statesOf(crowd: Crowd, family: AddressFamily): Record<'writer' | 'reader', ServedState> {
  const writer = new ServedState(new SwarmTable(LIMITS));
  const { table } = writer;
  const swarm = table.open(new Int32Array(5), 0, 0);
  const store = family === 4 ? table.peers4 : table.peers6;
  for (let port = 1; port <= crowd.size; port++) {
    const address = Uint8Array.of(...parseIp(HOSTS[family])!, port >> 8, port);
    table.announce(swarm, store, new Uint16Array(address.buffer), 0, crowd.isSeeder(port), false, 0);
  }
  table.memory.stamps.publish();
  const reader = new ServedState(new SwarmTable(LIMITS, new TableMemory(table.memory.buffers)));
  reader.table.memory.beginReading();
  return { writer, reader };
}

/** Returns the peers in each of many replies to a leecher. */
function askByUdp(state: ServedState, family: AddressFamily) {
  const socket = new MemorySocket(family);
  const localPeers = new LocalPeers();
  const lookup = new PeerLookup(state, localPeers, DEFAULTS.serving);
  const replies = new UdpReplies({ socket, state, lookup, localPeers, counters: newCounters() });
  const ids = { connectionId: 0n, transactionId: 0, infoHash: new Uint8Array(20), peerId: new Uint8Array(20) };
  const bytes = encodeAnnounceRequest({ ...ids, port: 0, left: 1n, downloaded: 0n, uploaded: 0n });
  socket.arrive({ host: HOSTS[family], port: 1, bytes });
  replies.readWhole(0);
  lookup.locate(replies.announce);
  for (let reply = 0; reply < REPLIES; reply++) replies.answer(socket.received, 0);
  socket.flush();
  return socket.sent.map((reply) => parseReply(reply.bytes, family).peers);
}

function askByHttp(state: ServedState, family: AddressFamily) {
  const lookup = new PeerLookup(state, new LocalPeers(), DEFAULTS.serving);
  const replies = new HttpReplies(state, lookup);
  replies.read(parseAnnounceQuery(`info_hash=${'%00'.repeat(20)}&left=1`), parseIp(HOSTS[family])!);
  lookup.locate(replies.announce);
  return Array.from({ length: REPLIES }, () => parseAnnounceReply(replies.answer(true)!).peers);
}

for (const [name, crowd] of Object.entries(CROWDS)) {
  describe(`under 2 % of the replies miss ${name}`, () => {
    for (const [way, ask, family, familyOfPeers] of [
      ['UDP and IPv4', askByUdp, 4, 4],
      ['UDP and IPv6', askByUdp, 6, 6],
      ['HTTP and IPv4', askByHttp, 4, 4],
      ['HTTP and IPv6', askByHttp, 6, 6],
      ['HTTP, from the other IP version', askByHttp, 4, 6],
    ] as const) {
      test(`by ${way}`, () => {
        for (const [thread, state] of Object.entries(statesOf(crowd, familyOfPeers))) {
          const replies = ask(state, family);
          assert.ok(replies.every((peers) => peers.length === 50));
          assert.deepEqual(new Set(replies.flat().map(({ host }) => host)), new Set([HOSTS[familyOfPeers]]));
          const misses = replies.filter((peers) => !peers.some(({ port }) => crowd.isUseful(port)));
          assert.ok(misses.length < 0.02 * REPLIES, `${misses.length} of ${REPLIES} on the ${thread}`);
        }
      });
    }
  });
}
