import { announcesPerPass, type Pace, type Population } from '../clients/clients.ts';

const TICK_SECONDS = 0.001;
/** Leaves a small tracker time for the checkpoint between its phases. */
const SHORTEST_INTERVAL_SECONDS = 20;

export interface PacedLoad {
  readonly population: Population;
  /** Requests per second. Half of them are connects. */
  readonly rate: number;
}

export function paceOf(rate: number): Required<Pick<Pace, 'perSecond' | 'tickSeconds'>> {
  return { perSecond: rate / 2, tickSeconds: TICK_SECONDS };
}

/**
 * Returns an interval at which the load resembles that of a real tracker, where a pass takes one interval. The margin keeps the
 * peers young enough for a renewal while the tables are written.
 */
export function intervalFor({ population, rate }: PacedLoad): number {
  const passSeconds = announcesPerPass(population) / paceOf(rate).perSecond;
  return Math.max(SHORTEST_INTERVAL_SECONDS, Math.ceil(1.5 * passSeconds));
}
