import { inspect } from 'node:util';
import type { Clock, Timer } from '../../../src/runtime/clock.ts';
import { Emitter } from '../../../src/runtime/emitter.ts';
import { Random } from '../../../src/runtime/testing/random.ts';
import type { Machine } from './machine.ts';
import { systemError } from './system-error.ts';
import { EPOCH_MS, Violation, type World } from './world.ts';

/** One turn of an event loop. */
const TURN_MS = 0.05;

/** Something that the system takes back when a process ends: a timer, a socket, a file. */
export interface Handle {
  /** Describes it if it is left behind. */
  readonly what: string;
  /** True if it may outlive a peer, as an idle thread of the machine's pool does. */
  readonly isIdle?: boolean;
  release(): void;
}

let running: Process | undefined;

/** Returns the process whose event is running. Its promises settle before the next event, so they count too. */
export function currentProcess(): Process {
  if (!running) throw new Error('the simulated system was called outside of a simulated process');
  return running;
}

export function isInProcess(): boolean {
  return running !== undefined;
}

/** One run of a program on a machine. A process that has ended gets no more events, and its system calls fail. */
export class Process {
  readonly machine: Machine;
  readonly world: World;
  readonly random: Random;
  readonly clock: Clock;
  /** The same time, for the pool of threads. Its timers count as idle unless they keep the process alive. */
  readonly poolClock: Clock;
  readonly handles = new Set<Handle>();
  readonly ended = new Emitter();
  /** Emits after each of its events. */
  readonly settled = new Emitter();
  /** Emits each line of its log. */
  readonly logged = new Emitter<string>();
  isAlive = true;

  constructor(machine: Machine) {
    const { world } = machine;
    const startMs = world.now;
    this.machine = machine;
    this.world = world;
    this.random = new Random(world.random.integer(0, 2 ** 32));
    this.clock = {
      now: () => world.now - startMs,
      unixMs: () => Math.floor(EPOCH_MS + world.now),
      after: (ms, callback) => this.#timer(Math.max(1, ms), callback),
      soon: (callback) => this.#timer(TURN_MS, callback),
    };
    this.poolClock = { ...this.clock, after: (ms, callback) => this.#timer(Math.max(1, ms), callback, true) };
    world.resources.defer(() => this.#release());
  }

  /** Plans an event. */
  after(ms: number, callback: () => void): void {
    this.world.timeline.after(ms, () => this.#enter(callback));
  }

  /** Returns a function that plans events in the order of its calls, each after a time of the seed's choice. */
  channel(): (callback: () => void) => void {
    const waiting: (() => void)[] = [];
    return (callback) => {
      waiting.push(callback);
      this.after(this.machine.workMs(), () => waiting.shift()!());
    };
  }

  /** Runs a task in this process. @throws what the task throws; ESRCH if the process ends first */
  async call<Result>(task: () => Result | Promise<Result>): Promise<Result> {
    this.requireAlive();
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const remove = this.ended.on(() => reject(systemError('ESRCH', 'call')));
    this.after(0, () => Promise.try(task).then(resolve, reject));
    return await promise.finally(remove);
  }

  /** Resolves after the first of its events that makes the condition true. */
  until(condition: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const remove = this.settled.on(() => {
        if (!condition()) return;
        remove();
        this.after(0, resolve);
      });
    });
  }

  /** Reads the state of the program between two events. */
  peek<Result>(read: () => Result): Result {
    const before = running;
    running = this;
    try {
      return read();
    } finally {
      running = before;
    }
  }

  requireAlive(): void {
    if (!this.isAlive) throw systemError('ESRCH', 'call');
  }

  kill(): void {
    if (!this.isAlive) return;
    this.isAlive = false;
    this.#release();
    this.ended.emit();
  }

  /** Reports an error that nothing caught. After a kill, the rest of the present event may fail as it likes. */
  crashed(error: unknown): void {
    if (this.isAlive) this.world.fail(new Violation('crash', `${this.machine.name}: ${inspect(error)}`));
  }

  #release(): void {
    for (const handle of this.handles) handle.release();
    this.handles.clear();
  }

  #enter(callback: () => void): void {
    if (!this.isAlive) return;
    running = this;
    this.world.settle(this.#leave);
    try {
      callback();
    } catch (error) {
      this.crashed(error);
    }
  }

  readonly #leave = (): void => {
    running = undefined;
    this.settled.emit();
  };

  #timer(ms: number, callback: () => void, mayIdle = false): Timer {
    const timer = new ProcessTimer(this.handles, ms, mayIdle);
    this.handles.add(timer);
    if (Number.isFinite(ms)) this.world.timeline.after(ms, () => this.handles.delete(timer) && this.#enter(callback));
    return timer;
  }
}

class ProcessTimer implements Timer, Handle {
  isIdle = false;
  readonly #mayIdle: boolean;
  readonly #handles: Set<Handle>;
  readonly #ms: number;

  constructor(handles: Set<Handle>, ms: number, mayIdle: boolean) {
    this.#mayIdle = mayIdle;
    this.#handles = handles;
    this.#ms = ms;
  }

  get what(): string {
    return `a timer of ${Math.round(this.#ms)} ms`;
  }

  cancel(): void {
    this.#handles.delete(this);
  }

  release(): void {}

  unref(): this {
    this.isIdle = this.#mayIdle;
    return this;
  }
}
