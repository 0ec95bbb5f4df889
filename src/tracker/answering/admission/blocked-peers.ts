import { IPV6_BYTES } from '../../../net/address.ts';
import { endsStep, inSlices, type Steps } from '../../../runtime/steps.ts';
import { BatchWriter, FLAG_IPV6 } from '../../base/log/operations.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import { RECORD_BYTES } from '../../swarms/swarm-record.ts';
import { type LogGroups, MAX_BATCH_BYTES } from '../log-group.ts';
import type { Mastership } from './mastership.ts';
import { type VisitPeer, visitPeers } from './peer-scans.ts';

/** Removes the listed peers of all blocked networks. Resolves with a log index that includes the removals. */
export async function removeBlockedPeers(
  mastership: Mastership,
  state: TrackerState,
  groups: LogGroups,
): Promise<bigint> {
  // These may have announces that were admitted before the block.
  await groups.settled();
  const writer = new BatchWriter(MAX_BATCH_BYTES);
  for (let swarm = 0; ;) {
    swarm = await inSlices(writeRemovals(state, writer, swarm));
    const isComplete = writer.hasRoom;
    const index = await mastership.propose(writer);
    if (isComplete) return index;
  }
}

/** Begins at this swarm. If the writer becomes full, returns the swarm that is not finished. */
function* writeRemovals({ table, blockedNetworks }: TrackerState, writer: BatchWriter, first: number): Steps<number> {
  const { addresses } = blockedNetworks;
  let swarm = first;
  const visit: VisitPeer = ({ bytes }, at, length) => {
    if (!addresses.has(bytes, at, length) || !writer.hasRoom) return;
    writer.stop(length === IPV6_BYTES ? FLAG_IPV6 : 0, table.swarms.bytes, swarm * RECORD_BYTES, bytes, at);
  };
  for (; swarm < table.swarms.limit; swarm++) {
    visitPeers(table, swarm, visit);
    if (!writer.hasRoom) break;
    if (endsStep(swarm)) yield;
  }
  return swarm;
}
