import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { type Hash, Shares } from './shares.ts';
import type { UploadFolder } from './upload-folder.ts';

test('a share shows the files that its scan has found, and no size yet', async (t) => {
  const hash: Hash = (_, { onFound, signal }) => {
    onFound!(1_234);
    return untilAborted(new Promise<never>(() => {}), signal!);
  };
  const shares = new Shares(hash, {} as UploadFolder, testScope(t).scope);
  const { id } = shares.begin(temporaryFolder());
  await waitFor('the scan', () => shares.find(id).filesFound !== undefined);
  const { state, filesFound, size } = shares.find(id);
  assert.deepEqual([state, filesFound, size], ['hashing', 1_234, null]);
  await shares.cancel(id);
});
