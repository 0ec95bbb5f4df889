// An ignore file that came with a hand-out says what its sender keeps back. So its patterns do not filter an answer to
// that sender. If that is uncertain, a pattern stays in force, because it may hide the user's own files.

import type { IgnoreFile } from '../../peer/disk/tree/source.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { MachineTable } from '../machines/machine-table.ts';
import { answersTo, isAll, sentAs } from '../machines/targets.ts';
import { itemAround } from './answered-hand-out.ts';
import { hasCreatedFolder, storedVersion } from './stored-receipts.ts';

/** The parts of `Deliveries` that this needs. */
interface Answerer {
  readonly receivingFolder: string | undefined;
  /** Missing in a dry run, which asks no machine. It then lists the most that could be sent. */
  searchedTable?(): Promise<MachineTable>;
}

/** Returns `ScanChoices.handedOut` for a private delivery. @param path absolute */
export async function handedOutPatterns(
  path: string,
  { to, keepEdits }: { readonly to: readonly string[]; readonly keepEdits?: boolean | undefined },
  answerer: Answerer,
  clock: Clock,
): Promise<IgnoreFile[]> {
  const dataFolder = answerer.receivingFolder;
  if (dataFolder === undefined || to.some(isAll)) return [];
  const item = itemAround(path, dataFolder);
  if (!item) return [];
  const found: IgnoreFile[] = [];
  for (const [sha1, { answerTo, keepsEdits, replyTo }] of Object.entries(item.receipts)) {
    // A job that comes and returns by plain `send` or `--update` is no hand-out.
    if (!keepsEdits && !keepEdits) continue;
    // An answer may bring back the user's own ignore file, and a first `--update` may have found it in place.
    if (answerTo || !hasCreatedFolder(dataFolder, sha1)) continue;
    const version = storedVersion(dataFolder, sha1);
    if (!version) continue;
    const { receivedIgnoreFiles } = await import('./received-ignore-files.ts');
    const { sentBy, files } = await receivedIgnoreFiles(version, path, item.inside, clock);
    const others = to.filter((target) => target !== replyTo);
    if (sentBy !== undefined && files.length > 0 && (await meanOnly(others, sentBy, answerer))) found.push(...files);
  }
  return found;
}

/** Returns whether the targets mean the machine of this name, and no other. */
async function meanOnly(to: readonly string[], name: string, answerer: Answerer): Promise<boolean> {
  const others = to.filter((target) => !answersTo({ name, labels: [] }, sentAs(target)));
  if (others.length === 0 || !answerer.searchedTable) return true;
  const table = await answerer.searchedTable();
  return others.every((target) => {
    const meant = table.list().filter((machine) => table.includes(machine, target));
    return meant.length > 0 && meant.every((machine) => machine.name === name);
  });
}
