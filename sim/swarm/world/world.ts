import { createHash } from 'node:crypto';
import { Random } from '../../../src/runtime/testing/random.ts';
import { Timeline } from '../../timeline.ts';

/** The Unix time at which every run begins. */
export const EPOCH_MS = Date.UTC(2026, 0, 1);

/** Whether an immediate counts while it runs is up to Node. */
const OWN_IMMEDIATES = await new Promise<number>((resolve) => setImmediate(() => resolve(countImmediates())));

function countImmediates(): number {
  return process.getActiveResourcesInfo().filter((kind) => kind === 'Immediate').length;
}

/** A check has failed. */
export class Violation extends Error {
  readonly check: string;

  constructor(check: string, message: string) {
    super(message);
    this.check = check;
  }
}

/** The time, the chance and the trace of one run. Only one world runs at a time in a thread. */
export class World {
  readonly timeline = new Timeline();
  readonly random: Random;
  /** Released when the run is over. */
  readonly resources = new DisposableStack();
  /** The events that ran code of a peer or of the scenario. */
  events = 0;
  readonly #print: ((line: string) => void) | undefined;
  readonly #trace = createHash('sha1');
  readonly #ended = Promise.withResolvers<never>();
  #isOver = false;
  #afterEvent: (() => void) | undefined;

  constructor(seed: number, print?: (line: string) => void) {
    this.random = new Random(seed);
    this.#print = print;
  }

  get now(): number {
    return this.timeline.now;
  }

  /** A hash of all lines of the trace so far, with their exact times. */
  get fingerprint(): string {
    return this.#trace.copy().update(String(this.events)).digest('hex');
  }

  log(who: string, text: string): void {
    this.#trace.update(`${this.now} ${who} ${text}\n`);
    this.#print?.(`${(this.now / 1000).toFixed(4).padStart(9)} ${who.padEnd(5)} ${text}`);
  }

  /** Returns a time between the two. Each order of magnitude is equally likely. */
  anyMs(leastMs: number, mostMs: number): number {
    return leastMs * (mostMs / leastMs) ** this.random.next();
  }

  /** Holds the next event back until all promises that the present one resolves have settled, and then calls back. */
  settle(callback = () => {}): void {
    this.events++;
    this.#afterEvent = callback;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.timeline.after(ms, () => {
        this.settle();
        resolve();
      });
    });
  }

  /** @returns whether the condition came true in time */
  async until(condition: () => boolean, limitMs: number): Promise<boolean> {
    const startMs = this.now;
    while (!condition()) {
      const waitedMs = this.now - startMs;
      if (waitedMs >= limitMs) return false;
      await this.sleep(10 + waitedMs / 8);
    }
    return true;
  }

  /** Ends the run with this error. */
  fail(error: unknown): void {
    this.#isOver = true;
    this.#ended.reject(error);
  }

  /** Runs events until the scenario ends. @throws what it throws, or what `fail` was given */
  async run<Result>(scenario: () => Promise<Result>): Promise<Result> {
    setImmediate(this.#step);
    try {
      return await Promise.race([scenario(), this.#ended.promise]);
    } finally {
      this.#isOver = true;
      await new Promise(setImmediate);
      this.resources.dispose();
    }
  }

  readonly #step = (): void => {
    if (this.#isOver) return;
    // Node's TLS uses the real `setImmediate`. That work belongs to the present event.
    const isBusy = countImmediates() > OWN_IMMEDIATES;
    try {
      if (!isBusy) this.#nextEvent();
      setImmediate(this.#step);
    } catch (error) {
      this.fail(error);
    }
  };

  #nextEvent(): void {
    this.#afterEvent?.();
    this.#afterEvent = undefined;
    this.timeline.runUntil(Number.POSITIVE_INFINITY, () => this.#afterEvent !== undefined);
    if (!this.#afterEvent) throw new Violation('hang', 'the scenario waits, but nothing is left to happen');
  }
}
