// A local folder of torrent files. It is polled, because network disks send no events.

import { createHash } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { FOLDER_PAUSE_FACTOR, FOLDER_POLL_MS } from '../limits.ts';
import type { FolderPosition, Listed, Reading, SourceAccess } from './reading.ts';

/** @throws the system's error */
export async function readFolder({ source, scope }: SourceAccess, last: FolderPosition | undefined): Promise<Reading> {
  const startedMs = scope.clock.now();
  const names = (await readdir(source)).filter((name) => /^[^.].*\.torrent$/is.test(name)).sort();
  const items: Listed[] = [];
  const hash = createHash('sha1');
  for (const name of names) {
    scope.signal.throwIfAborted();
    const link = join(source, name);
    // Reading such a file fails too, and that failure is reported.
    const stats = await stat(link).catch(() => undefined);
    if (stats && !stats.isFile()) continue;
    // A half-written file gets another key when it grows.
    const key = `${name}/${stats?.size}/${stats?.mtimeMs}`;
    items.push({ key, name, link, sha1: null, isRetired: false });
    hash.update(`${key}/`);
  }
  const position = { kind: 'folder', digest: hash.digest('hex') } as const;
  const nextMs = Math.max(FOLDER_POLL_MS, (scope.clock.now() - startedMs) * FOLDER_PAUSE_FACTOR);
  const isChanged = position.digest !== last?.digest;
  return { items: isChanged ? items : [], isWhole: isChanged, position, nextMs };
}
