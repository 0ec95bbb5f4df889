/** Lets a loop sleep until something has happened. A ring while nobody waits ends the next wait immediately. */
export class Doorbell {
  #hasRung = false;
  #wake: (() => void) | undefined;

  readonly ring = (): void => {
    this.#hasRung = true;
    this.#wake?.();
  };

  /** Resolves after a ring or after the time. @throws the reason of the signal */
  async wait(signal: AbortSignal, atMostMs?: number): Promise<void> {
    signal.throwIfAborted();
    if (!this.#hasRung) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const wake = () => resolve();
      const timer = atMostMs === undefined ? undefined : setTimeout(wake, Math.max(0, atMostMs));
      this.#wake = wake;
      signal.addEventListener('abort', wake);
      await promise;
      signal.removeEventListener('abort', wake);
      clearTimeout(timer);
      this.#wake = undefined;
    }
    this.#hasRung = false;
    signal.throwIfAborted();
  }
}
