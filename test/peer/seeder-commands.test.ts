// A seeder's totals, limits and disks, through the commands.

import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { assertFiles } from '../../src/peer/content/testing/test-managers.ts';
import { readOtherDatabase } from '../../src/peer/store/database/stored-downloads.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { lastingFolder } from '../../src/sharing/base/data-folder/peer-folder.ts';
import { TorrentSite } from '../../src/sharing/items/testing/torrent-site.ts';
import { printed, run, UserStage, userStageMissing } from './own-work/user-stage.ts';

async function open(t) {
  const stage = await UserStage.open(t);
  const site = await TorrentSite.start(t);
  const command = async (...args) => {
    const process = stage.command(args);
    return { ...(await process.ended()), lines: process.jsonLines };
  };
  const saved = (name, options) => {
    writeFileSync(stage.path(name), site.torrent(options).bytes);
    return stage.path(name);
  };
  const get = (torrent, ...args) => stage.command(['get', torrent, ...stage.args, '-o', stage.path('out'), ...args]);
  const add = async (torrent, ...args) => {
    const { code, stderr } = await get(torrent, '--background', ...args).ended();
    assert.equal(code, 0, stderr);
  };
  const listed = async () => (await command('list', '--json')).lines;
  return { stage, site, command, saved, get, add, listed };
}

describe('a seeder', { skip: userStageMissing, concurrency: 2 }, () => {
  test('in a terminal ends at its ratio, after the leecher has all bytes', async (t) => {
    const { stage, site, saved, get } = await open(t);
    const torrent = saved('a.torrent', { passkeys: ['key'] });
    const seeder = get(torrent, '--seed-ratio', '1', '--no-local-discovery');
    const peer = `127.0.0.1:${(await site.hears('key', 'completed')).get('port')}`;
    const bare = saved('b.torrent', { hasWebSeed: false });
    const copy = stage.ownFolder('copy');
    const leecher = stage.command(['get', bare, ...stage.args, '-o', copy, '--no-seed', '--peer', peer]);
    assert.deepEqual([(await leecher.ended()).code, (await seeder.ended()).code], [0, 0]);
    assertFiles(copy, site.content);
    const again = get(torrent);
    assert.equal((await again.ended()).code, 0);
    assert.equal(again.jsonLines.find(({ event }) => event === 'seeded').uploaded, site.content.info.size);
  });

  test('in the background keeps its totals through a kill, and only a named resume lifts its limit', async (t) => {
    const { stage, site, command, saved, add, listed } = await open(t);
    const peer = await stage.peer();
    const torrent = saved('a.torrent');
    await add(torrent, '--seed-time', '1s');
    const sql = 'SELECT downloaded FROM CONTENT WHERE seeding_ms >= 1000';
    const data = lastingFolder(stage.path('home/data'));
    await waitFor('the totals', () => readOtherDatabase(data, (db) => db.prepare(sql).all())[0]);
    peer.kill('SIGKILL');
    await peer.ended();
    await stage.peer();
    await add(torrent);
    await command('resume', '--all');
    const [{ totals, hasFinishedSeeding }] = await listed();
    assert.deepEqual([totals.downloaded, hasFinishedSeeding], [site.content.info.size, true]);
    assert.match((await command('list')).stdout, /content +finished +100 %/);
    assert.match((await command('resume', 'content', '--seed-time', '1s')).stderr, /has reached its seeding limits/);
    assert.equal((await command('resume', 'content')).code, 0);
    await command('resume', 'content', '--seed-ratio', '2');
    await add(saved('b.torrent', { isPrivate: true }));
    assert.equal((await command('list')).stdout.match(/^content .* [0-9a-f]{10} /gm).length, 2);
    await command('remove', '--finished');
    assert.deepEqual(
      (await listed()).map(({ state, isPrivate }) => [state, isPrivate]),
      [['seeding', false]],
    );
  });

  test('deletes no files while a command seeds them for another torrent', async (t) => {
    const { stage, site, command, saved, get, add } = await open(t);
    await stage.peer();
    await add(saved('a.torrent', { passkeys: ['first'] }));
    await site.hears('first', 'completed');
    await printed(get(saved('b.torrent', { isPrivate: true })), 'done');
    const { code, stderr } = await command('remove', 'content', '--delete-files');
    assert.deepEqual([code, /seeds files of/.test(stderr)], [1, true]);
    assertFiles(stage.path('out'), site.content);
  });

  test('resumes its downloads and shares when their disk is mounted, except the paused ones', async (t) => {
    const { stage, site, command, saved, get, add, listed } = await open(t);
    stage.mountDisk('disk');
    stage.bind('disk', 'out');
    const first = await stage.peer();
    await add(saved('a.torrent', { passkeys: ['key'] }));
    await site.hears('key', 'completed');
    stage.ownFolder('out/deep');
    for (const name of ['file', 'deep/file', 'paused']) {
      writeFileSync(stage.path(`out/${name}`), `${site.url}${name}`);
      const { code, stderr } = await command('share', stage.path(`out/${name}`), ...stage.args, '--background');
      assert.equal(code, 0, stderr);
    }
    await command('pause', 'paused');
    await first[Symbol.asyncDispose]();
    run('umount', stage.path('out'));
    await stage.peer();
    for (const { reason } of await listed()) assert.match(reason, /is not mounted/);
    assert.match((await command('list')).stdout, /mount the disk again, and it resumes by itself/);
    const refused = await get(saved('new.torrent', { isPrivate: true }), '--background').ended();
    assert.deepEqual([refused.code, /is not mounted/.test(refused.stderr)], [1, true]);
    assert.deepEqual(readdirSync(stage.path('out')), []);
    run('mount', '--bind', stage.path('disk'), stage.path('out'));
    await waitFor('the disk', async () =>
      (await listed()).every(({ reason, state }) => !reason && state !== 'checking'),
    );
    const states = (await listed()).map(({ name, state }) => `${name} ${state}`).sort();
    assert.deepEqual(states, ['content seeding', 'file seeding', 'file seeding', 'paused paused']);
  });
});
