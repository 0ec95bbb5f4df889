import assert from 'node:assert/strict';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../cluster/transport/member-key.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { savedKeyFile, saveKey } from '../../sharing/base/data-folder/saved-settings.ts';
import { sendingKey } from './sending-key.ts';

test('an option comes before the variable, and that before the saved key, which only its user can read', async (t) => {
  const data = join(temporaryFolder(), 'data');
  const [saved, inVariable, inFile] = Array.from({ length: 3 }, generateMemberKey);
  assert.equal(await sendingKey({ data }), null);
  saveKey(data, saved);
  assert.deepEqual([statSync(data).mode & 0o77, statSync(savedKeyFile(data)).mode & 0o77], [0, 0]);
  assert.ok((await sendingKey({ data }))?.equals(saved));

  process.env.SWARMKEEPER_KEY = formatMemberKey(inVariable);
  t.after(() => delete process.env.SWARMKEEPER_KEY);
  assert.ok((await sendingKey({ data }))?.equals(inVariable));
  const keyFile = join(data, 'other.key');
  writeFileSync(keyFile, formatMemberKey(inFile));
  assert.ok((await sendingKey({ data, keyFile }))?.equals(inFile));
  assert.equal(await sendingKey({ data, withoutKey: true }), null);
});

test('a file of the user in the data folder is neither used as the key, nor replaced, nor deleted', async () => {
  const data = temporaryFolder();
  const [file, text] = [join(data, basename(savedKeyFile(data))), formatMemberKey(generateMemberKey())];
  writeFileSync(file, text);
  assert.equal(await sendingKey({ data }), null);
  saveKey(data, generateMemberKey());
  saveKey(data, null);
  assert.equal(readFileSync(file, 'utf8'), text);
});

test('a damaged key stops a command, and can be forgotten', async () => {
  const data = temporaryFolder();
  saveKey(data, generateMemberKey());
  writeFileSync(savedKeyFile(data), '');
  await assert.rejects(sendingKey({ data }), { code: 'BAD_KEY', message: /key --forget/ });
  saveKey(data, null);
  assert.equal(await sendingKey({ data }), null);
});
