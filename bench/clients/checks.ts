/** Checks that a load was the one that it claims to be. */
import type { Metrics } from '../metrics.ts';
import type { Tally } from './clients.ts';

const LEAST_RENEWED_SHARE = 0.99;
const LEAST_RATE_SHARE = 0.97;

/** A re-announce renews a peer that has been silent for a quarter of the interval. The tracker counts whole seconds. */
export function renewalAgeSeconds(intervalSeconds: number): number {
  return intervalSeconds / 4 + 1.1;
}

export function renewalsOf(metrics: Metrics): number {
  return metrics('renewals_total');
}

/** Returns what the clients found wrong, at any tracker. @param perSecond the announces that a paced phase had to reach */
export function replyProblems(tally: Tally, perSecond = 0): string[] {
  const problems: string[] = [];
  if (tally.unanswered > 0) problems.push(`${tally.unanswered} requests went unanswered`);
  if (tally.malformed > 0) problems.push(`${tally.malformed} replies were malformed`);
  if (tally.miscounted > 0) problems.push(`${tally.miscounted} contents have the wrong number of peers`);
  const reached = tally.announces / tally.seconds;
  if (reached < perSecond * LEAST_RATE_SHARE) {
    problems.push(`only ${Math.round(reached)} of ${Math.round(perSecond)} announces per second were answered`);
  }
  return problems;
}

/** Returns what the metrics of Swarmkeeper, from before and after a phase, show to be wrong. */
export function renewalProblems(tally: Tally, before: Metrics, after: Metrics): string[] {
  const problems: string[] = [];
  const renewals = renewalsOf(after) - renewalsOf(before);
  if (!(renewals >= tally.reannounces * LEAST_RENEWED_SHARE)) {
    problems.push(`only ${renewals} of ${tally.reannounces} re-announces renewed their peer`);
  }
  const expired = after('peers_expired_total') - before('peers_expired_total');
  if (expired !== 0) problems.push(`${expired} peers expired`);
  return problems;
}
