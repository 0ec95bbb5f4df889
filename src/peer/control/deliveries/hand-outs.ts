// When an item was handed out, which decides whether a received file can be an answer to it.
//
// A correction and tomorrow's exam are the same command with the same path. Only the time between two commands tells them
// apart, unless the user ends the delivery. Each machine has its own time, so that serving a latecomer
// changes nothing for the others.

import type { HandOut } from '../../paths/entry-record.ts';
import { answersTo, type Named, sentAs } from '../../sending/targets.ts';

/** Longer than any exam, and shorter than a night. */
const NEW_TASK_MS = 8 * 3_600_000;
const MAX_HAND_OUTS = 64;

/** Adds a command. Corrections for the same targets share one element, so they never displace the first command. */
export function withHandOut(handOuts: readonly HandOut[], to: readonly string[], now: number): HandOut[] {
  const earlier = handOuts.filter(({ isEnded }) => !isEnded);
  const same = earlier.find((each) => each.to.join() === to.join());
  const first = same && now - same.last < NEW_TASK_MS ? same.first : now;
  return [...earlier.filter((each) => each !== same), { to, first, last: now }].slice(-MAX_HAND_OUTS);
}

/** Returns when the present task began for a machine, as a Unix time in milliseconds. */
export function handedOutAt(handOuts: readonly HandOut[], machine: Named): number | undefined {
  const own = handOuts.filter(({ to }) => to.some((target) => answersTo(machine, sentAs(target))));
  let since: number | undefined;
  for (const { first, last } of own.reverse()) {
    if (since !== undefined && since - last >= NEW_TASK_MS) break;
    since = Math.min(first, since ?? first);
  }
  return since;
}
