import { setTimeout as pause } from 'node:timers/promises';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { readUserText } from '../../runtime/files/user-text.ts';
import type { Logger } from '../../runtime/logger.ts';
import type { AdmissionList } from '../../tracker/base/admission.ts';
import { MAX_LISTED } from '../../tracker/state/content-admission.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { CommandError } from '../command-error.ts';
import { badLinesText, type InfoHashList, MAX_LIST_FILE_BYTES, parseInfoHashList } from '../options/info-hash-list.ts';
import { mayPass, RETRY_MS } from '../tracker-client/repeated.ts';
import { type ListFileWatch, LOOK_MS, SETTLE_MS, versionOf, type WriteState } from './list-file-watch.ts';

/** The file of `--allow-list` or `--deny-list`, as it was read. */
export interface ListFile extends InfoHashList {
  readonly path: string;
  readonly list: AdmissionList;
  /** Differs after every change of the file. */
  readonly version: string;
}

interface WantedList extends ListFile {
  readonly state: WriteState;
}

const UNFINISHED = {
  open: 'is still being written; nothing is removed until its writer closes it',
  recent: `may be incomplete; nothing is removed until it has not changed for ${SETTLE_MS / 1000} s, or until SIGHUP`,
};

/** A list that has waited this long for the master or the tables says so, once. */
export const QUIET_WAIT_MS = 5_000;
const HASHES_A_CHANGE = 1_000;
const HASHES_A_PAGE = 10_000;

/** @throws {CommandError} BAD_LIST */
export function readFollowedList(path: string, list: AdmissionList): ListFile {
  const fail = (problem: string, cause?: unknown) => new CommandError('BAD_LIST', `${path}: ${problem}`, { cause });
  const version = versionOf(path);
  let parsed: InfoHashList;
  try {
    parsed = parseInfoHashList(readUserText(path, { maxBytes: MAX_LIST_FILE_BYTES }).text);
  } catch (cause) {
    throw fail(fileProblem(cause as Error), cause);
  }
  const { size } = parsed.infoHashes;
  if (size === 0 && parsed.badLines > 0) {
    throw fail('it has text, but no info-hashes; write one with 40 hexadecimal digits on each line');
  }
  if (size > MAX_LISTED) throw fail(`it has ${size} info-hashes, but a list holds at most ${MAX_LISTED}; remove some`);
  return { ...parsed, path, list, version };
}

export function problemsOfList(file: ListFile): string[] {
  const { path, list, badLines, infoHashes } = file;
  if (badLines > 0) return [`${path} has ${badLinesText(file)}; all others are used`];
  if (list === 'deny' || infoHashes.size > 0) return [];
  return [`${path} has no info-hashes, so no content is served unless a program is still writing it`];
}

export type ListKeeper = Pick<Tracker, 'readBarrier' | 'admission' | 'changeAdmission'>;

/**
 * Makes a list of the cluster equal to a file, and the mode that of the list: at the start, on request, and when the file changes. It does
 * nothing in between, so instances with different files do not undo each other's work for ever. A file that is not finished only
 * adds to the list.
 */
export class ListFollower {
  /** Resolves once the list is stored for the first time, or must wait for a master. */
  readonly begun: Promise<void>;
  readonly #tracker: ListKeeper;
  readonly #logger: Pick<Logger, 'answer' | 'warn' | 'error'>;
  readonly #path: string;
  readonly #list: AdmissionList;
  readonly #signal: AbortSignal;
  readonly #watch: ListFileWatch;
  /** The file when it was last read. */
  #read: Pick<WantedList, 'version' | 'state'>;
  /** The newest content of the file, until it is stored. */
  #wanted: WantedList | undefined;
  #isStoring = false;
  /** What the storing waits for; undefined while it makes progress. */
  #awaited: string | undefined;
  #waitedMs = 0;

