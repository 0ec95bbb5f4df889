import type { SwarmTable } from '../swarms/swarm-table.ts';
import type { ConnectionIds } from './connection-ids.ts';
import { ContentAdmission } from './content-admission.ts';

/** The part of the tracker's state from which replies are made. Every serve thread has one, on the same memory. */
export class ServedState {
  readonly table: SwarmTable;
  readonly admission: ContentAdmission;
  /** Undefined until the cluster has a secret. */
  connectionIds: ConnectionIds | undefined;
  /** The renewal of a peer that was last seen before this second must be committed before the reply, see answering/lifetimes.ts. */
  confirmBefore = 0;

  constructor(table: SwarmTable) {
    this.table = table;
    this.admission = new ContentAdmission(table.memory);
  }

  /** Returns the swarm of an info-hash (five words at `at`), or -1 if it has none or the admission lists do not permit the content. */
  findServed(words: Int32Array, at: number): number {
    return this.admission.admits(words, at) ? this.table.swarms.find(words, at) : -1;
  }
}
