import { mayExist } from '../base/may-exist.ts';
import type { KeptFile } from '../update/work-folders/kept-files.ts';
import { MAX_LISTED } from './version-source.ts';

/** Returns the kept files to list, with those that a switch has added. The user has dealt with those that are gone. */
export async function keptList(listed: readonly KeptFile[], added: readonly KeptFile[]): Promise<KeptFile[]> {
  const last = joinKept(listed, added);
  const areThere = await Promise.all(last.map(({ keptAs }) => mayExist(keptAs)));
  return last.filter((_, at) => areThere[at]);
}

/** Like `keptList`, but does not check that the files exist. */
export function joinKept(listed: readonly KeptFile[], added: readonly KeptFile[]): KeptFile[] {
  const known = new Set(listed.map(({ keptAs }) => keptAs));
  return [...listed, ...added.filter(({ keptAs }) => !known.has(keptAs))].slice(-MAX_LISTED);
}
