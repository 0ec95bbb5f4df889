import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { MemberId, ReplicatedLog } from '../../../cluster/replicated-log.ts';
import { MalformedError } from '../../../cluster/transport/wire.ts';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import type { Logger } from '../../../runtime/logger.ts';
import {
  type Calendar,
  offsetOf,
  parseCalendar,
  type TermStart,
  TOLERANCE_MS,
  withStart,
} from '../../base/calendar.ts';
import { KIND_CALENDAR, KIND_CALENDAR_QUESTION } from '../../base/messages/forward-messages.ts';
import type { ClusterClock } from '../../state/cluster-clock.ts';

const CALENDAR_FILE = 'calendar.json';

/** A slave repeats its question this often. A master of feature level 5 never answers. */
const ASK_EVERY_MS = 500;
/** Corrections are stored at most this often, so that a wall clock that keeps drifting does not wear the disk. */
const STORE_CORRECTIONS_EVERY_MS = 60_000;
/** The kind, and two times. */
const HEAD_BYTES = 17;

export interface CalendarParts {
  readonly log: Pick<ReplicatedLog, 'status' | 'mayAnswer' | 'send' | 'onMessage'>;
  readonly clock: ClusterClock;
  /** The data folder. */
  readonly folder: string;
  readonly logger: Logger;
  readonly onChange: (calendar: Calendar) => void;
}

/**
 * Keeps the calendar: the master writes it, the slaves ask for it, and every instance stores it by its own wall clock. It is not in the log, because
 * only the API needs it, and no decision depends on a wall clock.
 *
 * A question is its kind and the slave's Unix time (float64). The answer is its kind, that time, the master's Unix time, and JSON.
 */
export class CalendarKeeper {
  readonly #parts: CalendarParts;
  readonly #path: string;
  #calendar: Calendar;
  #stored: Calendar;
  #correctionStoredAt = Number.NEGATIVE_INFINITY;
  #askedAt = Number.NEGATIVE_INFINITY;
  /** Unix time minus monotonic time when the master last answered. It changes when the wall clock is set. */
  #wallOffsetMs: number | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(parts: CalendarParts) {
    this.#parts = parts;
    this.#path = join(parts.folder, CALENDAR_FILE);
    this.#calendar = readCalendar(this.#path);
    this.#stored = this.#calendar;
    parts.onChange(this.#calendar);
    parts.log.onMessage((from, message) => this.#receive(from, message));
  }

  /** Call this regularly, and before a new master answers the requests that it has held. */
  turn(): void {
    const { log } = this.#parts;
    const { term, master, self, clusterId } = log.status;
    const starts = this.#calendar.clusterId === clusterId ? this.#calendar.starts : [];
    const latest = starts.at(-1);
    const current = latest?.term === Number(term) ? latest : undefined;
    if (log.mayAnswer() && clusterId !== undefined) {
      const start = current ? this.#corrected(current) : this.#begin(Number(term));
      if (start !== current) this.#take({ clusterId, starts: withStart(starts, start) });
    } else if (master !== undefined && master !== self && (!current || this.#wasClockSet)) this.#ask(master);
    this.#store();
  }

  /** Skips to the next whole second. The tables store whole seconds, and each must belong to one term. */
  #begin(term: number): TermStart {
    const { clock } = this.#parts;
    const seconds = Math.floor(clock.now() / 1000) + 1;
    clock.advanceTo(seconds * 1000);
    return { term, seconds, unixMs: Date.now() };
  }

  /** Follows a wall clock that was set during the term, as on a machine that starts without the time. */
  #corrected(start: TermStart): TermStart {
    const stepMs = Date.now() - this.#parts.clock.now() - offsetOf(start);
    return Math.abs(stepMs) > TOLERANCE_MS ? { ...start, unixMs: start.unixMs + stepMs } : start;
  }

  get #wasClockSet(): boolean {
    return this.#wallOffsetMs === undefined || Math.abs(wallOffsetMs() - this.#wallOffsetMs) > TOLERANCE_MS;
  }

  #ask(master: MemberId): void {
    if (performance.now() - this.#askedAt < ASK_EVERY_MS) return;
    this.#askedAt = performance.now();
    const question = Buffer.alloc(9, KIND_CALENDAR_QUESTION);
    question.writeDoubleLE(Date.now(), 1);
    this.#parts.log.send(master, question);
  }

  #receive(from: MemberId, message: Uint8Array): void {
    if (message[0] === KIND_CALENDAR_QUESTION) this.#answer(from, Buffer.from(message));
    else if (message[0] === KIND_CALENDAR && from === this.#parts.log.status.master) this.#learn(Buffer.from(message));
  }

  #answer(to: MemberId, question: Buffer): void {
    const { log } = this.#parts;
    if (!log.mayAnswer()) return;
    this.turn();
    const head = Buffer.alloc(HEAD_BYTES, KIND_CALENDAR);
    question.copy(head, 1, 1, 9);
    head.writeDoubleLE(Date.now(), 9);
    log.send(to, Buffer.concat([head, Buffer.from(JSON.stringify(this.#calendar))]));
  }

  #learn(answer: Buffer): void {
    if (answer.length < HEAD_BYTES) return;
    // A late answer would look like a difference between the clocks.
    const isPrompt = Math.abs(Date.now() - answer.readDoubleLE(1)) <= TOLERANCE_MS;
    if (!isPrompt) return;
    const aheadMs = Math.round(Date.now() - answer.readDoubleLE(9));
    const shiftMs = Math.abs(aheadMs) > TOLERANCE_MS ? aheadMs : 0;
    try {
      const { clusterId, starts } = parseCalendar(answer.toString('utf8', HEAD_BYTES));
      this.#take({ clusterId, starts: starts.map((start) => ({ ...start, unixMs: start.unixMs + shiftMs })) });
      this.#wallOffsetMs = wallOffsetMs();
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
    }
  }

  #take(calendar: Calendar): void {
    this.#calendar = calendar;
    this.#parts.onChange(calendar);
  }

  #store(): void {
    const calendar = this.#calendar;
    if (calendar === this.#stored) return;
    if (isSameTerm(calendar, this.#stored)) {
      if (performance.now() - this.#correctionStoredAt < STORE_CORRECTIONS_EVERY_MS) return;
      this.#correctionStoredAt = performance.now();
    }
    this.#stored = calendar;
    // This thread never waits for the disk.
    this.#writing = this.#writing.then(() => this.#write(calendar));
  }

  async #write(calendar: Calendar): Promise<void> {
    if (calendar !== this.#stored) return;
    try {
      await replaceFile(this.#path, JSON.stringify(calendar));
    } catch (error) {
      this.#parts.logger.info(`cannot store the dates of the terms in ${this.#path}: ${fileProblem(error as Error)}`);
    }
  }
}

function isSameTerm(a: Calendar, b: Calendar): boolean {
  return a.clusterId === b.clusterId && a.starts.at(-1)?.term === b.starts.at(-1)?.term;
}

function wallOffsetMs(): number {
  return Date.now() - performance.now();
}

/** A missing or damaged file counts as empty, because the master has the calendar too. */
function readCalendar(path: string): Calendar {
  try {
    return parseCalendar(readFileSync(path, 'utf8'));
  } catch {
    return { clusterId: '', starts: [] };
  }
}
