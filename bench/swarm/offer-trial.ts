import { Crowd, type Verb } from '../../test/network/crowd/crowd.ts';
import { Room, verifyCopies } from '../../test/network/crowd/room.ts';
import { programsRest } from '../cpu-use.ts';
import { LAUNCHER } from '../runner/install.ts';
import { trace } from './trace.ts';
import { MOST_TIMES_THE_BOUND, type Outcome } from './trial.ts';

/** The time limit allows this much more for the start of the command. */
const START_S = 10;

export interface OfferTrial {
  readonly verb: Verb;
  readonly bytes: number;
  readonly mbits: number;
  /** Receivers with the full bandwidth. */
  readonly fast: number;
  /** Further receivers, for which the trial does not wait. */
  readonly slow: number;
  readonly slowMbits: number;
  readonly boundS: number;
  readonly trace: boolean;
}

/**
 * Runs `share --to` or `send` towards running peers. The time starts when the file is hashed, as in the other trials.
 * @throws Error if a machine does not finish in time, or its copy differs
 */
export async function runOfferTrial(directory: string, trial: OfferTrial): Promise<Outcome> {
  const { verb, bytes, mbits, fast, slow, boundS } = trial;
  await using room = new Room({ receivers: fast + slow, mbits, parent: directory });
  const { lan, sender, receivers } = room;
  for (const machine of receivers.slice(fast)) lan.limit(machine, trial.slowMbits);
  const crowd = new Crowd(room, {
    program: LAUNCHER,
    deadlineMs: Math.ceil(MOST_TIMES_THE_BOUND * boundS + START_S) * 1000,
  });
  await crowd.start();
  const file = room.newFile(bytes);
  await programsRest();
  const tracing = new AbortController();
  try {
    const command = crowd.offer(verb, file, { to: 'all' });
    await command.printed('the file is hashed', ({ event }) => event === 'seeding' || event === 'sending');
    const hashedAtMs = performance.now();
    if (trial.trace) void trace(lan, { machines: [sender, ...receivers], bytes, boundS }, tracing.signal);
    const arrivals = await crowd.arrivals(file, receivers.slice(0, fast));
    const seederCopies = lan.sentBytes().get(sender)! / bytes;
    verifyCopies(file, arrivals);
    crowd.assertHealthy();
    return { seconds: arrivals.map(({ atMs }) => (atMs - hashedAtMs) / 1000), seederCopies };
  } finally {
    tracing.abort();
  }
}
