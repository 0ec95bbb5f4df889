import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { announceQuery } from '../harness/http-tracker.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { commandsAt } from './commands.ts';
import { type Instance, Site } from './site.ts';

const KEY = 'k'.repeat(32);
const SHA1 = 'ab'.repeat(20);
const PEER_ID = Buffer.from('-TR4060-\x1b[2J\x07\r\n\0\x9b\xff..', 'latin1');

async function announce(instance: Instance, fields = {}): Promise<string> {
  const query = announceQuery(Buffer.from(SHA1, 'hex'), 7, { peer_id: PEER_ID, left: 1, ...fields });
  return (await new TrackerApi(instance).request('GET', `/${KEY}/announce?${query}`)).body.toString('latin1');
}

test('an operator manages clients, totals and rules with `users` and `site`', async (t) => {
  await using folder = await temporaryFolder();
  const tokenFile = join(folder.path, 'token');
  await writeFile(tokenFile, 'the-token-of-a-viewer', { mode: 0o600 });
  await using instance = await startSwarmkeeper({ args: ['--private', '--viewer-token-file', tokenFile] });
  const { run, succeed } = commandsAt(instance);
  const site = new Site();
  await site.change(instance, 'users', { users: [{ id: 'ann', passkey: KEY }] });

  await t.test('a token makes a download free, and `show` has the clients and implausible bytes', async () => {
    assert.match(await succeed('users', 'set', 'ann', '--content', SHA1, '--download-factor', '0'), /download x0/);
    await announce(instance);
    await announce(instance, { uploaded: 2 ** 50, downloaded: 5 });
    assert.partialDeepStrictEqual(await site.user(instance, 'ann'), {
      downloaded: 5,
      creditedDownload: 0,
      downloadFactor: 1,
    });
    const shown = await succeed('users', 'show', 'ann');
    assert.match(shown, /^ann .*\n {2}implausible: .* up\n/m);
    assert.match(shown, RegExp(`${SHA1}\n +Transmission 4.0.6 +127.0.0.1:7 +1 B .*\n.* ${PEER_ID.toString('hex')}\n`));
  });

  await t.test('a viewer sees nothing of a user', async () => {
    const { code, stdout, stderr } = await run('users', 'show', 'ann', '--admin-token-file', tokenFile);
    assert.deepEqual([code, stdout], [1, '']);
    assert.match(stderr, /allows only reading/);
  });

  await t.test('ghosts are removed and totals corrected, but only those that are named', async () => {
    assert.equal((await run('users', 'remove', 'ann', '--content', SHA1)).code, 2);
    assert.match(await succeed('users', 'remove-clients', 'ann', '--peer-id', SHA1), /Removed 0 clients/);
    assert.match(await succeed('users', 'remove-clients', 'ann', '--content', SHA1), /Removed 1 client /);
    await succeed('users', 'correct', 'ann', '--content', SHA1, '--totals', 'uploaded=9,implausibleUpload=0');
    const user = JSON.parse(await succeed('users', 'show', 'ann', '--json'));
    assert.partialDeepStrictEqual(user, { uploaded: 9, implausibleUpload: 0, downloaded: 5 });
    assert.deepEqual(user.clients, []);
  });

  await t.test('a mistyped hash or client is not reported as a success', async () => {
    const mistyped = 'ba'.repeat(20);
    const { code, stderr } = await run('users', 'correct', 'ann', '--content', mistyped, '--totals', 'uploaded=5');
    assert.equal(code, 1);
    assert.match(stderr, /ann has no totals in/);
    assert.partialDeepStrictEqual(await site.user(instance, 'ann'), { uploaded: 9 });
    assert.doesNotMatch(await succeed('site', '--remove-content', SHA1), /right hash/);
    assert.match(await succeed('site', '--content', SHA1), RegExp(`Registered ${SHA1}`));
    for (const other of ['0'.repeat(40), `${SHA1.slice(0, -1)}a`, mistyped]) {
      assert.match(await succeed('site', '--remove-content', other), /was neither announced nor on the allow-list/);
    }
    assert.match(await succeed('site', '--remove-content', SHA1), RegExp(`Removed ${SHA1}`));
    await succeed('site', '--content', SHA1);
    assert.match(await succeed('site', '--denied-clients', 'Deluge,-XL'), /may match no client: Deluge\. /);
  });

  await t.test('limits, denied clients, second hashes and reasons take effect', async () => {
    assert.match(await succeed('users', 'set', 'ann', '--max-downloads', '2'), /max downloads: 2/);
    assert.match(await succeed('site', '--denied-clients', '-TR4', '--max-downloads', '1'), /max downloads +1\n/);
    assert.match(await announce(instance), /does not allow your BitTorrent client/);
    await succeed('site', '--denied-clients', 'none');
    await site.change(instance, 'site/contents', { contents: [{ sha1: SHA1, uploadFactor: 2 }] });
    assert.match(
      await succeed('site', '--content', SHA1, '--second-hash', 'c'.repeat(64)),
      /upload x2, .* hash c{40}\n/,
    );
    assert.match(await succeed('site', '--content', SHA1, '--download-factor', '0'), /upload x2, download x0/);
    assert.match(await succeed('site', '--remove-content', SHA1, '--reason', 'Dupe'), /removed: Dupe/);
    assert.match(await announce(instance), /unregistered torrent: Dupe/);
  });
});
