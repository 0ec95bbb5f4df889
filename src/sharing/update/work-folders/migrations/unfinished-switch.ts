import { unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { attributesOf, isSameEntry, lstat, markOf, RealTree } from '../../../../peer/disk/real-tree.ts';
import { parentOf } from '../../../../peer/disk/slashed-paths.ts';
import { renamePatientlySync } from '../../../../runtime/files/rename-patiently.ts';
import { deleteTree, dissolveTree, type Stranger } from '../hidden-tree.ts';
import type { KeptFiles } from '../kept-files.ts';
import { moveEntry } from '../move-entry.ts';
import { asBytes, raw } from '../raw-names.ts';
import { Trash } from '../trash.ts';
import type { WorkDisks } from '../work-disks.ts';

// What only release 0.3.0 leaves in a work folder. It built a twin of the live folder from hard links, the stand-in, and showed that
// while it changed the real folder. Its journal describes the twin.

export interface StandIn {
  /** The path of the folder. */
  readonly root: string;
  /** The inode number of the real one, which tells the two apart. */
  readonly inode: string;
  /** The entries of the stand-in when it was built, as `KnownEntries`. */
  readonly known: readonly (readonly [string, string])[];
}

/** Returns the real folder if it is the hidden one of the twins. The user may have worked in the stand-in for days, so that stays. */
export function hiddenRealFolder(work: string, { root, inode }: StandIn): RealTree | undefined {
  const hidden = join(work, 'stand-in');
  return String(lstat(hidden)?.ino) === inode ? new RealTree(hidden, root) : undefined;
}

/** Deletes the hidden one of the twins. What the user has saved in it moves to the other. */
export function dissolveStandIn(work: string, standIn: StandIn, live: RealTree, kept: KeptFiles): void {
  const known = new Map(standIn.known);
  const rescue = ({ from, inside, stats, why }: Stranger) => {
    const [path, to] = [standIn.root + raw(inside).toString(), raw(asBytes(live.at(standIn.root)) + inside)];
    if (stats.isDirectory()) return kept.makeFolder(live, path, attributesOf(stats).mode | 0o700);
    if (stats.nlink > 1 && isSameEntry(stats, lstat(to))) return unlinkSync(from);
    kept.makeFolder(live, parentOf(path));
    const there = lstat(to);
    if (!there || (!there.isDirectory() && markOf(to, there) === known.get(inside))) renamePatientlySync(from, to);
    else kept.keep(live, { from, path, why });
  };
  dissolveTree(join(work, 'stand-in'), known, rescue, new Trash(work));
}

/** Deletes a stand-in that was never shown. */
export function deleteStandIn(work: string): void {
  for (const name of ['stand-in', 'scratch']) deleteTree(join(work, name));
}

/** That release staged all files on one disk, and then failed at the first one that belongs on another. */
export function bringToTheirDisks(arriving: readonly { path: string; staged: string }[], disks: WorkDisks): void {
  for (const { path, staged } of arriving) {
    const [from, to] = [join(disks.main, 'staged', staged), disks.stagedPath(path, staged)];
    if (from === to || !lstat(from)) continue;
    const secondName = join(disks.main, 'retired', 'files', path);
    if (isSameEntry(lstat(from), lstat(secondName))) unlinkSync(secondName);
    moveEntry(from, to);
  }
}
