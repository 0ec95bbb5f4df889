import { createReadStream } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import type { Logger } from '../../runtime/logger.ts';
import type { FollowedList } from '../../tracker/base/admission.ts';
import { badLinesText, type InfoHashList, readInfoHashList } from '../../tracker/base/info-hash-list.ts';
import { countOf } from '../../tracker/base/packed-hashes.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { CommandError } from '../command-error.ts';
import { mayPass, RETRY_MS } from '../tracker-client/repeated.ts';
import { ListFileWatch, LOOK_MS, SETTLE_MS, versionOf } from './list-file-watch.ts';

/** The file of `--allow-list` or `--deny-list`, as it was read. */
export interface ListFile extends InfoHashList, FollowedList {
  /** Differs after every change of the file. */
  readonly version: string;
}

interface WantedList extends ListFile {
  readonly isFinished: boolean;
}

/** A list that has waited this long for the master says so, once. */
export const QUIET_WAIT_MS = 5_000;

/** @throws {CommandError} BAD_LIST */
export async function readFollowedList({ path, list }: FollowedList): Promise<ListFile> {
  const fail = (problem: string, cause?: unknown) => new CommandError('BAD_LIST', `${path}: ${problem}`, { cause });
  const version = versionOf(path);
  const parsed = await readInfoHashList(createReadStream(path)).catch((cause: Error) => {
    throw fail(fileProblem(cause), cause);
  });
  if (parsed.infoHashes.length === 0 && parsed.badLines > 0) {
    throw fail('it has text, but no info-hashes; write one with 40 hexadecimal digits on each line');
  }
  return { ...parsed, path, list, version };
}

export function problemsOfList(file: ListFile): string[] {
  const { path, list, badLines, infoHashes } = file;
  if (badLines > 0) return [`${path} has ${badLinesText(file)}; all others are used`];
  if (list === 'deny' || infoHashes.length > 0) return [];
  return [`${path} has no info-hashes, so no content is served unless a program is still writing it`];
}

type ListKeeper = Pick<Tracker, 'readBarrier' | 'importList'>;
type ListLogger = Pick<Logger, 'answer' | 'warn' | 'error'>;

/**
 * Makes a list of the cluster equal to a file, and the mode that of the list: at the start, on request, and when the file changes. It does
 * nothing in between, so instances with different files do not undo each other's work for ever. A file that is not finished only
 * adds to the list.
 */
export class ListFollower {
  /** Resolves once the list is stored for the first time, or must wait for a master. */
  readonly begun: Promise<void>;
  readonly #tracker: ListKeeper;
  readonly #logger: ListLogger;
  readonly #followed: FollowedList;
  readonly #signal: AbortSignal;
  readonly #watch: ListFileWatch;
  /** The file when it was last read. */
  #read = { version: '', isFinished: true };
  /** Whether the file must be read again. */
  #isOutdated = false;
  /** The newest usable content of the file, until it is stored. */
  #wanted: WantedList | undefined;
  #work: Promise<void> | undefined;
  /** For how long the cluster has refused the list; undefined if it has not. */
  #waitedMs: number | undefined;
  #obstacle = '';

  /** Takes ownership of the file's info hashes. */
  constructor(file: ListFile, tracker: ListKeeper, logger: ListLogger, signal: AbortSignal) {
    this.#tracker = tracker;
    this.#logger = logger;
    this.#followed = { path: file.path, list: file.list };
    this.#signal = signal;
    this.#watch = new ListFileWatch(file.path);
    this.#take(file);
    this.begun = new Promise((onTried) => {
      this.#work = this.#catchUp(onTried);
    });
    const looks = setInterval(() => this.#look(), LOOK_MS).unref();
    signal.addEventListener('abort', () => clearInterval(looks));
  }

  /** Resolves once all changes that were noticed so far are handled. */
  get idle(): Promise<void> {
    return this.#work ?? Promise.resolve();
  }

  /** Reads the file again, at the operator's request. If that fails, the list stays as it is. */
  refresh(): void {
    this.#watch.confirm();
    this.#readAgain();
  }

  #look(): void {
    this.#countWait();
    const version = this.#watch.look();
    if (version === undefined) return;
    const hasFinished = !this.#read.isFinished && this.#watch.isFinished(version);
    if (hasFinished || version !== this.#read.version) this.#readAgain();
  }

  #readAgain(): void {
    if (this.#signal.aborted) return;
    this.#isOutdated = true;
    this.#work ??= this.#catchUp();
  }

  async #catchUp(onTried = () => {}): Promise<void> {
    do {
      if (this.#isOutdated) await this.#readFile();
      const isOver = this.#wanted === undefined || (await this.#tryToStore(this.#wanted));
      onTried();
      if (isOver) this.#want(undefined);
      else await pause(RETRY_MS, undefined, { ref: false });
    } while ((this.#isOutdated || this.#wanted !== undefined) && !this.#signal.aborted);
    this.#work = undefined;
  }

  async #readFile(): Promise<void> {
    this.#isOutdated = false;
    // A file that cannot be used is read again only after its next change.
    this.#read = { version: versionOf(this.#followed.path), isFinished: true };
    try {
      const file = await readFollowedList(this.#followed);
      for (const problem of problemsOfList(file)) this.#logger.warn(problem);
      this.#take(file);
    } catch (error) {
      this.#logger.warn(`the ${this.#followed.list}-list stays as it was: ${(error as Error).message}`);
    }
  }

  #take(file: ListFile): void {
    const isFinished = this.#watch.isFinished(file.version);
    this.#read = { version: file.version, isFinished };
    this.#want({ ...file, isFinished });
  }

  #want(file: WantedList | undefined): void {
    if (this.#wanted !== undefined) freeBuffer(this.#wanted.infoHashes);
    if (file === undefined) this.#waitedMs = undefined;
    this.#wanted = file;
  }

  #countWait(): void {
    if (this.#waitedMs === undefined || this.#waitedMs >= QUIET_WAIT_MS) return;
    this.#waitedMs += LOOK_MS;
    if (this.#waitedMs >= QUIET_WAIT_MS)
      this.#logger.warn(`${this.#followed.path} is not in force yet: ${this.#obstacle}`);
  }

  /** Returns false if it should be tried again. */
  async #tryToStore({ path, list, infoHashes, isFinished }: WantedList): Promise<boolean> {
    try {
      await this.#tracker.readBarrier();
      const plan = { list, action: isFinished ? 'replace' : 'add', setsMode: true } as const;
      const { added, removed, size } = await this.#tracker.importList(plan, infoHashes);
      if (isFinished || (size > 0 && size === countOf(infoHashes))) {
        this.#logger.answer(
          `the ${list}-list has the info-hashes of ${path}: ${size} in all, ${added} added, ${removed} removed`,
        );
      } else {
        this.#logger.answer(`${path} ${UNFINISHED} (${added} added)`);
      }
    } catch (error) {
      const { message } = error as Error;
      if (mayPass(error)) {
        this.#obstacle = message;
        this.#waitedMs ??= 0;
        return false;
      }
      const advice = isFinished ? 'send SIGHUP to try again' : `the file ${UNFINISHED}`;
      if (!this.#signal.aborted) this.#logger.error(`${path} was not stored: ${message}; ${advice}`);
    }
    return true;
  }
}

const UNFINISHED = `may be incomplete; nothing is removed until it has not changed for ${SETTLE_MS / 1000} s, or until SIGHUP`;
