/** Causes one fault and reports what the clients saw. */
import { setTimeout as delay } from 'node:timers/promises';
import { untilAcknowledgedAgain, untilSteady } from './client.ts';
import type { Fault } from './faults.ts';
import type { Steps } from './steps.ts';
import type { RunningSystem } from './system.ts';

/** Keep watching this long after the new master's first acknowledgement, in case there is a second gap. */
const WATCH_MS = 200;

export interface Trial {
  fault: string;
  gaps: Gap[];
  /** The longest delay of the clients' own timers during the trial. */
  clientLateMs: number;
  /** From the start of the repair until all members agreed again. */
  repairMs: number;
  /** How the new master was elected, if the system can tell. */
  steps?: Steps;
}

/** The gap that one client saw. */
export interface Gap {
  view: string;
  gapMs: number;
  /** Requests that were answered more than once, and replies that contain an error. */
  repeated: number;
  refused: number;
}

/** @throws NoAnswerError, NotSettledError if the system does not recover in time */
export async function strike(system: RunningSystem, fault: Fault): Promise<Trial> {
  await system.prepare?.();
  const master = await system.settled();
  const slaves = system.members.filter((member) => member !== master);
  const survivor = slaves[Math.floor(Math.random() * slaves.length)]!;
  const clients = await system.clients(survivor);
  try {
    await Promise.all(clients.map(untilSteady));
    for (const { pace } of clients) pace.worstDelayMs = 0;
    const faultMs = performance.now();
    await fault.strike(system, master);
    const completeMs = performance.now();
    await Promise.all(clients.map((client) => untilAcknowledgedAgain(client, completeMs)));
    await delay(WATCH_MS);
    const gapsMs = clients.map(({ acknowledgements }) => acknowledgements.longestGapMs(faultMs));
    const clientLateMs = Math.max(...clients.map(({ pace }) => pace.worstDelayMs));
    const repairedFromMs = performance.now();
    await fault.repair(master);
    const successor = await system.settled();
    const repairMs = performance.now() - repairedFromMs;
    // Count after the repair, since a returning master must not answer requests that its successor has answered.
    const gaps = clients.map(({ view, acknowledgements: { repeated, refused } }, i) => {
      return { view, gapMs: gapsMs[i]!, repeated, refused };
    });
    const steps = await system.steps?.(successor);
    return { fault: fault.name, gaps, clientLateMs, repairMs, ...(steps && { steps }) };
  } finally {
    for (const client of clients) client.close();
  }
}
