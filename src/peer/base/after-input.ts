import type { Clock } from '../../runtime/clock.ts';

/** Resolves after the event loop has handled pending input. */
export function afterInput(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.soon(resolve));
}