  constructor(
    file: ListFile,
    watch: ListFileWatch,
    tracker: ListKeeper,
    logger: Pick<Logger, 'answer' | 'warn' | 'error'>,
    signal: AbortSignal,
  ) {
    this.#tracker = tracker;
    this.#logger = logger;
    this.#path = file.path;
    this.#list = file.list;
    this.#signal = signal;
    this.#watch = watch;
    const state = watch.stateOf(file.version);
    this.#read = { version: file.version, state };
    this.begun = new Promise((resolve) => void this.#store({ ...file, state }, resolve));
    const looks = setInterval(() => this.#look(), LOOK_MS).unref();
    signal.addEventListener('abort', () => {
      clearInterval(looks);
      watch.close();
    });
  }

  /** Reads the file again, at the operator's request. If that fails, the list stays as it is. */
  refresh(): void {
    if (this.#signal.aborted) return;
    this.#watch.confirm();
    this.#readAgain();
  }

  #look(): void {
    this.#countWait();
    const version = this.#watch.look();
    if (version === undefined) return;
    const hasFinished = this.#read.state !== 'finished' && this.#watch.stateOf(version) === 'finished';
    if (hasFinished || version !== this.#read.version) this.#readAgain();
  }

  #readAgain(): void {
    // A file that cannot be used is read again only after its next change.
    this.#read = { version: versionOf(this.#path), state: 'finished' };
    try {
      const file = readFollowedList(this.#path, this.#list);
      const state = this.#watch.stateOf(file.version);
      this.#read = { version: file.version, state };
      if (state !== 'open') for (const problem of problemsOfList(file)) this.#logger.warn(problem);
      void this.#store({ ...file, state });
    } catch (error) {
      this.#logger.warn(`the ${this.#list}-list stays as it was: ${(error as Error).message}`);
    }
  }

  #countWait(): void {
    if (this.#awaited === undefined || this.#waitedMs >= QUIET_WAIT_MS) return;
    this.#waitedMs += LOOK_MS;
    if (this.#waitedMs < QUIET_WAIT_MS) return;
    this.#logger.warn(`${this.#path} is not in force yet; still waiting for ${this.#awaited}`);
  }

  async #store(newest: WantedList, onTried = () => {}): Promise<void> {
    this.#wanted = newest;
    if (this.#isStoring) return;
    this.#isStoring = true;
    for (let file = this.#wanted as WantedList | undefined; file && !this.#signal.aborted; file = this.#wanted) {
      const isOver = await this.#tryToStore(file);
      onTried();
      if (!isOver) await pause(RETRY_MS, undefined, { ref: false });
      else if (this.#wanted === file) this.#wanted = undefined;
    }
    this.#isStoring = false;
    this.#awaited = undefined;
    this.#waitedMs = 0;
  }

  /** Returns false if it should be tried again. */
  async #tryToStore({ path, list, infoHashes, state }: WantedList): Promise<boolean> {
    const tracker = this.#tracker;
    try {
      this.#awaited = 'the master';
      await tracker.readBarrier();
      const present = new Set<string>();
      this.#awaited = 'the tables of this instance';
      let page = await tracker.admission({ list, limit: HASHES_A_PAGE });
      this.#awaited = undefined;
      for (; ; page = await tracker.admission({ list, limit: HASHES_A_PAGE, after: page.next })) {
        for (const sha1 of page.sha1s) present.add(sha1);
        if (page.next === null) break;
      }
      const isFinished = state === 'finished';
      const surplus = [...present.difference(infoHashes)];
      const missing = [...infoHashes.difference(present)];
      const removed = isFinished ? surplus : [];
      const added = missing.slice(0, MAX_LISTED - present.size + removed.length);
      // Removing comes first, since the list may be full.
      for (const remove of inParts(removed)) await tracker.changeAdmission({ list, remove });
      for (const add of inParts(added)) await tracker.changeAdmission({ list, add });
      if (page.mode !== list) await tracker.changeAdmission({ mode: list });
      if (isFinished || (infoHashes.size > 0 && surplus.length === 0)) {
        const counts = `${infoHashes.size} in all, ${added.length} added, ${removed.length} removed`;
        this.#logger.answer(`the ${list}-list has the info-hashes of ${path}: ${counts}`);
      } else {
        this.#logger.answer(`${path} ${UNFINISHED[state]} (${added.length} added)`);
      }
    } catch (error) {
      if (mayPass(error)) return false;
      if (!this.#signal.aborted) {
        this.#logger.error(`${path} was not stored completely: ${(error as Error).message}; send SIGHUP to try again`);
      }
    }
    return true;
  }
}

function* inParts(sha1s: readonly string[]): Generator<string[]> {
  for (let at = 0; at < sha1s.length; at += HASHES_A_CHANGE) yield sha1s.slice(at, at + HASHES_A_CHANGE);
}
