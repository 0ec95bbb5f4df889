import { SpeedMeter } from '../../peer/swarm/exchange/speed-meter.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { FetchStatus } from './fetch-status.ts';

const MAX_NOTES = 10;

/** `waiting` is for another machine, `fetching` from the server, and `copying` from neighbours. */
export type UrlStep = 'asking' | 'checking' | 'waiting' | 'fetching' | 'copying';

/** Why it makes no progress. The library declares this type too. */
export interface UrlStall {
  readonly code: 'FINISHING' | 'NEIGHBOURS' | 'FETCHER' | 'SERVER';
  readonly message: string;
  /** The last progress, Unix time in milliseconds. */
  readonly since: number;
}

/** What a download from a URL shows. Its steps write to it, and nothing is decided by it. */
export class UrlProgress {
  step: UrlStep = 'asking';
  size: number | undefined;
  sha256: string | undefined;
  bytesDone = 0;
  /** Connected while it copies. */
  peers = 0;
  /** The machine that it waits for. */
  fetcher: Pick<FetchStatus, 'name' | 'bytes'> | undefined;
  /** What the user should know. The list only grows. */
  readonly notes: string[] = [];
  /** From the server and from neighbours. */
  readonly received: SpeedMeter;
  fromServer = 0;
  readonly #clock: Clock;
  /** Why the server is not asked now. */
  #problem: string | undefined;
  #advanced: { readonly atMs: number; readonly unixMs: number };

  constructor(clock: Clock) {
    this.#clock = clock;
    this.received = new SpeedMeter(clock.now());
    this.#advanced = { atMs: clock.now(), unixMs: clock.unixMs() };
  }

  get speed(): number {
    return this.received.bytesPerSecond(this.#clock.now());
  }

  show(step: UrlStep, bytesDone: number): void {
    if (step === 'asking' || (step === this.step && bytesDone > this.bytesDone)) this.advance();
    if (step !== 'waiting') this.fetcher = undefined;
    if (step !== 'copying') this.peers = 0;
    this.step = step;
    this.bytesDone = bytesDone;
  }

  waitFor(leader: FetchStatus | undefined): void {
    const fetcher = leader?.phase === 'fetching' ? leader : undefined;
    // Without a leader, it only listens for a moment.
    if (!leader || (fetcher && fetcher.bytes > (this.fetcher?.bytes ?? 0))) this.advance();
    this.fetcher = fetcher && { name: fetcher.name, bytes: fetcher.bytes };
  }

  receive(bytes: number): void {
    if (bytes === 0) return;
    this.received.add(this.#clock.now(), bytes);
    this.advance();
  }

  readonly note = (message: string): void => {
    if (this.notes.length < MAX_NOTES && !this.notes.includes(message)) this.notes.push(message);
  };

  readonly retry = (message: string): void => {
    this.#problem = message;
  };

  /** Returns the reason if there was no progress for this long. */
  stallAfter(ms: number): UrlStall | undefined {
    const { atMs, unixMs: since } = this.#advanced;
    if (this.#clock.now() - atMs < ms) return undefined;
    if (this.step === 'checking') return { code: 'FINISHING', message: 'the disk is busy', since };
    if (this.step === 'copying') return { code: 'NEIGHBOURS', message: 'the neighbours send nothing', since };
    if (this.step === 'waiting') return { code: 'FETCHER', message: 'the machine that fetches it stands still', since };
    return {
      code: 'SERVER',
      message: this.#problem ? `the server fails: ${this.#problem}` : 'the server is silent',
      since,
    };
  }

  /** For progress that no counter shows. */
  advance(): void {
    this.#problem = undefined;
    this.#advanced = { atMs: this.#clock.now(), unixMs: this.#clock.unixMs() };
  }
}
