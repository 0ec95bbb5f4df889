import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { TestPeerApi } from './testing/test-peer-api.ts';

test('the rows of CHUNK', async (t) => {
  const api = await TestPeerApi.start(t);
  const { id, sha1 } = await api.control.share(await api.write('film', 2 ** 21));
  await api.control.share(await api.write('other', 1_000));
  const route = `/contents/${sha1}/chunks`;

  await t.test('come from peer.db, page by page, by sha1 or by ID', async () => {
    using database = new DatabaseSync(api.path('data', 'peer.db'));
    // The peer's memory still has this piece.
    assert.equal(database.prepare('DELETE FROM CHUNK WHERE sha1 = ? AND offset = 0').run(sha1).changes, 1);
    const rows = structuredClone(database.prepare('SELECT * FROM CHUNK WHERE sha1 = ? ORDER BY offset').all(sha1));
    const total = rows.length;
    const { body: first } = await api.ask('GET', `${route}?limit=2`);
    assert.deepEqual(first, { chunks: rows.slice(0, 2), before: 0, total, next: rows[1].offset });
    const { body: rest } = await api.ask('GET', `/contents/${id}/chunks?after=${first.next}&limit=1000`);
    assert.deepEqual(rest, { chunks: rows.slice(2), before: 2, total, next: null });
  });

  await t.test('need a valid query and a known content', async () => {
    for (const query of ['limit=0', 'limit=1001', 'after=-1', 'after=x', 'after=1e30']) {
      assert.equal((await api.ask('GET', `${route}?${query}`)).status, 400, query);
    }
    assert.equal((await api.ask('GET', `/contents/${'a'.repeat(40)}/chunks`)).status, 404);
  });

  await t.test('are refused to other sites and to proxies', async () => {
    for (const headers of [{ origin: 'http://example.org' }, { 'x-forwarded-for': '192.0.2.1' }]) {
      assert.equal((await api.ask('GET', route, undefined, headers)).status, 403);
    }
  });

  await t.test('have a schema in the OpenAPI document', async () => {
    const { body } = await api.ask('GET', '/openapi.json');
    assert.equal(body.paths['/api/v1/contents/{sha1}/chunks'].get.operationId, 'getChunks');
    assert.ok(body.components.schemas.Chunks);
  });
});
