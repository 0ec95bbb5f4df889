import { createHash } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Source } from '../../../disk/tree/source.ts';

/**
 * Returns a short text that differs if two scans found anything different. The times of folders do not count, because excluded files
 * change them too. A file that is not settled differs from itself later, so it is looked at again.
 */
export async function fingerprint({ files, folders, links }: Source): Promise<string> {
  const hash = createHash('sha256');
  hash.update(JSON.stringify([folders.map(({ path, mode }) => [path, mode]), links]));
  for (const batch of files.batches) {
    hash.update(batch);
    await nextTurn();
  }
  return hash.digest('hex');
}
