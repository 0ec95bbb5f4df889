import { appendFileSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { PRIVATE_FOLDER } from '../../../../runtime/private-files.ts';
import { syncFolder } from '../../../../runtime/sync-to-disk.ts';
import { type Place, pathOfPlace, workFolderOf } from '../place.ts';
import { UpdateError } from '../update-error.ts';
import { applyAttributes, TreeChange } from './apply-change.ts';
import { type Change, changedPaths, type KeptFile, parentOf } from './change.ts';
import { codeOf, look, RealTree, type SwitchCalls, syncEntries, unlock } from './entries.ts';
import { asBytes, deleteTree, dissolveTree } from './hidden-tree.ts';
import { type Journal, type PreviousVersion, readJournal, readPrevious, type StandIn, writeRecord } from './journal.ts';
import { buildStandIn } from './stand-in.ts';

/** The journal has the name of the last step that is complete and durable. */
const PHASES = ['begun', 'removed', 'added'] as const;
type Phase = (typeof PHASES)[number];

/** With these errors, an entry was not as it had just been seen. */
const SURPRISES: ReadonlySet<string> = new Set(['ENOENT', 'EEXIST', 'ENOTDIR', 'EISDIR', 'ENOTEMPTY']);
/** The user may have changed it. Or the kernel still finds it under another spelling, which it does for a second with FUSE. */
const PAUSES_MS = [0, 1_100];

/** A switch whose files are in place. */
export interface Switched {
  readonly journal: Journal;
  readonly kept: readonly KeptFile[];
  /** Paths whose mode or time the disk refused. */
  readonly refused: readonly string[];
}

/**
 * The work folder of one place, and the switch from one version to the next. ../README.md describes the steps. If a method throws,
 * or the process dies in it, `recover` finishes or undoes the switch. The caller must keep other processes out.
 */
export class WorkFolder {
  readonly path: string;
  /** The folder for the files of the next version. */
  readonly staged: string;
  /** The files of the previous version, by their paths. */
  readonly previousFiles: RealTree;
  readonly #place: Place;
  readonly #calls: SwitchCalls;
  readonly #standIn: string;
  /** Becomes the previous version. */
  readonly #retired: string;
  readonly #previous: string;

  /** Creates the folder if it is missing. @throws {UpdateError} BAD_WORK_FOLDER */
  constructor(place: Place, calls: SwitchCalls) {
    this.#place = place;
    this.#calls = calls;
    this.path = workFolderOf(place);
    this.staged = join(this.path, 'staged');
    this.#standIn = join(this.path, 'stand-in');
    this.#retired = join(this.path, 'retired');
    this.#previous = join(this.path, 'previous');
    this.previousFiles = new RealTree(join(this.#previous, 'files'));
    const there = look(this.path);
    if (!there) mkdirSync(this.path, { mode: PRIVATE_FOLDER });
    // Its journal moves files, so nobody else may have written it. Some disks give all files to the user who mounted them.
    else if (!there.isDirectory() || !this.#isOurs(there.uid)) {
      throw new UpdateError('BAD_WORK_FOLDER', `${this.path} is not a folder of this user; move it away`);
    }
  }

  get hasJournal(): boolean {
    return this.#phase() !== undefined;
  }

  /** Returns undefined if there is none. @throws {UpdateError} BAD_WORK_FOLDER */
  async previous(): Promise<PreviousVersion | undefined> {
    const path = join(this.#previous, 'version.json');
    return look(path) && (await readPrevious(path));
  }

  /** Puts the staged files in place. They must be durable. Call `close` once the database knows of the new version. */
  async switchTo(plain: Omit<Journal, 'standIn'>, previous: PreviousVersion): Promise<Switched> {
    const live = this.#live();
    this.clear();
    mkdirSync(join(this.#retired, 'files'), { recursive: true });
    writeRecord(join(this.#retired, 'version.json'), previous);
    syncFolder(this.#retired);
    const scratch = join(this.path, 'scratch');
    const options = {
      live,
      staged: this.staged,
      top: this.#standIn,
      scratch,
      calls: this.#calls,
      onKept: this.#noteKept,
    };
    const standIn = buildStandIn(plain.change, options);
    if (standIn) {
      this.#begin({ ...plain, standIn });
      unlock(live.at(standIn.root), live.look(standIn.root)!);
      if (this.#exchange(standIn)) return await this.#switchBehind({ ...plain, standIn }, standIn);
      this.#dissolveStandIn(standIn);
    }
    this.#begin(plain);
    await this.#apply(plain.change, live, 'begun');
    return await this.#finish(plain);
  }

  /** Finishes a switch that was interrupted. @returns undefined if there was none, or if nothing had changed and it was undone */
  async recover(): Promise<Switched | undefined> {
    const phase = this.#phase();
    if (phase === undefined) return void this.clear();
    const journal = await readJournal(this.#journal(phase));
    const { standIn, change } = journal;
    if (!standIn) await this.#apply(change, this.#live(), phase);
    else if (phase === 'added') this.#dissolveStandIn(standIn);
    else if (String(look(this.#standIn)?.ino) === standIn.inode) {
      // The user may have worked in the stand-in for days, so it stays.
      await this.#apply(change, new RealTree(this.#standIn, standIn.root), phase);
      this.#dissolveStandIn(standIn);
    } else {
      this.#dissolveStandIn(standIn);
      this.#deleteJournal();
      return void this.clear();
    }
    return await this.#finish(journal);
  }

  /** Ends a switch that was reported. */
  close(): void {
    this.#deleteJournal();
    rmSync(this.#keptList, { force: true });
  }

  /** Deletes what was prepared for a switch that has no journal. */
  clear(): void {
    for (const path of [this.#standIn, this.#retired, join(this.path, 'scratch')]) deleteTree(path);
  }

  /** Deletes the previous version. Files in it that the user has changed, through a program that had them open, return. */
  async dropPrevious(): Promise<void> {
    this.#dissolveVersion(this.#previous, (await this.previous())?.retired ?? []);
  }

  /** Changes the real folder while the stand-in has its name, and gives the name back. So shells and watchers keep their folder. */
  async #switchBehind(journal: Journal, standIn: StandIn): Promise<Switched> {
    applyAttributes({ files: journal.change.files, folders: [] }, this.#live());
    await this.#calls.waitForReaders?.(this.#standIn);
    await this.#apply(journal.change, new RealTree(this.#standIn, standIn.root), 'begun');
    if (this.#live().isFolder(standIn.root)) this.#exchange(standIn);
    await this.#calls.waitForReaders?.(this.#standIn);
    this.#dissolveStandIn(standIn);
    return await this.#finish(journal);
  }

  #exchange({ root }: StandIn): boolean {
    const live = this.#live();
    if (!this.#calls.exchange!(this.#standIn, live.at(root))) return false;
    syncEntries(this.path, [this.path, live.at(parentOf(root))], this.#calls);
    return true;
  }

  async #apply(change: Change, tree: RealTree, from: Phase): Promise<void> {
    const retired = new RealTree(join(this.#retired, 'files'));
    const onKept = this.#noteKept;
    const steps = new TreeChange(change, { tree, staged: this.staged, retired, calls: this.#calls, onKept });
    let phase = from;
    const reach = (next: Phase) => {
      const folders = [...new Set(changedPaths(change).map(parentOf))].filter(
        (path) => tree.contains(path) && tree.isFolder(path),
      );
      syncEntries(
        this.path,
        folders.map((path) => tree.at(path)),
        this.#calls,
      );
      renameSync(this.#journal(phase), this.#journal(next));
      syncFolder(this.path);
      phase = next;
    };
    if (phase === 'begun' && change.leaving.length + change.goneFolders.length > 0) {
      await despiteChanges(tree, () => steps.remove());
      reach('removed');
    }
    if (phase === 'added') return;
    await despiteChanges(tree, () => steps.add());
    reach('added');
  }

  async #finish(journal: Journal): Promise<Switched> {
    const { change, isRepair } = journal;
    if (look(this.#retired)) {
      if (isRepair) this.#dissolveVersion(this.#retired, retiredBy(change));
      else {
        await this.dropPrevious();
        renameSync(this.#retired, this.#previous);
      }
    }
    const refused = applyAttributes(change, this.#live());
    return { journal, kept: this.#kept(), refused };
  }

  #dissolveStandIn({ root, known }: StandIn): void {
    const onKept = this.#noteKept;
    dissolveTree(this.#standIn, { live: this.#live(), root, known: new Map(known), isTwin: true, onKept });
  }

  #dissolveVersion(folder: string, retired: PreviousVersion['retired']): void {
    const known = new Map(retired.map(([path, mark]) => [asBytes(`/${path}`), mark]));
    const onKept = this.#noteKept;
    dissolveTree(join(folder, 'files'), { live: this.#live(), root: '', known, isTwin: false, onKept });
    deleteTree(folder);
  }

  #begin(journal: Journal): void {
    writeRecord(this.#journal('begun'), journal);
    syncFolder(this.path);
  }

  #deleteJournal(): void {
    const phase = this.#phase();
    if (phase !== undefined) rmSync(this.#journal(phase));
    syncFolder(this.path);
  }

  #phase(): Phase | undefined {
    return PHASES.find((phase) => look(this.#journal(phase)));
  }

  #journal(phase: Phase): string {
    return join(this.path, `journal-${phase}.json`);
  }

  get #keptList(): string {
    return join(this.path, 'kept');
  }

  /** A run that finishes the switch reports these files too. The line break comes first, in case the last line was cut off. */
  readonly #noteKept = ({ why, path, keptAs }: KeptFile): void => {
    appendFileSync(this.#keptList, `\n${why} ${encodeURIComponent(path)} ${encodeURIComponent(keptAs)} .`);
  };

  #kept(): KeptFile[] {
    const live = this.#live();
    const byName = new Map<string, KeptFile>();
    for (const [, why, from, to] of this.#readKept().matchAll(/^(edited|added) (\S+) (\S+) \.$/gm)) {
      const [path, keptAs] = [decodeURIComponent(from), decodeURIComponent(to)];
      if (live.look(keptAs)) byName.set(keptAs, { path, keptAs, why: why as KeptFile['why'] });
    }
    return [...byName.values()];
  }

  #readKept(): string {
    try {
      return readFileSync(this.#keptList, 'utf8');
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return '';
      throw error;
    }
  }

  #live(): RealTree {
    return new RealTree(this.#place.folder);
  }

  #isOurs(owner: bigint): boolean {
    return Number(owner) === (process.getuid?.() ?? Number(owner)) || owner === look(pathOfPlace(this.#place))?.uid;
  }
}

async function despiteChanges(tree: RealTree, step: () => void): Promise<void> {
  for (const pauseMs of PAUSES_MS) {
    try {
      return step();
    } catch (error) {
      if (!SURPRISES.has(codeOf(error))) throw error;
      await sleep(pauseMs);
      tree.forget();
    }
  }
  step();
}

/** Returns the entries of the old version that a change moves to the work folder. */
export function retiredBy({ leaving, arriving }: Change): [path: string, mark: string][] {
  return [...leaving, ...arriving].flatMap(({ path, mark }) => (mark === undefined ? [] : [[path, mark]]));
}
