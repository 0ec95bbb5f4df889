import assert from 'node:assert/strict';
import { readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TestSite } from './testing/test-site.ts';
import { UrlUser } from './testing/url-user.ts';

const textOf = (user: UrlUser, name = 'file.bin') => readFileSync(user.path(name), 'utf8');
const seeding = (user: UrlUser, id: string) =>
  waitFor('the file', async () => (await user.peer.status(id)).state === 'seeding');

describe('the name of the file', () => {
  test('is never chosen by the server', async (t) => {
    const site = await TestSite.start(t, { headers: { 'content-disposition': 'attachment; filename="../chosen"' } });
    site.answer = (request, response) =>
      request.url === '/file.bin'
        ? response.writeHead(302, { location: '/.profile' }).end()
        : site.send(request, response);
    const user = await UrlUser.open(t);
    await user.get(site.url());
    user.assertHas(site);
  });

  test('is visible, and stays in the folder', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    const paths = [
      '..%2F..%2Fup',
      'a%5Cb',
      'x/%2E%2E',
      '.profile',
      '...',
      'a%00%1Bb',
      '%FF',
      'n'.repeat(400),
      'gr%C3%BC%C3%9Fe/',
    ];
    for (const typed of [...paths, 'a.swarmkeeper-part']) {
      const { path } = await user.get(site.url(`${typed}?private`));
      assert.equal(dirname(path), user.path(), typed);
      assert.doesNotMatch(basename(path), /^\.|\p{Cc}|\.swarmkeeper-part$/u, typed);
    }
    assert.equal(user.names.length, paths.length + 1);
    assert.ok(user.has('grüße'));
  });

  test('belongs to one URL at a time', async (t) => {
    const site = await TestSite.start(t);
    const other = await TestSite.start(t);
    const user = await UrlUser.open(t);
    const download = await user.getHalf(site);
    await assert.rejects(user.get(other.url()), { code: 'IN_USE' });
    site.release();
    await download.completed();
    await assert.rejects(user.get(other.url(), { givesUp: true, overwrite: true }), { code: 'IN_USE' });
    assert.equal((await user.failure(other.url())).reasonCode, 'FILE_EXISTS');
    user.assertHas(site);
  });
});

describe("the user's file", () => {
  test('is replaced only on request, and only by a verified file', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    writeFileSync(user.path('file.bin'), 'mine');
    for (const sha256 of [undefined, site.sha256]) {
      assert.equal((await user.failure(site.url(), { sha256 })).reasonCode, 'FILE_EXISTS');
    }
    await user.failure(site.url(), { sha256: '0'.repeat(64), overwrite: true });
    assert.deepEqual([user.names, textOf(user)], [['file.bin'], 'mine']);
    await user.get(site.url(), { overwrite: true });
    user.assertHas(site);
  });

  for (const overwrite of [false, true]) {
    test(`stays if it ${overwrite ? 'changes' : 'appears'} during the download, which is not lost`, async (t) => {
      const site = await TestSite.start(t);
      const user = await UrlUser.open(t);
      if (overwrite) writeFileSync(user.path('file.bin'), 'given up');
      const download = await user.getHalf(site, { overwrite });
      writeFileSync(user.path('file.bin'), 'mine');
      site.release();
      await assert.rejects(download.completed(), { message: /has appeared or changed/ });
      assert.equal(textOf(user), 'mine');
      await user.restart();
      assert.equal((await user.get(site.url(), { overwrite: true })).downloaded, 0);
      user.assertHas(site);
    });
  }

  test('is not reached through a link', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t);
    writeFileSync(user.path('mine'), 'mine');
    symlinkSync('mine', user.path('file.bin'));
    symlinkSync('missing', user.path('broken.bin'));
    for (const name of ['file.bin', 'broken.bin']) {
      assert.equal((await user.failure(site.url(name), { overwrite: true })).reasonCode, 'LEADS_ELSEWHERE');
    }
    assert.deepEqual([user.names, textOf(user)], [['broken.bin', 'file.bin', 'mine'], 'mine']);
  });

  test('counts as the download if it has the digest, but is never deleted', async (t) => {
    for (const share of [true, false]) {
      const site = await TestSite.start(t);
      const user = await UrlUser.open(t, 'everything');
      writeFileSync(user.path('file.bin'), site.bytes);
      const { sha1, downloaded } = await user.get(site.url(), { share, sha256: site.sha256 });
      assert.equal(downloaded, 0);
      await user.peer.remove(sha1, { deleteFiles: true });
      user.assertHas(site);
    }
  });
});

for (const keeps of ['downloads', 'everything'] as const) {
  test(`a peer that keeps ${keeps} fetches a file once, until the server has a newer one`, async (t) => {
    for (const share of [true, false]) {
      const site = await TestSite.start(t);
      const user = await UrlUser.open(t, keeps);
      const url = site.url();
      await user.get(url, { share });
      for (const sha256 of [undefined, site.sha256, undefined]) {
        await user.restart();
        const { downloaded, web } = await user.get(url, { sha256, share });
        assert.deepEqual([downloaded, web?.isShared], [0, share]);
      }
      site.change();
      assert.equal((await user.failure(url, { share })).reasonCode, 'FILE_EXISTS');
      const { sha1 } = await user.get(url, { share, overwrite: true });
      user.assertHas(site);
      assert.deepEqual(
        user.peer.contents.map((each) => each.sha1),
        [sha1],
      );
    }
  });
}

