import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { hiddenName } from '../../../peer/disk/place.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { WorkDisks } from './work-disks.ts';

it('removes a temporary file from the live folder even if a power cut has destroyed the note about it', () => {
  const place = { folder: temporaryFolder(), savedAs: 'lesson' };
  const inner = join(place.folder, 'lesson', 'inner');
  mkdirSync(inner, { recursive: true });
  for (const name of ['task', hiddenName(place, 'new')]) writeFileSync(join(inner, name), '');
  const disks = new WorkDisks(place);
  writeFileSync(join(disks.main, 'creating'), Buffer.alloc(16));
  disks.tidy();
  assert.deepEqual(readdirSync(inner), ['task']);
});
