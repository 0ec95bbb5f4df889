import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { parseIp } from '../../../net/address.ts';
import { atOnce } from '../../../runtime/steps.ts';
import type { AdmissionChange } from '../../base/admission.ts';
import { ADMISSION_ALLOW, ADMISSION_DENY, BatchWriter, FLAG_IPV6, OP_ANNOUNCE } from '../../base/log/operations.ts';
import { ClusterClock } from '../../state/cluster-clock.ts';
import { TrackerState } from '../../state/tracker-state.ts';
import { busiestNetworks, impactOf } from './peer-scans.ts';

const [A, B, C] = ['a', 'b', 'c'].map((digit) => digit.repeat(40));

function stateWith(peers: [sha1: string, host: string][]): TrackerState {
  const writer = new BatchWriter(512 + 64 * peers.length);
  for (const [port, [sha1, host]] of peers.entries()) {
    const address = Uint8Array.of(...parseIp(host)!, 1 + (port >> 8), port);
    writer.peer(OP_ANNOUNCE, host.includes(':') ? FLAG_IPV6 : 0, parseInfoHash(sha1), 0, address, 0, 1);
  }
  const state = new TrackerState(new ClusterClock());
  state.apply(1n, writer.take(0));
  return state;
}

test('counts the contents and peers that a change would shut out', () => {
  const state = stateWith([
    [A, '192.0.2.1'],
    [A, '2001:db8::1'],
    [A, '198.51.100.1'],
    [B, '192.0.2.2'],
    [B, '192.0.2.3'],
    [C, '10.0.0.1'],
  ]);
  const impact = (change: AdmissionChange) => Object.values(atOnce(impactOf(state, change)));
  state.admission.add(ADMISSION_DENY, parseInfoHash(C));
  state.admission.add(ADMISSION_ALLOW, parseInfoHash(A));
  assert.deepEqual(impact({ list: 'allow', remove: [A] }), [0, 0]);
  assert.deepEqual(impact({ list: 'deny', add: [B] }), [2, 3], 'the earlier entry comes into force too');
  assert.deepEqual(impact({ mode: 'allow' }), [2, 3]);
  assert.deepEqual(impact({ blockNetworks: ['192.0.2.0/24', '2001:db8::/32'] }), [2, 4]);
  state.admission.mode = ADMISSION_ALLOW;
  assert.deepEqual(impact({ list: 'allow', remove: [A, B] }), [1, 3]);
  assert.deepEqual(impact({ list: 'deny', add: [A] }), [1, 3]);
  assert.deepEqual(impact({ mode: 'open' }), [0, 0]);
});

test('finds the busiest networks, with exact counts, among more than it has counters for', () => {
  const lone = Array.from({ length: 20_000 }, (_, n): [string, string] => [A, `10.${n >> 8}.${n & 255}.1`]);
  const busy = (count: number, host: string) =>
    Array.from({ length: count }, (_, n): [string, string] => [n % 2 ? A : B, `${host}${n}`]);
  const { table } = stateWith([...busy(7, '192.0.2.'), ...lone, ...busy(9, '2001:db8:1:2::')]);
  assert.deepEqual(atOnce(busiestNetworks(table)).slice(0, 2), [
    { network: '2001:db8:1::/48', peers: 9 },
    { network: '192.0.2.0/24', peers: 7 },
  ]);
});
