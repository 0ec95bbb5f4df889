import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { DatabaseSync } from 'node:sqlite';
import { describe, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { assertManifestApplied, writeOddFolder } from './odd-folder.ts';
import { doneOf, incompleteOf, Stage } from './stage.ts';

describe('the manifest', { concurrency: true }, () => {
  test('arrives for a name, a sha1, a magnet link and a torrent file', async (t) => {
    await using tracker = await startSwarmkeeper();
    const stage = await Stage.open(t, tracker);
    writeOddFolder(stage.path('lesson'));
    const [{ name, sha1, magnet, torrent }] = (await stage.share(stage.path('lesson'))).shared;
    for (const [way, what] of Object.entries({ name, sha1, magnet, torrent })) {
      const { path } = await stage.get(what, way, '--data', stage.path(`${way}-data`));
      await stage.assertSame('lesson', `${way}/lesson`);
      assertManifestApplied(path);
    }
  });

  test('has arrived when `send` and `share --to --wait` end', async (t) => {
    const stage = await Stage.open(t);
    await writeFile(stage.path('key'), formatMemberKey(generateMemberKey()));
    const key = ['--key-file', stage.path('key')];
    const folders = ['--data', stage.path('pupil'), '--downloads', stage.path('downloads')];
    const peer = stage.run('peer', ...folders, '--api-port', '0', ...key);
    await peer.until('it listens', () => peer.jsonLines.some(({ event }) => event === 'listening'));
    const deliver = async (command: string, ...args: string[]) => {
      writeOddFolder(stage.path(command));
      const options = ['--to', 'all', '--data', stage.path(`${command}-data`), ...key, ...args];
      const { code, stdout, stderr } = await stage.run(command, stage.path(command), ...options).ended();
      assert.equal(code, 0, stdout + stderr);
      assertManifestApplied(globSync(stage.path('downloads', '**', command))[0]);
    };
    await Promise.all([deliver('send'), deliver('share', '--wait')]);
  });

  test('is reported as missing if nobody sends it, and the next `get` fetches it', async (t) => {
    const stage = await Stage.open(t);
    writeOddFolder(stage.path('lesson'));
    const [{ sha1, port }] = (await stage.share(stage.path('lesson'))).shared;
    const data = ['--data', stage.path('pupil')];
    const get = (...args: string[]) =>
      stage.run('get', sha1, '-o', stage.path('out'), '--no-seed', ...data, ...args).ended();
    const peer = ['--peer', `127.0.0.1:${port}`];
    assert.ok(!('isManifestMissing' in doneOf(await get(...peer))));
    const database = new DatabaseSync(globSync(stage.path('pupil/**/peer.db'))[0]);
    database.exec('DELETE FROM MANIFEST');
    database.close();

    const alone = await get('--no-local-discovery');
    assert.partialDeepStrictEqual(incompleteOf(alone), { isManifestMissing: true });
    assert.match(alone.stderr, /lesson has all its bytes, but no peer sent its modes/);
    const again = doneOf(await get(...peer));
    assert.deepEqual([again.fetched, 'isManifestMissing' in again], [0, false]);
  });
});
