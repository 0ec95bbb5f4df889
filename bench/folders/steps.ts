import { join } from 'node:path';
import { makeRandomFile } from '../../test/harness/random-file.ts';
import { median } from '../median.ts';
import { startProgram } from '../program.ts';
import { announced } from '../transfer/events.ts';
import {
  addImage,
  copyVideo,
  IMAGE,
  insertByte,
  KIB,
  longerNote,
  MIB,
  renamePhotos,
  smallFiles,
  trip,
  write,
} from './changes.ts';
import type { Change, Stage } from './stage.ts';

/** The names of the figures, in the order of the table. Less is always better. */
export const FIGURES = {
  renamed: '8 MiB of photos renamed, KiB',
  copied: 'a video of 8 MiB copied, KiB',
  inserted: 'one byte inserted at its front, KiB',
  imageSent: 'image of 128 MiB with 2 MiB of data, MiB',
  imageStored: 'the same on the disk, MiB',
  firstSeconds: 'many files: first copy, CPU seconds',
  firstMemory: 'many files: memory of the publisher, MiB',
  oneChanged: 'many files: one changed, KiB',
  oneLonger: 'many files: one made longer, KiB',
  percentChanged: 'many files: 1 % changed, MiB',
  noteAlone: 'a longer note, CPU ms of both sides',
  besideVideo: 'the same beside a video of 1 GiB, relative to the note alone',
  amongFiles: 'the same among other files, relative to the note alone',
  publisherWritten: 'that note: written by the publisher, MiB',
  followerWritten: 'that note: written by the follower, MiB',
  statCalls: 'that note: stat calls of the follower',
  followerMemory: 'peak memory of that follower, MiB',
  idle: 'an idle follower of those files, % of a core',
  moreMemory: 'memory in use by the publisher after many versions, MB more',
  moreResident: 'its resident memory in the second half of them, MB more',
  saved: 'from saving until the followers have it, seconds',
  crowd: 'bytes that leave the publisher, a crowd / one follower',
} as const;

export type Figures = Partial<Record<keyof typeof FIGURES, number>>;

export interface Sizes {
  readonly files: number;
  /** Files beside the note. */
  readonly beside: number;
  /** Seconds; undefined leaves the choice to each system. */
  readonly idle: number | undefined;
  readonly followers: number;
  readonly crowd: number;
  readonly versions: number;
}

/** Runs `use` with a new publisher and this many followers. */
export type OnStage = <Result>(followers: number, use: (stage: Stage) => Promise<Result>) => Promise<Result>;

const WATCHED_FILES = 10_000;
const SAVES = 5;
const TIMED_NOTES = 10;
const TRACED_NOTES = 3;
/** The first versions compile code and start threads, so they do not count. */
const WARMING_NOTES = 2;
const WARMING_VERSIONS = 25;
/** Resident memory rises and falls with each garbage collection. Its level is the median of this share of `versions`. */
const LEVEL_SHARE = 0.2;

