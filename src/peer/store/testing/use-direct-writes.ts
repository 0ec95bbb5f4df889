import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DiskFiles } from '../../disk/disk-files.ts';
import { DirectWrites } from '../../disk/linux-direct-write.ts';
import { alignedBuffers } from '../../disk/linux-huge-pages.ts';

/** Writes a piece as a large download does, and checks the result. */
export function useDirectWrites(folder: string): void {
  const direct = new DirectWrites();
  const files = new DiskFiles({ folder, calls: { writeDirectly: (...values) => direct.write(...values) } });
  const bytes = alignedBuffers(256 * 1024)[0].fill(7);
  files.create(['piece'], bytes.length);
  files.write(['piece'], 0, [bytes]);
  files.close();
  assert.ok(readFileSync(join(folder, 'piece')).equals(bytes));
}
