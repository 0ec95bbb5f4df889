import { untilAborted } from './until-aborted.ts';

/**
 * Passes events to listeners, in the order in which they were added. It takes no memory for them while there are none.
 */
export class Emitter<Event = void> {
  #listeners: Set<(event: Event) => void> | undefined;

  get hasListeners(): boolean {
    return this.#listeners !== undefined;
  }

  /** @returns a function that removes the listener */
  on(listener: (event: Event) => void): () => void {
    this.#listeners ??= new Set();
    this.#listeners.add(listener);
    return () => {
      this.#listeners?.delete(listener);
      if (this.#listeners?.size === 0) this.#listeners = undefined;
    };
  }

  emit(event: Event): void {
    if (!this.#listeners) return;
    for (const listener of this.#listeners) listener(event);
  }

  /** Waits until the condition holds: now, or at an event. @throws the reason of the signal */
  async until(condition: () => boolean, signal?: AbortSignal): Promise<void> {
    if (condition()) return;
    const met = Promise.withResolvers<void>();
    const remove = this.on(() => condition() && met.resolve());
    await untilAborted(met.promise, signal).finally(remove);
  }
}
