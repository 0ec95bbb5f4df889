import { mkdirSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { withEnding } from '../../../bittorrent/repaired-paths.ts';
import type { Place } from '../../../peer/disk/place.ts';
import { lstat, RealTree, type SwitchCalls, syncEntries } from '../../../peer/disk/real-tree.ts';
import { replacedEnding } from '../../../peer/disk/replaced-names.ts';
import { parentOf } from '../../../peer/disk/slashed-paths.ts';
import { codeOf } from '../../../peer/disk/system-errors.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { renamePatientlySync } from '../../../runtime/files/rename-patiently.ts';
import { syncFolder } from '../../../runtime/files/sync-to-disk.ts';
import type { Scope } from '../../../runtime/scope.ts';
import {
  deleteTree,
  dissolveTree,
  knownEntries,
  type Marks,
  type Stranger,
  withNewMarks,
} from '../work-folders/hidden-tree.ts';
import { type KeptFile, KeptFiles } from '../work-folders/kept-files.ts';
import {
  bringToTheirDisks,
  deleteStandIn,
  dissolveStandIn,
  hiddenRealFolder,
} from '../work-folders/migrations/unfinished-switch.ts';
import { moveEntry } from '../work-folders/move-entry.ts';
import { ReplacedFolders } from '../work-folders/replaced-folders.ts';
import { addStamp, type ChangeMark, changedMark, type HiddenFile, type MarkedEntry } from '../work-folders/stamps.ts';
import { Trash } from '../work-folders/trash.ts';
import { VersionFolders } from '../work-folders/version-folders.ts';
import { WorkDisks } from '../work-folders/work-disks.ts';
import { applyAttributes, TreeChange } from './apply-change.ts';
import { Bases } from './bases.ts';
import { type Change, changedPaths, retiredBy } from './change.ts';
import {
  type Journal,
  type PreviousVersion,
  readJournal,
  readPrevious,
  readRetired,
  writeRecord,
  writeRetired,
} from './journal.ts';

/** The journal has the name of the last step that is complete and durable. */
const PHASES = ['begun', 'removed', 'added'] as const;
type Phase = (typeof PHASES)[number];

/** The record of a previous version whose files were deleted to make room. */
const GIVEN_UP = 'given-up.json';

/** With these errors, an entry was not as it had just been seen. */
const SURPRISES: ReadonlySet<string> = new Set(['ENOENT', 'EEXIST', 'ENOTDIR', 'EISDIR', 'ENOTEMPTY']);
/**
 * The user may have changed it. Or the kernel still finds it under another spelling, which it does for a second with
 * FUSE.
 */
const PAUSES_MS = [0, 1_100];

export type UnstampedFile = HiddenFile & Pick<MarkedEntry, 'links'>;

/** A switch whose files are in place. */
export interface Switched {
  readonly journal: Journal;
  /** The folder that holds the content's file or folder, without the link of `--atomic`. */
  readonly folder: string;
  readonly kept: readonly KeptFile[];
  /** Paths whose mode or time the disk refused. */
  readonly refused: readonly string[];
  readonly bases: Bases;
  /** True if `recover` has finished it. The user may have edited any file in between. */
  readonly wasInterrupted: boolean;
}

/**
 * The work folder of one place, and the switch from one version to the next. ../stage/README.md describes the
 * steps. If a method throws, or the process dies in it, `recover` finishes the switch. The caller must keep other
 * processes out.
 */
export class WorkFolder {
  readonly path: string;
  readonly disks: WorkDisks;
  readonly versions: VersionFolders;
  readonly bases: Bases;
  readonly #place: Place;
  readonly #calls: SwitchCalls;
  readonly #scope: Scope;
  readonly #kept: KeptFiles;
  readonly #replaced: ReplacedFolders;

  /** Creates the folder if it is missing. @throws BAD_WORK_FOLDER */
  constructor(place: Place, calls: SwitchCalls, scope: Scope) {
    this.#scope = scope;
    this.#place = place;
    this.#calls = calls;
    this.disks = new WorkDisks(place);
    this.versions = new VersionFolders(place);
    this.path = this.disks.main;
    this.bases = new Bases(join(this.path, 'bases'));
    this.#kept = new KeptFiles(join(this.path, 'kept'));
    this.#replaced = new ReplacedFolders(place, this.path);
  }

  /** The path of the list in ../stage/withheld-copies.ts. */
  get withheldList(): string {
    return join(this.path, 'withheld.json');
  }

  get hasJournal(): boolean {
    return phaseOf(this.path) !== undefined;
  }

  get hasGivenUpPrevious(): boolean {
    return lstat(join(this.path, 'previous', GIVEN_UP)) !== undefined;
  }

  /** Returns undefined if there is none. @throws {UpdateError} BAD_WORK_FOLDER */
  async previous(): Promise<PreviousVersion | undefined> {
    const path = this.#previousRecord;
    return lstat(path) && (await readPrevious(path));
  }

  /**
   * Deletes the files of the previous version, unless they are the user's now. What the user has written there returns.
   */
  async makeRoom(): Promise<void> {
    const previous = await this.previous();
    const marks = previousMarks(this.path);
    const isAtomic = this.versions.shown !== undefined;
    // The version folder that a journal names is not shown yet.
    const mustStay = isAtomic ? this.hasJournal : previous?.at !== undefined;
    if (mustStay || marks.length === 0) return;
    const record = this.#previousRecord;
    if (lstat(record)) renamePatientlySync(record, join(dirname(record), GIVEN_UP));
    if (isAtomic) this.versions.dropOthers(this.#kept, () => false);
    else for (const work of this.disks.all) this.#dissolveFiles(join(work, 'previous'), marks);
  }

  /** Returns the tree that has the file with this path, if the last update has retired it. */
  previousTree({ at }: PreviousVersion, path: string): RealTree {
    if (at !== undefined) return new RealTree(join(this.#place.folder, at), this.#place.savedAs);
    return new RealTree(join(this.disks.folderFor(path), 'previous', 'files'));
  }

  /** Returns the present marks of the files in `previousTree`. A version of `--atomic` keeps its own. */
  retiredMarks({ at, retired }: PreviousVersion): Marks {
    const number = this.versions.numbers().find((each) => this.versions.targetOf(each) === at);
    return (number === undefined ? undefined : this.versions.marksOf(number)) ?? retired;
  }

  /** Changes the marks of the hidden files of earlier versions. */
  changeHiddenMarks(change: ChangeMark): void {
    const record = this.#previousRecord;
    this.versions.changeHiddenMarks(change);
    if (this.versions.shown !== undefined || !lstat(record)) return;
    const trees = this.disks.all.map((work) => new RealTree(join(work, 'previous', 'files')));
    const newMark = (path: string, mark: string): string =>
      changedMark(trees.find((tree) => tree.lstat(path)) ?? trees[0], { path }, mark, change);
    const changed = withNewMarks(readRetired(record), newMark);
    if (changed) writeRetired(record, changed);
  }

  /** Returns the hidden files that only their length and time show to be unedited. */
  unstampedFiles(): UnstampedFile[] {
    const { shown = 0 } = this.versions;
    const live = new RealTree(this.versions.folderOf(shown));
    const files: UnstampedFile[] = [];
    this.changeHiddenMarks((mark, entry, file) => {
      const { path, version } = file;
      // The store judges the files of the shown version, and nobody has seen a later one.
      const isJudged = version !== undefined && (version > shown || live.lstat(path)?.ino === entry.inode);
      if (mark === entry.mark && !isJudged) files.push({ ...file, links: entry.links });
      return mark;
    });
    return files;
  }

  /** Returns a free path next to the work folder, such as `scans (replaced 2026-03-31)`. */
  visiblePath(isFolder: boolean): string {
    const unixMs = this.#scope.clock.unixMs();
    for (let number = 1; ; number++) {
      const ending = replacedEnding(unixMs, number);
      const path = join(dirname(this.path), withEnding(this.#place.savedAs, ending, !isFolder));
      if (!lstat(path)) return relative(this.#place.folder, path).replaceAll(sep, '/');
    }
  }

  /** Puts the staged files in place. They must be durable. Call `close` once the database knows of the new version. */
  async switchTo(journal: Journal, previous: PreviousVersion): Promise<Switched> {
    const { change } = journal;
    const replaced = [...change.leaving, ...change.arriving].map(({ path }) => path);
    this.disks.requireChangeable([...replaced, ...change.newFolders], new Set(changedPaths(change).map(parentOf)));
    this.clear();
    this.#openRetired(change);
    writeRecord(join(this.path, 'retired', 'version.json'), previous);
    for (const work of this.disks.all) for (const folder of [join(work, 'retired'), work]) syncFolder(folder);
    writeRecord(journalOf(this.path, 'begun'), journal);
    syncFolder(this.path);
    await this.#apply(change, this.#live(), 'begun');
    const switched = await this.#finish(journal, false);
    this.changeHiddenMarks(addStamp);
    return switched;
  }

  /** Finishes a switch that was interrupted. @returns undefined if there was none, or if it had changed nothing */
  async recover(): Promise<Switched | undefined> {
    const phase = phaseOf(this.path);
    this.disks.forget();
    if (phase === undefined) return void this.clear();
    const journal = await readJournal(journalOf(this.path, phase));
    const { standIn, change } = journal;
    bringToTheirDisks(change.arriving, this.disks);
    if (phase !== 'added') this.#openRetired(change);
    const tree = standIn ? hiddenRealFolder(this.path, standIn) : this.#live();
    if (tree) await this.#apply(change, tree, phase);
    if (standIn) dissolveStandIn(this.path, standIn, this.#live(), this.#kept);
    if (tree || phase === 'added') return await this.#finish(journal, true);
    this.#deleteJournal();
    return void this.clear();
  }

  /** Ends a switch that was reported. */
  close(): void {
    const phase = phaseOf(this.path);
    // The next update needs the bases of the present version too, which only the journal names.
    if (phase && lstat(this.#previousRecord)) this.bases.keepOnly([this.#previousRecord, journalOf(this.path, phase)]);
    this.#deleteJournal();
    this.#kept.clear();
  }

  /** Deletes all bases unless a previous version needs some. There must be no journal. */
  dropUnusedBases(): void {
    if (!lstat(this.#previousRecord)) this.bases.keepOnly([]);
  }

  /** Deletes what was prepared for a switch that has no journal. */
  clear(): void {
    this.disks.tidy();
    deleteStandIn(this.path);
    this.versions.dropUnfinished();
    for (const work of this.disks.all) {
      deleteTree(join(work, 'retired'));
      new Trash(work).empty();
    }
  }

  dropStaged(): void {
    for (const work of this.disks.all) deleteTree(join(work, 'staged'));
    this.disks.forget();
  }

  /**
   * Deletes the previous version, and all versions of `--atomic`. What the user has written there returns.
   * `hiddenFilesOf` lists what this deletes.
   */
  dropVersions(): void {
    const marks = previousMarks(this.path);
    this.#replaced.forget();
    for (const work of this.disks.all) this.#dissolve(join(work, 'previous'), marks);
    this.versions.remove(this.#kept);
    removeFile(this.withheldList);
    this.close();
  }

  /** A switch that is resumed may meet disks that its first run did not know. */
  #openRetired({ leaving, arriving }: Change): void {
    for (const { path } of [...leaving, ...arriving]) this.disks.folderFor(path);
    for (const work of this.disks.all) mkdirSync(join(work, 'retired', 'files'), { recursive: true });
  }

  async #apply(change: Change, tree: RealTree, from: Phase): Promise<void> {
    const steps = new TreeChange(change, { tree, disks: this.disks, kept: this.#kept, calls: this.#calls });
    let phase = from;
    const reach = (next: Phase) => {
      const parents = [...new Set(changedPaths(change).map(parentOf))];
      const folders = parents.filter((path) => tree.contains(path) && tree.isFolder(path)).map((path) => tree.at(path));
      syncEntries(folders, this.#calls);
      renamePatientlySync(journalOf(this.path, phase), journalOf(this.path, next));
      syncFolder(this.path);
      phase = next;
    };
    if (phase === 'begun' && steps.hasRemovals) {
      await despiteChanges(this.#scope, tree, () => steps.remove());
      reach('removed');
    }
    if (phase === 'added') return;
    await despiteChanges(this.#scope, tree, () => steps.add());
    reach('added');
  }

  async #finish(journal: Journal, wasInterrupted: boolean): Promise<Switched> {
    const { change, isRepair, keptIn, shown } = journal;
    if (shown !== undefined) this.versions.show(shown, this.#kept);
    const marks = isRepair ? retiredBy(change) : previousMarks(this.path);
    // The main one comes last, because it has the marks of all.
    for (const work of this.disks.all.filter((each) => lstat(join(each, 'retired')))) {
      if (keptIn !== undefined) {
        this.#reveal(join(work, 'retired', 'files', this.#place.savedAs), keptIn);
        this.#replaced.record(keptIn, retiredBy(change));
      }
      this.#dissolve(join(work, isRepair ? 'retired' : 'previous'), marks);
      if (!isRepair) moveEntry(join(work, 'retired'), join(work, 'previous'));
    }
    if (shown !== undefined) {
      // Losing a name changes the state of a file, so this must come before the store sees them.
      this.dropStaged();
      const at = (await this.previous())?.at;
      this.versions.dropOthers(this.#kept, (number) => number === shown - 1 || this.versions.targetOf(number) === at);
    }
    const refused = applyAttributes(change, this.#live());
    const number = this.versions.shown;
    const folder = number === undefined ? this.#place.folder : this.versions.folderOf(number);
    return { journal, folder, kept: this.#kept.list(this.#live()), refused, bases: this.bases, wasInterrupted };
  }

  /** The folder is private, because the files may have been in one that is. */
  #reveal(retired: string, path: string): void {
    const there = lstat(retired);
    const live = this.#live();
    if (!there) return;
    if (there.isDirectory()) this.#kept.makeFolder(live, path, PRIVATE_FOLDER);
    moveEntry(retired, live.at(path));
    syncEntries([live.at(path), live.at(parentOf(path))], this.#calls);
  }

  #dissolve(folder: string, marks: Marks): void {
    this.#dissolveFiles(folder, marks);
    deleteTree(folder);
  }

  /** Deletes retired files. Those that the user has changed, through a program that had them open, return. */
  #dissolveFiles(folder: string, marks: Marks): void {
    const live = this.#live();
    const rescue = ({ from, path, why, stats }: Stranger): void => {
      if (stats.isDirectory()) return;
      // Its folder may be gone, and may have been private.
      this.#kept.makeFolder(live, parentOf(path), PRIVATE_FOLDER);
      this.#kept.keep(live, { from, path, why });
    };
    dissolveTree(join(folder, 'files'), knownEntries(marks), rescue, new Trash(dirname(folder)));
  }

  #deleteJournal(): void {
    const phase = phaseOf(this.path);
    if (phase !== undefined) removeFile(journalOf(this.path, phase));
    syncFolder(this.path);
  }

  get #previousRecord(): string {
    return join(this.path, 'previous', 'version.json');
  }

  #live(): RealTree {
    return new RealTree(this.#place.folder);
  }
}

/** Returns undefined if no switch is under way. @param work the main work folder */
export function phaseOf(work: string): Phase | undefined {
  return PHASES.find((phase) => lstat(journalOf(work, phase)));
}

/** Returns the entries of the previous version. @param work the main work folder */
export function previousMarks(work: string): Marks {
  const record = [GIVEN_UP, 'version.json'].map((name) => join(work, 'previous', name)).find((path) => lstat(path));
  return record ? readRetired(record) : [];
}

function journalOf(work: string, phase: Phase): string {
  return join(work, `journal-${phase}.json`);
}

async function despiteChanges(scope: Scope, tree: RealTree, step: () => void): Promise<void> {
  for (const pauseMs of PAUSES_MS) {
    try {
      return step();
    } catch (error) {
      if (!SURPRISES.has(codeOf(error))) throw error;
      await scope.sleep(pauseMs);
      tree.forget();
    }
  }
  step();
}
