import { Emitter } from '../../runtime/emitter.ts';
import type { Scope } from '../../runtime/scope.ts';

/** Lets a loop sleep until something has happened. A notification while nobody waits ends the next wait immediately. */
export class Notifier {
  readonly #notified = new Emitter();
  #isPending = false;

  readonly notify = (): void => {
    this.#isPending = true;
    this.#notified.emit();
  };

  /** Forgets the notifications so far. */
  clear(): void {
    this.#isPending = false;
  }

  /**
   * Resolves after a notification or after the time.
   * @returns whether there was a notification
   * @throws the reason of the scope's signal
   */
  async wait(scope: Scope, atMostMs: number): Promise<boolean> {
    const { signal } = scope;
    let isOver = false;
    const timer = scope.after(atMostMs, () => {
      isOver = true;
      this.#notified.emit();
    });
    await this.#notified.until(() => this.#isPending || isOver, signal).finally(() => timer.cancel());
    const wasNotified = this.#isPending;
    this.clear();
    signal.throwIfAborted();
    return wasNotified;
  }
}
