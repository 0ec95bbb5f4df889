import { workerData } from 'node:worker_threads';
import { closeQuietly, storageError } from '../../../runtime/files/sqlite-file.ts';
import { Logger } from '../../../runtime/logger.ts';
import { answerCalls } from '../../../runtime/threads/answer-calls.ts';
import { moving } from '../../../runtime/threads/thread-messages.ts';
import { lowerThreadPriority } from '../../../runtime/threads/thread-priority.ts';
import { CatalogueReader } from '../catalogue/catalogue-reader.ts';
import { ContentsReader } from '../tables/contents-reader.ts';
import { TABLES_FORMAT } from '../tables/schema.ts';
import { openForContents } from '../tables/select-contents.ts';
import { readMeta } from '../tables/table-loader.ts';
import { IndexKeeper } from './index-keeper.ts';
import type { ListingCalls, ListingThreadOptions, Reading } from './listing-messages.ts';
import { readContents } from './read-contents.ts';

// The thread that searches and sorts contents, and reads the catalogue. It only reads the tables, and has a low priority.

const { path, logging } = workerData as ListingThreadOptions;

// With the lowest priority, a search would get a hundredth of a core that another program keeps busy, and take minutes.
lowerThreadPriority();

const logger = new Logger(logging, 'listing');
const db = openForContents(path);
const readerDb = openForContents(path);
const reader = new ContentsReader(path, readerDb, Number);
const catalogue = new CatalogueReader(readerDb);
const keeper = new IndexKeeper({
  appliedIndex: () => readMeta(db).appliedIndex,
  read: async (index) => {
    const beganAt = performance.now();
    await readContents(db, index);
    const ms = Math.round(performance.now() - beganAt);
    logger.debug({ ms }, `read all contents in ${ms} ms to search and sort them`);
  },
  now: () => performance.now(),
  cpuMs: () => {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1_000;
  },
});

answerCalls<ListingCalls>(
  {
    async query(query, timing) {
      try {
        return await keeper.query(query, timing);
      } catch (error) {
        throw error instanceof Error && 'errcode' in error ? storageError(path, TABLES_FORMAT.what, error) : error;
      }
    },
    read: (question, parameters) => reading(Reflect.apply(reader[question], reader, parameters)),
    readCatalogue(question, parameters) {
      const answer = reader.atOneMoment(() => Reflect.apply(catalogue[question], catalogue, parameters));
      return moving(reading(answer), question === 'part' ? answer?.bytes : undefined);
    },
  },
  () => {
    reader.close();
    closeQuietly(db);
  },
);

function reading(answer: unknown): Reading {
  return { answer, privateIndex: reader.isPrivate() ? readMeta(readerDb).appliedIndex : 0n };
}
