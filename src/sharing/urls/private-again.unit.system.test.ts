import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TestSite } from './testing/test-site.ts';
import { UrlUser } from './testing/url-user.ts';

const REPEATS = { finishes: {}, 'is paused': { paused: true }, fails: { sha256: '0'.repeat(64) } };

for (const [outcome, options] of Object.entries(REPEATS)) {
  test(`a shared file is withdrawn by a private request that ${outcome}`, async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t, 'everything');
    const { id, sha1 } = await user.get(site.url(), { share: true });
    await user.peer.get(site.url(), options);
    for (const run of ['this run', 'the next run']) {
      const rows = user.peer.contents.map((each) => [each.id, each.isPrivate]);
      assert.deepEqual([rows, user.peer.has(sha1)], [[[id, true]], false], run);
      await user.restart();
    }
    user.assertHas(site);
  });
}

test('a repeated request that is paused or fails leaves one row, and shares nothing meanwhile', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t, 'everything');
  for (const options of [REPEATS['is paused'], REPEATS.fails]) {
    const { id, sha1 } = await user.get(site.url(), { share: true });
    await user.peer.get(site.url(), { ...options, share: true });
    await waitFor('the content to leave', () => !user.peer.has(sha1));
    const rows = user.peer.contents.map((each) => `${each.id} ${each.state}`);
    assert.deepEqual(rows, [`${id} paused`]);
  }
});

test('a private download is no longer called so once the user shares its file', async (t) => {
  const site = await TestSite.start(t);
  const user = await UrlUser.open(t, 'everything');
  const { id, path } = await user.get(site.url());
  await user.peer.share(path);
  const rows = user.peer.contents.map((each) => `${each.id} ${each.isPrivate}`);
  assert.deepEqual(new Set(rows), new Set([`${id} false`]));
});

for (const share of [false, true]) {
  test(`no removal deletes a ${share ? 'public' : 'private'} download that the user has shared since`, async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t, 'everything');
    const { id, path } = await user.get(site.url(), { share });
    const { sha1 } = await user.peer.share(path);
    await user.peer.remove(sha1);
    await user.restart();
    await user.peer.remove(id, { deleteFiles: true });
    user.assertHas(site);
  });
}
