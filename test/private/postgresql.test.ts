import assert from 'node:assert/strict';
import { chmod } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { buildApp } from '../../src/api/tracker/app.ts';
import { Logger, SILENT } from '../../src/runtime/logger.ts';
import { MemoryTracker } from '../harness/memory-tracker.ts';
import { findPostgres, missingPostgres, missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';

const SCRIPT = join(import.meta.dirname, '../../docs/postgresql/copy-totals.sh');
const TOKEN = 'the-viewer-token';
/** PostgreSQL refuses to run as root. */
const AS_NOBODY = process.getuid?.() === 0 ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : [];

const skip = missingPostgres() || missingPrograms('curl');

test('the example copies the feed into PostgreSQL, and continues where it stopped', { skip }, async (t) => {
  await using folder = await temporaryFolder();
  await chmod(folder.path, 0o777);
  const bin = dirname(findPostgres()!);
  const env = { PATH: `${bin}:${process.env.PATH}`, PGHOST: folder.path, PGUSER: 'site', PGDATABASE: 'postgres' };
  const start = (command: readonly string[], more = {}) =>
    new RunningProcess('env', ['-C', '/', ...command], { env: { ...env, ...more } });
  const run = async (command: readonly string[], more = {}) => {
    await using process = start(command, more);
    const { code, stdout, stderr } = await process.ended();
    if (code !== 0) throw new Error(stderr);
    return stdout.trim();
  };
  const data = join(folder.path, 'data');
  await run([...AS_NOBODY, 'initdb', '--no-sync', '--auth=trust', '--username=site', data]);
  await using server = start([
    ...AS_NOBODY,
    'postgres',
    '-F',
    '-D',
    data,
    '-k',
    folder.path,
    '-c',
    'listen_addresses=',
  ]);
  const select = (query: string) => run(['psql', '-XAtc', query]);
  await server.until('PostgreSQL answers', () => select('SELECT 1'));

  const tracker = new MemoryTracker();
  const app = await buildApp(tracker, { logger: new Logger(SILENT), viewerToken: TOKEN });
  t.after(() => app.close());
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  const copy = (...urls: string[]) => run([SCRIPT, ...urls], { SWARMKEEPER_VIEWER_TOKEN: TOKEN });
  await tracker.users.change({ users: [{ id: 'ann', uploadFactor: 2 }, { id: 'bob' }] });
  const contents = Array.from({ length: 1_500 }, (_, at) => String(at).padStart(20, '0'));
  for (const uploaded of [0, 2 ** 40])
    tracker.users.report(...contents.map((content) => ({ user: 'ann', content, uploaded })));
  const sums = 'SELECT user_id, count(*), sum(uploaded), sum(credited_upload) FROM totals GROUP BY 1 ORDER BY 1';

  await copy(url);
  assert.equal(await select(sums), `ann|1500|${1_500 * 2 ** 40}|${3_000 * 2 ** 40}`);

  tracker.users.report(
    { user: 'ann', content: contents[0], uploaded: 2 ** 40 + 1 },
    { user: 'bob' },
    { user: 'bob', uploaded: 5 },
  );
  await assert.rejects(copy(`${url}/nothing`), /404/);
  await copy(`${url}/nothing`, url);
  assert.equal(await select(sums), `ann|1500|${1_500 * 2 ** 40 + 1}|${3_000 * 2 ** 40 + 2}\nbob|1|5|5`);
  assert.equal(await select('SELECT position FROM feed'), (await tracker.users.ask('feed', { limit: 2_000 })).cursor);
  server.kill('SIGINT');
  await server.ended();
});
