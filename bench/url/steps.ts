/** Each trial has a new room and a new file, so no machine remembers anything. */
import { setTimeout as delay } from 'node:timers/promises';
import { Room } from '../../test/network/crowd/room.ts';
import type { Fetched, Fetcher, Task } from './fetchers.ts';
import { openSite } from './site.ts';

export const LAN_MBITS = 1_000;
export const UPLINK_MBITS = 100;
/** The second file of the step `memory` is this many times as large. */
export const LARGER = 10;
/** A command may take twice as long as the uplink needs for a copy to each machine, and this much more. */
const SPARE_MS = 60_000;

/** The names of the figures, in the order of the table. */
export const FIGURES = {
  togetherCopies: 'all together: copies that cross the uplink',
  togetherFile: 'all together: the last has the file, s',
  togetherEnded: 'all together: the last command has ended, s',
  apartCopies: 'one earlier: copies that cross the uplink',
  apartEnded: 'one earlier: the last of the others has ended, s',
  aloneCopies: 'alone: copies that cross the uplink',
  aloneEnded: 'alone: fetched and checked, s',
  peak: 'peak memory, MiB',
  largerPeak: `peak memory for a file ${LARGER} times as large, MiB`,
} as const;
export type Figure = keyof typeof FIGURES;
export type Figures = Partial<Record<Figure, number>>;

export interface Setting {
  readonly machines: number;
  readonly bytes: number;
  readonly gapSeconds: number;
  /** Where the rooms keep their files. */
  readonly folder: string;
}

export const STEPS = {
  async together(fetch, setting) {
    const { copies, fetched } = await runTrial(setting, (tasks) => Promise.all(tasks.map(fetch)));
    return {
      togetherCopies: copies,
      togetherFile: Math.max(...fetched.map(({ fileSeconds }) => fileSeconds)),
      togetherEnded: lastEnd(fetched),
    };
  },

  async apart(fetch, setting) {
    const { copies, fetched } = await runTrial(setting, async ([first, ...others]) => {
      const early = fetch({ ...first, stays: true });
      const gap = delay(setting.gapSeconds * 1000, undefined, { ref: false });
      // If the first machine fails, the others do not start.
      await Promise.race([gap, early.then(() => gap)]);
      const [, ...late] = await Promise.all([early, ...others.map(fetch)]);
      return late;
    });
    return { apartCopies: copies, apartEnded: lastEnd(fetched) };
  },

  async alone(fetch, setting) {
    const checked = async ([task]: Task[]) => [await fetch({ ...task, checksDigest: true })];
    const { copies, fetched } = await runTrial({ ...setting, machines: 1 }, checked);
    return { aloneCopies: copies, aloneEnded: lastEnd(fetched) };
  },

  async memory(fetch, setting) {
    const watched = async ([task]: Task[]) => [await fetch({ ...task, watchesMemory: true })];
    const peakFor = async (bytes: number) => {
      const { fetched } = await runTrial({ ...setting, machines: 1, bytes }, watched, 'unlimited');
      return fetched[0].peakMib;
    };
    return { peak: await peakFor(setting.bytes), largerPeak: await peakFor(LARGER * setting.bytes) };
  },
} satisfies Record<string, (fetch: Fetcher, setting: Setting) => Promise<Figures>>;

/** @param work gets a task for each machine @throws Error if a machine ends up without the right file */
async function runTrial(
  { machines, bytes, folder }: Setting,
  work: (tasks: Task[]) => Promise<Fetched[]>,
  links: 'limited' | 'unlimited' = 'limited',
): Promise<{ copies: number; fetched: Fetched[] }> {
  const speed = (mbits: number) => (links === 'limited' ? mbits : Number.POSITIVE_INFINITY);
  await using room = new Room({ receivers: machines, mbits: speed(LAN_MBITS), parent: folder });
  const site = await openSite(room, bytes, speed(UPLINK_MBITS));
  const copyMs = (bytes * 8) / (UPLINK_MBITS * 1_000);
  const deadlineMs = Math.ceil(2 * machines * copyMs + SPARE_MS);
  const fetched = await work(room.receivers.map((machine) => ({ site, machine, deadlineMs })));
  const copies = site.copies();
  for (const machine of room.receivers) await site.verify(machine);
  return { copies, fetched };
}

function lastEnd(fetched: readonly Fetched[]): number {
  return Math.max(...fetched.map(({ endedSeconds }) => endedSeconds));
}
