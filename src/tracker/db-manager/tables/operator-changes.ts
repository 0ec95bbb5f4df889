import {
  draftPartAt,
  OP_ADMISSION_MODE,
  OP_ADMISSION_REMOVE,
  OP_DRAFT,
  OP_PRIVATE,
} from '../../base/log/operations.ts';
import { isChangeAt, readChange } from '../../base/log/private-operations.ts';
import { type IndexedBatch, visitOperations } from './visit-operations.ts';

/** Where the backlog has changes that no announce makes. A question about only those needs no later entry in the tables. */
export class OperatorChanges {
  /** The last entry seen that changes the admission mode or lists. */
  admissionIndex = 0n;
  /** The last one that changes the site of a private tracker, its users or its contents; and whether the tracker is private after it. */
  siteIndex = 0n;
  isPrivate = false;
  #seen = 0n;

  /** Looks at those of the batches that are new. */
  update(unwritten: readonly IndexedBatch[]): void {
    const fresh = unwritten.slice(unwritten.findLastIndex(({ index }) => index <= this.#seen) + 1);
    visitOperations(fresh, (batch, at, index) => {
      const code = batch[at];
      if (code >= OP_ADMISSION_MODE && code <= OP_ADMISSION_REMOVE) this.admissionIndex = index;
      if (code === OP_DRAFT && draftPartAt(batch, at).isLast) this.admissionIndex = index;
      if (code === OP_PRIVATE && isChangeAt(batch, at)) {
        this.siteIndex = index;
        this.isPrivate = readChange(batch, at).site.isPrivate;
      }
    });
    this.#seen = fresh.at(-1)?.index ?? this.#seen;
  }
}
