import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { mixedPeers } from './mixed-peers.ts';
import { releaseOf } from './releases.ts';

/** With these paths, the files make a torrent of more than 16 MiB. */
const DEEP = Array.from({ length: 7 }, () => 'd'.repeat(250));
const FILES = 8_500;
const REASON = /its release 0\.6\.0 cannot receive such a long list of files; update Swarmkeeper there/;

const COMMANDS = [['send'], ['share', '--wait'], ['send', '--background']];

for (const [command, ...options] of COMMANDS) {
  test(`${[command, ...options].join(' ')} names a machine of 0.6.0 that cannot take the list, and serves the others`, async (t) => {
    await using peers = await mixedPeers(t, releaseOf('0.6.0'));
    const { stage } = peers;
    await writeFile(stage.path('key'), formatMemberKey(generateMemberKey()));
    const key = ['--key-file', stage.path('key')];
    await mkdir(stage.path('data', ...DEEP), { recursive: true });
    for (let i = 0; i < FILES; i++) await writeFile(stage.path('data', ...DEEP, `${i}`.padStart(240, 'f')), '');
    await stage.write('data/notes', 1_000);
    await peers.peer('old', ...key, '--label', 'lab');
    const receiver = await peers.peer('new', ...key, '--label', 'lab');
    const own = ['--data', stage.path('sender'), ...key];
    if (options.includes('--background')) {
      await stage.run('peer', ...own, '--api-port', '0').printed('it listens', ({ event }) => event === 'listening');
    }

    const { code, stderr } = await stage.run(command, stage.path('data'), '--to', 'lab', ...own, ...options).ended();
    assert.equal(code, 1, stderr);
    assert.match(stderr, REASON);
    const { path } = await receiver.printed('it has the folder', ({ event }) => event === 'arrived');
    assert.equal((await readdir([path, ...DEEP].join('/'))).length, FILES);
    assert.deepEqual(await peers.list('old'), []);
  });
}
