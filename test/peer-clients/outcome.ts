import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { slowly } from '../clients/slowly.ts';
import { digest } from './contents.ts';
import type { OtherClient, OtherProgram } from './other-client.ts';
import type { Counts, Place } from './place.ts';
import { PATIENCE_MS } from './swarmkeeper.ts';

type Named = readonly { readonly sha1: string }[];

/** Waits until the client reports that all of these torrents are complete. */
export async function completes(client: OtherClient, torrents: Named): Promise<void> {
  const missing = new Set(torrents.map(({ sha1 }) => sha1));
  const areComplete = async () => {
    for (const sha1 of missing) {
      if (!(await client.isComplete(sha1))) throw new Error(`not yet complete: ${[...missing].join(', ')}`);
      missing.delete(sha1);
    }
    return true;
  };
  await client.process.until('the client completes all torrents', slowly(areComplete), PATIENCE_MS);
}

/** How another client differs: files of its own that it adds, and empty files that it does not create. */
type Habits = Partial<Pick<OtherProgram, 'ownFiles' | 'makesEmptyFiles'>>;

/** Checks that both folders contain the same files with the same bytes, and no others. */
export async function assertSame(had: string, fetched: string, habits: Habits = {}): Promise<void> {
  assert.deepEqual(await filesOf(fetched, habits), await filesOf(had, habits));
}

/** Waits until another client has written the same files. It keeps the last pieces in memory for a moment after it is complete. */
export async function writes(had: string, fetched: string, habits: Habits = {}): Promise<void> {
  await becomes('the client to write the right files', () => filesOf(fetched, habits), await filesOf(had, habits));
}

async function filesOf(path: string, { ownFiles, makesEmptyFiles = true }: Habits): Promise<Record<string, string>> {
  const files = Object.entries(await digest(path)).filter(([name]) => !ownFiles?.test(name));
  return Object.fromEntries(files.filter(([, hash]) => makesEmptyFiles || hash !== EMPTY));
}

/** Waits until `read` returns the expected value. */
async function becomes<T>(what: string, read: () => Promise<T>, expected: T): Promise<void> {
  await waitFor(
    what,
    slowly(async () => {
      const found = await read();
      if (isDeepStrictEqual(found, expected)) return true;
      throw new Error(`${JSON.stringify(found)} instead of ${JSON.stringify(expected)}`);
    }),
  );
}

/** The SHA-256 of an empty file. */
const EMPTY = createHash('sha256').digest('hex');

/** Waits until the tracker shows these counts for each of the torrents. */
export async function told(place: Place, torrents: Named, counts: Counts) {
  for (const { sha1 } of torrents) {
    await becomes(`the tracker to show the expected counts for ${sha1}`, () => place.counts(sha1), counts);
  }
}
