import { setTimeout as pause } from 'node:timers/promises';
import type { TrackerState } from '../../state/tracker-state.ts';
import type { ClientMessage, Id } from './client-messages.ts';
import type { Browser, Switchboard } from './switchboard.ts';

/** Which of some contents the tracker serves to browsers. */
export interface Verdict {
  /** Why it serves none at all. */
  readonly refusal?: string;
  readonly denied: readonly Id[];
}

/** The serve thread, which has the admission lists. */
export interface Judge {
  /** Resolves once this instance has applied all acknowledged changes. Rejects if there is no master. */
  readBarrier(): Promise<void>;
  judge(infoHashes: readonly Id[]): Promise<Verdict>;
}

/** Runs on the serve thread. */
export function verdictOf(state: TrackerState, infoHashes: readonly Id[]): Verdict {
  if (state.users.isPrivate) return { refusal: 'this tracker is private and does not serve browsers', denied: [] };
  if (state.awaitsAllowList) return { refusal: 'the tracker is starting; try again', denied: [] };
  const words = new Int32Array(5);
  const bytes = Buffer.from(words.buffer);
  const isDenied = (infoHash: Id) => {
    bytes.write(infoHash, 'latin1');
    return !state.admission.admits(words, 0);
  };
  return { denied: infoHashes.filter(isDenied) };
}

/** Messages that arrive while this much waits for a verdict are refused. */
export const MAX_WAITING_BYTES = 16 << 20;
/** The memory of a waiting message, apart from its text. */
const OVERHEAD_BYTES = 256;
/** A starting instance waits about five seconds for a master. */
const CATCH_UP = { attempts: 25, pauseMs: 200 };

/** Holds the messages of browsers, in order, until the serve thread has judged their contents. One question covers all that wait. */
export class AdmissionQueue {
  readonly #judge: Judge;
  readonly #switchboard: Switchboard;
  #waiting: { readonly browser: Browser & { readonly isOpen: boolean }; readonly message: ClientMessage }[] = [];
  #bytes = 0;
  #isBusy = false;
  #hasCaughtUp = false;

  constructor(judge: Judge, switchboard: Switchboard) {
    this.#judge = judge;
    this.#switchboard = switchboard;
  }

  add(browser: Browser & { readonly isOpen: boolean }, message: ClientMessage, bytes: number): void {
    if (this.#bytes > MAX_WAITING_BYTES) {
      this.#switchboard.refuse(browser, message, 'the tracker is overloaded; try again');
      return;
    }
    this.#bytes += bytes + OVERHEAD_BYTES;
    this.#waiting.push({ browser, message });
    if (this.#isBusy) return;
    this.#isBusy = true;
    setImmediate(() => void this.#work());
  }

  async #work(): Promise<void> {
    while (this.#waiting.length > 0) {
      const waiting = this.#waiting;
      this.#waiting = [];
      this.#bytes = 0;
      const infoHashes = waiting.flatMap(({ message }) =>
        message.type === 'scrape' ? message.infoHashes : message.infoHash,
      );
      const verdict = await this.#ask(infoHashes);
      const denied = new Set(verdict.denied);
      const isServed = (infoHash: Id) => !denied.has(infoHash);
      for (const { browser, message } of waiting) {
        if (!browser.isOpen) continue;
        if (verdict.refusal === undefined) this.#switchboard.receive(browser, message, isServed);
        else this.#switchboard.refuse(browser, message, verdict.refusal);
      }
    }
    this.#isBusy = false;
  }

  async #ask(infoHashes: readonly Id[]): Promise<Verdict> {
    // An instance with empty or old tables would admit too much.
    for (let attempt = 1; ; attempt++) {
      try {
        if (!this.#hasCaughtUp) await this.#judge.readBarrier();
        this.#hasCaughtUp = true;
        return await this.#judge.judge(infoHashes);
      } catch {
        if (this.#hasCaughtUp || attempt === CATCH_UP.attempts) {
          return { refusal: 'the tracker has no master now; try again', denied: [] };
        }
        await pause(CATCH_UP.pauseMs, undefined, { ref: false });
      }
    }
  }
}
