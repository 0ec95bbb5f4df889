import assert from 'node:assert/strict';
import { setImmediate as settle, setTimeout as sleep } from 'node:timers/promises';
import { InProcessMachine } from '../../../peer/store/testing/in-process-machine.ts';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';

/** The system stamps files with its own clock. They count as settled when that has moved this far. */
const FILE_TIME_MS = 25;
const STEP_MS = 100;
const DEADLINE_MS = 300_000;

/** The clock of one watcher. It moves only while the watcher sleeps, so the speed of the machine changes nothing. */
export class WatcherTime {
  readonly clock = new TestClock();
  /** The Unix time that scans compare the times of files with; undefined for the real one. */
  scansAtMs: number | undefined;
  readonly machine = new InProcessMachine({ clock: { ...SYSTEM_CLOCK, unixMs: () => this.scansAtMs ?? Date.now() } });

  async pass(ms: number): Promise<void> {
    const endMs = this.clock.now() + ms;
    await this.passUntil(`the end of ${ms} ms`, () => this.clock.now() >= endMs && this.#isAsleep);
  }

  async passWhile<Result>(work: Promise<Result>): Promise<Result> {
    let hasEnded = false;
    void Promise.allSettled([work]).then(() => (hasEnded = true));
    await this.passUntil('the end of the work', () => hasEnded);
    return await work;
  }

  /** Returns the first truthy value of the condition. */
  async passUntil<Value>(what: string, condition: () => Value): Promise<NonNullable<Value>> {
    await sleep(FILE_TIME_MS);
    for (let passedMs = 0; passedMs < DEADLINE_MS; passedMs += STEP_MS) {
      await settle();
      await waitFor('the watcher to sleep', () => this.#isAsleep || condition());
      const value = condition();
      if (value) return value;
      this.clock.tick(STEP_MS);
    }
    assert.fail(`gave up waiting for ${what}`);
  }

  get #isAsleep(): boolean {
    return this.clock.pendingTimers > 0;
  }
}
