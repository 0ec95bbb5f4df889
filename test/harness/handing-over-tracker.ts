import { randomUUID } from 'node:crypto';
import { MEMBER_ID, MemoryTracker } from './memory-tracker.ts';

/** Reports another master after each step-down. With a plain `MemoryTracker`, the API waits five seconds for one. */
export class HandingOverTracker extends MemoryTracker {
  #master = MEMBER_ID;

  override async stepDown(): Promise<void> {
    await super.stepDown();
    this.#master = randomUUID();
  }

  override status(): ReturnType<MemoryTracker['status']> {
    return { ...super.status(), master: this.#master };
  }
}
