import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { serve } from '../../src/peer/swarm/web/testing/test-web-seed.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { ANSWER_MS } from '../../src/tracker/db-manager/tables/db-manager.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

const COUNT = 100_000;

test(`imports ${COUNT} info-hashes through a slave while the master is killed, and reports duplicates and bad lines`, async (t) => {
  await using folder = await temporaryFolder();
  const file = join(folder.path, 'contents.txt');
  const sha1s = Array.from({ length: COUNT }, () => randomBytes(20).toString('hex'));
  const lines = ['# contents', ...sha1s, sha1s[7].toUpperCase(), 'not an info-hash'];
  await writeFile(file, lines.join('\n'));
  await using cluster = await startCluster();
  const master = await cluster.master();
  const [slave] = await cluster.slaves();
  const run = async (...args: string[]) => {
    const at = `127.0.0.1:${slave.clientPort}`;
    const { code, stdout, stderr } = await runSwarmkeeper(['admission', ...args, '--json', '--tracker', at]);
    return { code, stderr, last: stdout === '' ? undefined : JSON.parse(stdout.trim().split('\n').at(-1)!) };
  };

  const startedAt = performance.now();
  const importing = run('import', file);
  const api = new TrackerApi(slave);
  await waitFor('the import to begin', async () => (await api.admission('allow')).sha1s.length > 0);
  await master.stop('SIGKILL');
  const first = await importing;
  t.diagnostic(`the import took ${Math.round(performance.now() - startedAt)} ms`);
  assert.equal(first.code, 1, 'a bad line is reported, although the rest is imported');
  assert.match(first.stderr, new RegExp(`no info-hash on line ${lines.length}; everything else was imported`));

  await writeFile(file, sha1s.slice(1_500).join('\n'));
  const counts = { added: 0, removed: 1_500, listed: COUNT - 1_500, duplicates: 0, badLines: 0 };
  const second = await run('import', file, '--replace');
  assert.equal(second.code, 0, second.stderr);
  assert.deepEqual(second.last, { event: 'imported', list: 'allow', mode: 'open', ...counts });

  await writeFile(file, `${sha1s[0]}\n<html>`);
  const refused = await run('import', file, '--replace');
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /With --replace, that could remove contents by mistake, so nothing was changed/);
  assert.equal((await run('mode', 'allow')).code, 0);
  assert.equal((await api.admission('allow')).mode, 'allow');
  assert.equal((await run('mode', 'closed')).code, 2);
});

test('an import waits for an instance whose tables are behind', async (t) => {
  await using folder = await temporaryFolder();
  const [file, sha1] = [join(folder.path, 'contents.txt'), 'a'.repeat(40)];
  await writeFile(file, sha1);
  const behind = JSON.stringify({ error: { code: 'TABLES_BEHIND', message: 'the tables are out of date' } });
  const { url, asked } = await serve(t, (_, response) => {
    if (asked.length === 1) setTimeout(() => response.writeHead(503).end(behind), ANSWER_MS + 100);
    else response.end(JSON.stringify({ mode: 'allow', sha1s: [sha1], next: null }));
  });
  const { code, stdout, stderr } = await runSwarmkeeper(['admission', 'import', file, '--tracker', new URL(url).host]);
  assert.equal(code, 0, stderr);
  assert.match(stdout, /1 were on it already/);
});
