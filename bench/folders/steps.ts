import { median } from '../median.ts';
import { KIB, MIB, smallFiles, write } from './changes.ts';
import type { Stage } from './stage.ts';

/** Runs `use` with a new publisher and this many followers. */
export type OnStage = <Result>(followers: number, use: (stage: Stage) => Promise<Result>) => Promise<Result>;

interface Step {
  /** The name of its figure. Less is better. */
  readonly title: string;
  measure(onStage: OnStage, sizes: { readonly followers: number; readonly crowd: number }): Promise<number>;
}

const WATCHED_FILES = 10_000;
const SAVES = 5;

export const STEPS = {
  saving: {
    title: 'from saving until the followers have it, seconds',
    measure: (onStage, { followers }) => onStage(followers, secondsPerSave),
  },
  crowd: {
    title: 'bytes that leave the publisher, a crowd / one follower',
    measure: async (onStage, { crowd }) => (await onStage(crowd, sentBytes)) / (await onStage(1, sentBytes)),
  },
} satisfies Record<string, Step>;

async function secondsPerSave(stage: Stage): Promise<number> {
  await stage.measure(smallFiles(WATCHED_FILES, WATCHED_FILES));
  const seconds: number[] = [];
  for (let save = 1; save <= SAVES; save++) {
    seconds.push((await stage.measure(smallFiles(1, WATCHED_FILES, 4 * KIB + save))).seconds);
  }
  return median(seconds);
}

async function sentBytes(stage: Stage): Promise<number> {
  await stage.measure(write(['task.txt'], KIB));
  return (await stage.measure(write(['data.bin'], 16 * MIB))).sent;
}
