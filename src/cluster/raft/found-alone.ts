import { type GenesisRecord, genesisMembership } from '../consensus/genesis.ts';
import type { ClusterId } from '../consensus/identity.ts';
import { newClusterId, successorId } from '../engine/cluster-uuid.ts';
import { LogStore } from '../storage/log-store.ts';
import type { StoredFounding } from './founding.ts';
import { formatMembership } from './stored-entry.ts';

/** The term of the entries that the state machine already includes. Every election of the new cluster has a later one. */
const FIRST_TERM = 1;

/**
 * Creates the log of an instance that has founded a cluster alone, and whose state machine already includes all entries up to `index`.
 * Instances that join get a snapshot, because the log does not have these entries.
 * @param folder must not contain a log
 * @param original the cluster whose data the state machine has, if that is known
 * @returns the ID of the new cluster
 * @throws {StorageError | LogFailedError}
 */
export function foundAlone(folder: string, cluster: string, index: number, original?: ClusterId): ClusterId {
  const store = LogStore.open(folder, cluster);
  try {
    const { member } = store.identity;
    const id = original === undefined ? newClusterId() : successorId(original);
    const record: GenesisRecord = { cluster: id, proposer: member, attempt: 1, members: [member] };
    const membership = formatMembership(genesisMembership(record));
    const founding: StoredFounding = {
      genesis: { attempt: record.attempt, endorsed: record, formed: true },
      cluster: record.cluster,
    };
    store.saveGenesis(JSON.stringify(founding), { uuid: record.cluster, membership });
    store.write({
      hardState: { term: FIRST_TERM, vote: undefined },
      reset: { base: { index, term: index === 0 ? 0 : FIRST_TERM, membership }, keepLater: false },
    });
    return id;
  } finally {
    store.close();
  }
}