export const STEPS = {
  changes: (onStage) =>
    onStage(1, async (stage) => {
      await stage.measure(trip);
      return {
        renamed: (await stage.measure(renamePhotos)).received / KIB,
        copied: (await stage.measure(copyVideo)).received / KIB,
        inserted: (await stage.measure(insertByte)).received / KIB,
        imageSent: (await stage.measure(addImage)).received / MIB,
        imageStored: stage.diskBytes(IMAGE) / MIB,
      };
    }),

  many: (onStage, { files }) =>
    onStage(1, async (stage) => ({
      firstSeconds: (await stage.measure(smallFiles(files, files))).processorSeconds,
      firstMemory: stage.memoryBytes('publisher', 'peak') / MIB,
      oneChanged: (await stage.measure(smallFiles(1, files))).received / KIB,
      percentChanged: (await stage.measure(smallFiles(files / 100, files))).received / MIB,
      oneLonger: (await stage.measure(smallFiles(1, files, 4 * KIB + 100))).received / KIB,
    })),

  async note(onStage, { beside }) {
    const secondsBeside = (videoBytes: number) =>
      onStage(1, async (stage) => {
        await startWithNote(stage, write(['video.mp4'], videoBytes));
        return (await stage.measureMean(longerNote, TIMED_NOTES)).processorSeconds;
      });
    const alone = await secondsBeside(KIB);
    const besideVideo = await secondsBeside(1024 * MIB);
    return onStage(1, async (stage) => {
      await startWithNote(stage, smallFiles(beside, beside));
      const cost = await stage.measureMean(longerNote, TIMED_NOTES);
      return {
        noteAlone: alone * 1000,
        besideVideo: besideVideo / alone,
        amongFiles: cost.processorSeconds / alone,
        publisherWritten: cost.publisherWritten / MIB,
        followerWritten: cost.followerWritten / MIB,
        followerMemory: stage.memoryBytes('follower', 'peak') / MIB,
        statCalls: await stage.meanStatCalls(longerNote, TRACED_NOTES),
      };
    });
  },

  idle: (onStage, { beside, idle }) =>
    onStage(1, async (stage) => {
      const { idleSeconds } = stage.system;
      if (idleSeconds === undefined) return {};
      await startWithNote(stage, smallFiles(beside, beside));
      return { idle: 100 * (await stage.idleShare(idle ?? idleSeconds(beside))) };
    }),

  memory: (onStage, { versions }) =>
    onStage(1, async (stage) => {
      if (!stage.system.hasProbe) return {};
      stage.isProbed = true;
      await stage.measure(longerNote);
      const warming = Math.min(WARMING_VERSIONS, versions - 1);
      await stage.repeat(longerNote, warming);
      const used = await stage.usedBytes();
      const resident: number[] = [];
      await stage.repeat(longerNote, 2 * versions - warming, () => {
        resident.push(stage.memoryBytes('publisher', 'resident'));
      });
      const levelAtEnd = (samples: number[]) => median(samples.slice(-Math.ceil(LEVEL_SHARE * versions)));
      return {
        moreResident: (levelAtEnd(resident) - levelAtEnd(resident.slice(0, -versions))) / 1e6,
        moreMemory: ((await stage.usedBytes()) - used) / 1e6,
      };
    }),

  saving: (onStage, { followers }) =>
    onStage(followers, async (stage) => {
      await stage.measure(smallFiles(WATCHED_FILES, WATCHED_FILES));
      const seconds: number[] = [];
      for (let save = 1; save <= SAVES; save++) {
        seconds.push((await stage.measure(smallFiles(1, WATCHED_FILES, 4 * KIB + save))).seconds);
      }
      return { saved: median(seconds) };
    }),

  async crowd(onStage, { crowd }) {
    const sent = async (stage: Stage) => {
      await stage.measure(write(['task.txt'], KIB));
      return (await stage.measure(write(['data.bin'], 16 * MIB))).sent;
    };
    return { crowd: (await onStage(crowd, sent)) / (await onStage(1, sent)) };
  },
} satisfies Record<string, (onStage: OnStage, sizes: Sizes) => Promise<Figures>>;

/** Publishes the note and other files, and makes the versions that do not count. */
async function startWithNote(stage: Stage, others: Change): Promise<void> {
  await stage.measure((folder) => [...longerNote(folder), ...others(folder)]);
  await stage.repeat(longerNote, WARMING_NOTES);
}

const SHARES = 3;

/** Returns for each launcher the seconds from `share` of 1 GiB until it seeds. They take turns, always with a new data folder. */
export async function firstShare(launchers: readonly string[], directory: string): Promise<number[]> {
  const file = join(directory, 'large');
  makeRandomFile(file, 1024 * MIB);
  const seconds = launchers.map((): number[] => []);
  for (let round = 0; round < SHARES; round++) {
    for (const [i, launcher] of launchers.entries()) {
      const command = [
        'env',
        `XDG_DATA_HOME=${join(directory, `data-${round}-${i}`)}`,
        launcher,
        'share',
        file,
        '--json',
      ] as const;
      const beganMs = performance.now();
      const share = await startProgram(command, (child) => announced(child, 'seeding'));
      seconds[i].push((performance.now() - beganMs) / 1000);
      await share.stop('SIGKILL');
    }
  }
  return seconds.map(median);
}