describe('the background peer', () => {
  test('resumes after a restart with the credentials, and forgets them in the end', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t, 'everything');
    const { sha1: id } = await user.getHalf(
      site,
      { headers: { authorization: 'secret' } },
      site.url('file.bin?secret'),
    );
    await user.restart();
    await seeding(user, id);
    user.assertHas(site);
    const { headers } = site.requests.at(-1)!;
    assert.deepEqual([headers.range, headers.authorization], [`bytes=${site.half}-`, 'secret']);
    await user.peer.close();
    using db = new DatabaseSync(user.room.path('out-data/peer/peer.db'));
    const jobs = JSON.stringify(db.prepare('SELECT state FROM ENTRY').all());
    assert.match(jobs, /file\.bin/);
    assert.doesNotMatch(jobs, /secret/);
  });

  test('keeps a pause, and deletes the part on request', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t, 'everything');
    const { sha1: id } = await user.getHalf(site);
    await user.peer.pause(id);
    await user.restart();
    assert.deepEqual([(await user.peer.status(id)).state, site.requests.length], ['paused', 1]);
    await user.peer.remove(id, { deleteFiles: true });
    await user.restart();
    assert.deepEqual([user.names, user.peer.contents], [[], []]);
  });

  test('resumes immediately while the server is away, and waits for it', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t, 'everything');
    const { sha1: id, size } = await user.peer.status(
      (await user.peer.get(site.url(), { paused: true, isUnattended: true })).sha1,
    );
    assert.equal(size, site.bytes.length);
    const { answer } = site;
    site.answer = (_request, response) => response.destroy();
    await user.peer.resume(id);
    assert.match(`${(await user.peer.stallAfter(id, 0))?.message}`, /the server fails/);
    site.answer = answer;
    await seeding(user, id);
  });

  test('does not begin again when it is asked for a running download', async (t) => {
    const site = await TestSite.start(t, { ranges: 'none' });
    const user = await UrlUser.open(t, 'everything');
    const first = await user.getHalf(site);
    const second = await user.peer.get(site.url());
    assert.deepEqual([second.sha1, (await user.peer.status(first.sha1)).downloaded], [first.sha1, site.half]);
    site.release();
    await Promise.all([first.completed(), second.completed()]);
    assert.equal(site.requests.length, 2);
  });

  test('lets no mistyped URL with the same digest stop a download', async (t) => {
    const [site, typo] = [await TestSite.start(t), await TestSite.start(t)];
    typo.answer = (_request, response) => response.writeHead(404).end();
    const user = await UrlUser.open(t, 'everything');
    const download = await user.getHalf(site, { sha256: site.sha256 });
    await assert.rejects(user.peer.get(typo.url(), { sha256: site.sha256 }), { code: 'CANNOT_FETCH' });
    site.release();
    await download.completed();
    assert.equal(site.requests.length, 1);
  });

  for (const query of ['', '?once']) {
    test(`takes many URLs of a busy server without waiting, and ${query ? 'asks for a signed one only once' : 'fetches four at a time'}`, async (t) => {
      const site = await TestSite.start(t, { stops: Array(7).fill('hold') });
      site.answer = (request, response) =>
        site.requests.length === 5 ? response.writeHead(503).end() : site.send(request, response);
      const user = await UrlUser.open(t, 'everything');
      const downloads = [];
      for (let at = 0; at < 7; at++) downloads.push(await user.peer.get(site.url(`${at}.bin${query}`)));
      const halves = () => user.peer.contents.filter(({ bytesDone }) => bytesDone === site.half).length;
      await waitFor('their halves', () => halves() === (query ? 7 : 4));
      assert.equal(site.requests.length, 8);
      site.release();
      await Promise.all(downloads.map((each) => each.completed()));
      assert.equal(site.requests.length, query ? 8 : 11);
    });
  }

  test('shares a finished file after a restart, without asking the server', async (t) => {
    const site = await TestSite.start(t);
    const user = await UrlUser.open(t, 'everything');
    const { sha1, web } = await user.get(site.url());
    await user.restart();
    await seeding(user, web!.id);
    const listed = user.peer.contents.map((each) => [each.sha1, each.name, each.web?.sha256]);
    assert.deepEqual([listed, site.requests.length], [[[sha1, 'file.bin', site.sha256]], 1]);
    await user.peer.remove(sha1, { deleteFiles: true });
    await user.restart();
    assert.deepEqual([user.names, user.peer.contents], [[], []]);
  });

  for (const [kind, share] of [
    ['shared', true],
    ['private', false],
  ]) {
    test(`fetches a ${kind} file that was moved only when it is asked again`, async (t) => {
      const site = await TestSite.start(t);
      const user = await UrlUser.open(t, 'everything');
      await user.get(site.url(), { share });
      renameSync(user.path('file.bin'), user.room.path('moved'));
      await user.restart();
      assert.deepEqual([user.names, site.requests.length], [[], 1]);
      await user.get(site.url(), { share });
      user.assertHas(site);
      assert.equal(user.peer.contents.length, 1);
    });

    test(`neither replaces nor deletes a ${kind} file that was edited`, async (t) => {
      const site = await TestSite.start(t);
      const user = await UrlUser.open(t, 'everything');
      await user.get(site.url(), { share });
      writeFileSync(user.path('file.bin'), 'edited', { flag: 'r+' });
      await user.restart();
      assert.equal((await user.failure(site.url(), { share })).reasonCode, 'FILE_EXISTS');
      for (const { sha1 } of user.peer.contents) await user.peer.remove(sha1, { deleteFiles: true });
      assert.match(textOf(user), /^edited/);
    });
  }
});
