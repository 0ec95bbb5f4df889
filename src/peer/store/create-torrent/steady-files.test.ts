import assert from 'node:assert/strict';
import { appendFileSync, chmodSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { pathsOfFiles } from '../../disk/tree/found-files.ts';
import { makeEntries } from '../../disk/tree/testing/disk-tree.ts';
import { MAX_TRIES, SteadyFiles } from './steady-files.ts';

async function begin(...names: string[]) {
  const top = makeEntries(join(temporaryFolder(), 'trip'), './', ...names);
  const steady = new SteadyFiles();
  /** Returns the files of the next try, and those that it leaves out. */
  const next = async (options = {}) => {
    const { files, leftOut } = await steady.find(top, options);
    return [[...pathsOfFiles(files)].join(' '), leftOut.map(({ path }) => path).join(' ')];
  };
  await next();
  return { steady, next, at: (name: string) => join(top, name) };
}

describe('A further try of a delivery', () => {
  it('takes a file that was saved once before the first offer, and names one that has vanished', async () => {
    const { next, at } = await begin('lock', 'photo', 'saved', 'shop.db', 'shop.db-wal');
    for (const name of ['lock', 'shop.db-wal']) rmSync(at(name));
    for (const name of ['saved', 'shop.db', 'new']) appendFileSync(at(name), 'more');
    assert.deepEqual(await next(), ['new photo saved shop.db', 'lock']);
  });

  it('leaves out a file that keeps changing', async () => {
    const { next, at } = await begin('log', 'photo');
    assert.deepEqual(await next({ onScan: () => appendFileSync(at('log'), 'more') }), ['photo', 'log']);
  });

  it('takes no new bytes after the first offer, and no file that it has left out before', async () => {
    const { steady, next, at } = await begin('a', 'b', 'backed-up', 'photo');
    steady.noteOffered();
    appendFileSync(at('a'), 'private');
    writeFileSync(at('new'), 'private');
    chmodSync(at('backed-up'), 0o600);
    assert.deepEqual(await next(), ['b backed-up photo', 'a']);
    rmSync(at('b'));
    assert.deepEqual(await next(), ['backed-up photo', 'a b']);
  });

  it('leaves out a database together with its log', async () => {
    for (const changed of ['shop.db', 'shop.db-wal']) {
      const { steady, next, at } = await begin('photo', 'shop.db', 'shop.db-wal');
      steady.noteOffered();
      appendFileSync(at(changed), 'more');
      assert.deepEqual(await next(), ['photo', 'shop.db shop.db-wal']);
    }
  });

  it('is refused if no file is left, or after too many', async () => {
    const { steady, next, at } = await begin('log');
    steady.noteOffered();
    for (let tries = 1; tries < MAX_TRIES; tries++) {
      assert.ok(steady.mayRetry);
      await next();
    }
    assert.equal(steady.mayRetry, false);
    appendFileSync(at('log'), 'more');
    await assert.rejects(next(), { code: 'CHANGED' });
  });
});
