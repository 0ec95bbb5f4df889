import type { TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { chores } from '../../chores.ts';
import type { MemberTransport, TransportListener } from '../member-transport.ts';

/** Short enough that no transport takes a step for a stall. */
const STEP_MS = 50;

/** Lets a test move the clock of transports ahead, and stall single ones, so that it need not wait for their time limits. */
export class TestClock {
  readonly #t: TestContext;
  readonly #ticks = new Map<MemberTransport, () => void>();
  readonly #stalled = new Set<MemberTransport>();
  #aheadMs = 0;

  constructor(t: TestContext) {
    this.#t = t;
    const now = performance.now.bind(performance);
    // A mock would record every call with its stack, which is slow.
    performance.now = () => now() + this.#aheadMs;
    t.after(() => Reflect.deleteProperty(performance, 'now'));
  }

  /** Starts a transport, and takes control of its timer. */
  start(transport: MemberTransport, listener: TransportListener): void {
    const add = chores.add.bind(chores);
    const { mock } = this.#t.mock.method(chores, 'add', (tick: () => void) => {
      const unlessStalled = () => {
        if (!this.#stalled.has(transport)) tick();
      };
      this.#ticks.set(transport, unlessStalled);
      return add(unlessStalled);
    });
    transport.start(listener);
    mock.restore();
  }

  /** Stops the timer of a transport, so that it sends nothing by itself. */
  stall(transport: MemberTransport): void {
    this.#stalled.add(transport);
  }

  resume(transport: MemberTransport): void {
    this.#stalled.delete(transport);
  }

  /** Lets this time pass in small steps. Sockets are read between the steps. */
  async pass(ms: number): Promise<void> {
    for (const end = performance.now() + ms; performance.now() + STEP_MS <= end;) {
      this.jump(STEP_MS);
      for (const tick of this.#ticks.values()) tick();
      await nextTurn();
    }
  }

  /** Lets this time pass in one step, as if the whole thread stood still. */
  jump(ms: number): void {
    this.#aheadMs += ms;
  }
}
