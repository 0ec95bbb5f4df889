// These visit every peer, in steps. The table may change in between, so a peer that moves can be missed or counted twice.

import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { MACHINES_SWARM } from '../../../bittorrent/machines-swarm.ts';
import { isVersionSwarm } from '../../../bittorrent/version-swarm.ts';
import { IPV4_BYTES, IPV6_BYTES } from '../../../net/address.ts';
import { formatNetwork, type NetworkSet } from '../../../net/cidr.ts';
import { endsStep, type Steps } from '../../../runtime/steps.ts';
import {
  type AdmissionChange,
  type AdmissionList,
  type Impact,
  type ListChange,
  modeAfterAdding,
  type NetworkPeers,
} from '../../base/admission.ts';
import { networkSetOf } from '../../state/blocked-networks.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import type { PeerStore } from '../../swarms/peer-store.ts';
import { RECORD_BYTES, RECORD_WORDS } from '../../swarms/swarm-record.ts';
import type { SwarmTable } from '../../swarms/swarm-table.ts';

/** Gets the IP address at `at` of `store.bytes`, which is followed by the port. */
export type VisitPeer = (store: PeerStore, at: number, length: number) => void;

/** Visits the peers of one swarm. */
export function visitPeers(table: SwarmTable, swarm: number, visit: VisitPeer): void {
  if (!table.swarms.has(swarm)) return;
  visitStore(table.peers4, swarm, IPV4_BYTES, visit);
  visitStore(table.peers6, swarm, IPV6_BYTES, visit);
}

function visitStore(store: PeerStore, swarm: number, length: number, visit: VisitPeer): void {
  const start = store.startOf(swarm);
  const end = start + store.countOf(swarm);
  for (let position = start; position < end; position++) visit(store, position * store.stride * 2, length);
}

/** Counts the peers that a change would remove, or whose content it would refuse. */
export function* impactOf(state: TrackerState, change: AdmissionChange): Steps<Impact> {
  const { table } = state;
  const { swarms } = table;
  const lostPeers =
    'blockNetworks' in change ? peersIn(table, networkSetOf(change.blockNetworks)) : refusedPeers(state, change);
  let contents = 0;
  let peers = 0;
  for (let swarm = 0; swarm < swarms.limit; swarm++) {
    if (endsStep(swarm)) yield;
    if (!swarms.has(swarm) || table.isEmpty(swarm)) continue;
    const lost = lostPeers(swarm);
    if (lost === 0) continue;
    const sha1 = formatInfoHash(swarms.bytes, swarm * RECORD_BYTES);
    // No list shows these as contents.
    if (sha1 === MACHINES_SWARM || isVersionSwarm(sha1)) continue;
    contents++;
    peers += lost;
  }
  return { contents, peers };
}

function peersIn(table: SwarmTable, networks: NetworkSet): (swarm: number) => number {
  return (swarm) => {
    let peers = 0;
    visitPeers(table, swarm, (store, at, length) => {
      if (networks.has(store.bytes, at, length)) peers++;
    });
    return peers;
  };
}

function refusedPeers({ table, admission }: TrackerState, change: AdmissionChange): (swarm: number) => number {
  const { list, add = [], remove = [] }: Partial<ListChange> = 'list' in change ? change : {};
  const added = new Set(add);
  const removed = new Set(remove);
  let mode = 'mode' in change ? change.mode : admission.modeName;
  if (list !== undefined && added.size > 0) mode = modeAfterAdding(list, mode);
  const isListed = (which: AdmissionList, swarm: number) => {
    const sha1 = which === list ? formatInfoHash(table.swarms.bytes, swarm * RECORD_BYTES) : '';
    return (
      !removed.has(sha1) && (added.has(sha1) || admission[which].find(table.swarms.records, swarm * RECORD_WORDS) >= 0)
    );
  };
  return (swarm) => {
    if (!admission.admits(table.swarms.records, swarm * RECORD_WORDS)) return 0;
    const isAllowed = isListed('allow', swarm) || admission.isPublished(table.swarms.records, swarm * RECORD_WORDS);
    const isRefused = mode !== 'open' && (isListed('deny', swarm) || (mode === 'allow' && !isAllowed));
    return isRefused ? table.seedersOf(swarm) + table.leechersOf(swarm) : 0;
  };
}

const BUSIEST_NETWORKS = 20;
/** A network with more than this share of the peers is always found. */
const MOST_COUNTERS = 16_384;

/** Returns the networks with the most peers, the largest first: /24 for IPv4, and /48 for IPv6. */
export function* busiestNetworks(table: SwarmTable): Steps<NetworkPeers[]> {
  // The summary of Misra and Gries finds the frequent ones in bounded memory. A second pass counts them exactly.
  const counts = new Map<number, number>();
  yield* visitNetworks(table, (key) => {
    counts.set(key, (counts.get(key) ?? 0) + 1);
    if (counts.size <= MOST_COUNTERS) return;
    for (const [each, count] of counts) {
      if (count === 1) counts.delete(each);
      else counts.set(each, count - 1);
    }
  });
  for (const key of counts.keys()) counts.set(key, 0);
  yield* visitNetworks(table, (key) => {
    const count = counts.get(key);
    if (count !== undefined) counts.set(key, count + 1);
  });
  const largest = [...counts].sort(([oneKey, one], [otherKey, other]) => other - one || oneKey - otherKey);
  return largest.slice(0, BUSIEST_NETWORKS).map(([key, peers]) => ({ network: networkOf(key), peers }));
}

/** The key of a network is its prefix as a number. This is added for IPv6. */
const IPV6_KEYS = 2 ** 48;

function* visitNetworks(table: SwarmTable, visit: (key: number) => void): Steps {
  const visitPeer: VisitPeer = ({ bytes }, at, length) => {
    let prefix = 0;
    for (let byte = 0; byte < prefixBytesOf(length); byte++) prefix = prefix * 256 + bytes[at + byte];
    visit(length === IPV4_BYTES ? prefix : IPV6_KEYS + prefix);
  };
  for (let swarm = 0; swarm < table.swarms.limit; swarm++) {
    visitPeers(table, swarm, visitPeer);
    if (endsStep(swarm) || table.seedersOf(swarm) + table.leechersOf(swarm) > LARGE_SWARM) yield;
  }
}

const LARGE_SWARM = 64;

function networkOf(key: number): string {
  const first = Buffer.alloc(key < IPV6_KEYS ? IPV4_BYTES : IPV6_BYTES);
  const prefixBytes = prefixBytesOf(first.length);
  first.writeUIntBE(key % IPV6_KEYS, 0, prefixBytes);
  return formatNetwork({ first, bits: 8 * prefixBytes });
}

function prefixBytesOf(addressBytes: number): number {
  return addressBytes === IPV4_BYTES ? 3 : 6;
}
