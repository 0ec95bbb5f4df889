import { endsStep, type Steps } from '../../../runtime/steps.ts';
import { AdmissionError, type AdmissionList, type ImportPlan, MAX_LISTED } from '../../base/admission.ts';
import { countOf, type PackedHashes, sortByHash } from '../../base/packed-hashes.ts';
import { HASH_WORDS, type InfoHashIndex } from '../../swarms/info-hash-index.ts';

/** What an import changes. Both are in the order of the hashes, in which the tables write each page only once. */
export interface ListDifference {
  /** Numbers of the given hashes. */
  readonly added: Uint32Array;
  /** IDs in the list. */
  readonly removed: Uint32Array;
}

/**
 * Compares a list with the hashes of an import. The list must not change meanwhile.
 * @param hashes each once, in ascending order
 * @throws {AdmissionError} if the list would become too long
 */
export function* differenceOf(
  listed: InfoHashIndex,
  { list, action }: ImportPlan,
  hashes: PackedHashes,
): Steps<ListDifference> {
  const count = countOf(hashes);
  const words = new Int32Array(hashes.buffer, hashes.byteOffset, count * HASH_WORDS);
  const isGiven = new Uint8Array(listed.limit);
  // The system provides memory only for the parts that are written.
  const missing = new Uint32Array(count);
  const surplus = new Uint32Array(listed.limit);
  let added = 0;
  let removed = 0;
  for (let number = 0; number < count; number++) {
    const id = listed.find(words, number * HASH_WORDS);
    if (id >= 0) isGiven[id] = 1;
    if (id >= 0 && action === 'remove') surplus[removed++] = id;
    if (id < 0 && action !== 'remove') missing[added++] = number;
    if (endsStep(number)) yield;
  }
  if (action === 'replace') {
    for (let id = 0; id < isGiven.length; id++) if (isGiven[id] === 0 && listed.has(id)) surplus[removed++] = id;
    yield;
    sortByHash(listed.bytes, surplus.subarray(0, removed));
  }
  if (added > 0) requireRoom(list, listed.size + added - removed);
  return { added: missing.subarray(0, added), removed: surplus.subarray(0, removed) };
}

/** @param size of the list after a change that adds to it @throws {AdmissionError} */
export function requireRoom(list: AdmissionList, size: number): void {
  if (size <= MAX_LISTED) return;
  throw new AdmissionError(
    'ADMISSION_LIST_FULL',
    `the ${list}-list would have ${size} info-hashes, but holds at most ${MAX_LISTED}; nothing was changed, so remove some first`,
  );
}
