// Each refused command runs with its own peer and with --background. Both must fail alike, and change no file.

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connectPeer } from '../../src/index.ts';
import { TestSite } from '../../src/sharing/urls/testing/test-site.ts';
import { PeerDaemon } from '../browser/peer-daemon.ts';
import { Stage } from './stage.ts';

interface Refusal {
  readonly why: string;
  readonly args: readonly string[];
  readonly code: string;
  readonly message: RegExp;
  /** The name that joins the list of the background peer. Scripts rely on `resume` for a stopped download. */
  readonly adds?: string;
  /** The cause is something that only the background peer has. */
  readonly isOnlyInBackground?: true;
}

test('a refused command changes nothing, and fails in the background as in the foreground', async (t) => {
  const stage = await Stage.open(t);
  const theirs = ['film', 'album/a', 'set/a.csv', 'trip/a', 'trip/b'];
  for (const name of theirs) await stage.write(`theirs/${name}`, 40_000);
  for (const name of ['film', 'album/a', 'model.bin', 'notes']) await stage.write(`home/${name}`, 10);
  const [daemon, site] = await Promise.all([
    PeerDaemon.start(stage, 'peer'),
    TestSite.start(t),
    stage.share(...['film', 'album', 'set', 'trip'].map((name) => stage.path('theirs', name))),
  ]);
  await using peer = await connectPeer({ data: stage.path('peer') });
  const home = stage.path('home');
  const notes = join(home, 'notes');
  const missing = join(home, 'missing');
  const trip = await peer.get('trip', { folder: home, files: ['a'] });
  await trip.completed();
  const get = (...args: string[]) => ['get', '-o', home, ...args];

  const refusals: Refusal[] = [
    { why: 'a file in the way', args: get('film'), code: 'PAUSED', message: /film.*--overwrite/, adds: 'film' },
    { why: 'a folder in the way', args: get('album', '--follow'), code: 'PAUSED', message: /album/, adds: 'album' },
    {
      why: 'a file in the way of a URL',
      args: get(site.url('model.bin')),
      code: 'PAUSED',
      message: /--overwrite/,
      adds: 'model.bin',
    },
    {
      why: 'no match',
      args: get('set', '--files', '*.cvs'),
      code: 'NO_SUCH_FILE',
      message: /check --files/,
      adds: 'set',
    },
    {
      why: 'no match in a known download',
      args: get('trip', '--files', 'c'),
      code: 'NO_SUCH_FILE',
      message: /check --files/,
      isOnlyInBackground: true,
    },
    {
      why: 'another publisher of a known download',
      args: get('trip', '--publisher', 'a'.repeat(64)),
      code: 'OTHER_PUBLISHER',
      message: /check the key/,
      isOnlyInBackground: true,
    },
    {
      why: 'the same bytes in another folder',
      args: ['get', 'trip', '-o', missing, '--files', 'b'],
      code: 'ELSEWHERE',
      message: /already has trip/,
      isOnlyInBackground: true,
    },
    {
      why: 'a part of the same bytes in another folder',
      args: ['share', stage.path('theirs/trip')],
      code: 'CANNOT_SHARE',
      message: /incomplete download/,
      isOnlyInBackground: true,
    },
    { why: 'no folder to download to', args: ['get', 'film', '-o', notes], code: 'NOT_A_FOLDER', message: /give -o/ },
    {
      why: 'no folder for torrents',
      args: ['share', notes, '--torrents', notes],
      code: 'UNWRITABLE',
      message: /--torrents/,
    },
    {
      why: 'a taken port',
      args: ['share', notes, '--link-port', `${daemon.apiPort}`],
      code: 'CANNOT_LISTEN',
      message: /port/,
    },
    {
      why: 'missing paths',
      args: ['share', missing, `${missing}2`, '--to', 'pc'],
      code: 'SOME_FAILED',
      message: /no such file/,
    },
  ];

  const listed = async () => (await peer.list()).map(({ name }) => name).sort();
  const state = async () => ({ disk: filesIn(home), chosen: await peer.files(trip.sha1) });
  for (const { why, args, code, message, adds, isOnlyInBackground } of refusals) {
    await t.test(why, async () => {
      const before = await state();
      const names = await listed();
      const background = ['--background', '--data', stage.path('peer')];
      for (const more of isOnlyInBackground ? [background] : [[], background]) {
        const command = stage.run(args[0], ...args.slice(1), ...more);
        const ended = await command.ended();
        assert.deepEqual([ended.code, command.jsonLines.at(-1)?.code], [1, code], ended.stdout + ended.stderr);
        assert.match(ended.stderr, message);
        assert.deepEqual(await state(), before);
      }
      assert.deepEqual(await listed(), [...names, ...(adds ? [adds] : [])].sort());
    });
  }
});

/** Returns the hash of everything below a folder, by path; null for a folder. */
function filesIn(folder: string): Map<string, string | null> {
  const found = readdirSync(folder, { recursive: true, withFileTypes: true });
  return new Map(
    found.map((each) => {
      const path = join(each.parentPath, each.name);
      return [path, each.isFile() ? hash('sha1', readFileSync(path)) : null];
    }),
  );
}
