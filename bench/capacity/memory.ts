/** Fills the table of the serve thread alone, in this process, and times each batch by the thread's CPU time. */

import { BatchWriter, FLAG_IPV6, OP_ANNOUNCE } from '../../src/tracker/base/log/operations.ts';
import { ClusterClock } from '../../src/tracker/state/cluster-clock.ts';
import { TrackerState } from '../../src/tracker/state/tracker-state.ts';
import { mix } from '../../src/tracker/swarms/state-hash.ts';

export interface TableFilling {
  readonly peers: number;
  readonly contents: number;
  readonly peakBytes: number;
  readonly processorSeconds: number;
  readonly longestBatchMs: number;
}

/** The largest batch of the log. */
const BATCH_BYTES = 256 << 10;

/** The first peers bring one content each, and the others join contents with a long tail. A fifth of the peers have IPv6. */
export async function fillTable(peers: number, contents: number): Promise<TableFilling> {
  const state = new TrackerState(new ClusterClock());
  const { adviseHugePages } = await import('../../src/net/linux/libc.ts');
  for (const array of state.table.largeArrays) adviseHugePages(array);
  const writer = new BatchWriter(BATCH_BYTES);
  const hash = new Int32Array(5);
  const hashBytes = new Uint8Array(hash.buffer);
  const address = new Int32Array(5);
  const addressBytes = new Uint8Array(address.buffer);
  let totalMs = 0;
  let longestBatchMs = 0;
  for (let peer = 0, index = 1n; peer < peers; index++) {
    for (; peer < peers && writer.hasRoom; peer++) {
      const content = peer < contents ? peer : Math.floor(contents * ((mix(mix(1, peer), 2) >>> 0) / 2 ** 32) ** 4);
      for (let word = 0; word < 5; word++) {
        hash[word] = mix(word, content);
        address[word] = mix(word, peer);
      }
      const flags = peer % 5 === 1 ? FLAG_IPV6 : 0;
      writer.peer(OP_ANNOUNCE, flags, hashBytes, 0, addressBytes, 0, peer % 5 === 0 ? 0 : 1);
    }
    const batch = writer.take(Number(index));
    const before = threadMs();
    state.apply(index, batch);
    const ms = threadMs() - before;
    totalMs += ms;
    // The first batch runs before its code is compiled, whatever the size of the table.
    if (index > 1n) longestBatchMs = Math.max(longestBatchMs, ms);
  }
  return {
    peers: state.table.peers,
    contents: state.table.swarms.size,
    peakBytes: process.resourceUsage().maxRSS * 1024,
    processorSeconds: totalMs / 1000,
    longestBatchMs,
  };
}

function threadMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
