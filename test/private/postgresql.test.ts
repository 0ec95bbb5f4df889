import assert from 'node:assert/strict';
import { chmod } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { API_DEFAULTS } from '../../src/api/tracker/api-settings.ts';
import { buildApp } from '../../src/api/tracker/app.ts';
import { EVENT_COMPLETED, EVENT_STOPPED } from '../../src/bittorrent/bep15.ts';
import { Logger, SILENT } from '../../src/runtime/logger.ts';
import { SHA1 } from '../../src/tracker/testing/memory-users.ts';
import { MemoryTracker } from '../harness/memory-tracker.ts';
import { findPostgres, missingPostgres, missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';

const SCRIPT = join(import.meta.dirname, '../../docs/postgresql/copy-totals.sh');
const TOKEN = 'the-viewer-token';
const ADMIN_TOKEN = 'the-admin-token';
const DAY = 86_400;
/** PostgreSQL refuses to run as root. */
const AS_NOBODY = process.getuid?.() === 0 ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : [];

const skip = missingPostgres() || missingPrograms('curl');

test('the example copies both feeds into PostgreSQL, and continues where it stopped', { skip }, async (t) => {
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
  const app = await buildApp(tracker, {
    ...API_DEFAULTS,
    logger: new Logger(SILENT),
    viewerToken: TOKEN,
    adminToken: ADMIN_TOKEN,
  });
  t.after(() => app.close());
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  const copy = (...urls: string[]) => run([SCRIPT, ...urls], { SWARMKEEPER_ADMIN_TOKEN: ADMIN_TOKEN });
  await tracker.users.change({ users: [{ id: 'ann', uploadFactor: 2 }, { id: 'bob' }] });
  const contents = Array.from({ length: 1_500 }, (_, at) => String(at).padStart(20, '0'));
  for (const uploaded of [0, 2 ** 40])
    tracker.users.report(...contents.map((content) => ({ user: 'ann', content, uploaded, time: uploaded && 100 })));
  const sums = 'SELECT user_id, count(*), sum(uploaded), sum(credited_upload) FROM totals GROUP BY 1 ORDER BY 1';

  await copy(url);
  assert.equal(await select(sums), `ann|1500|${1_500 * 2 ** 40}|${3_000 * 2 ** 40}`);

  tracker.users.report(
    { user: 'ann', content: contents[0], uploaded: 2 ** 40 + 1, time: 101 },
    { user: 'bob' },
    { user: 'bob', uploaded: 5 },
  );
  await assert.rejects(copy(`${url}/nothing`), /404/);
  await copy(`${url}/nothing`, url);
  assert.equal(await select(sums), `ann|1500|${1_500 * 2 ** 40 + 1}|${3_000 * 2 ** 40 + 2}\nbob|1|5|5`);
  assert.equal(await select('SELECT position FROM feed'), (await tracker.users.ask('feed', { limit: 2_000 })).cursor);

  const copyPeers = (token = ADMIN_TOKEN) => run([SCRIPT, '--peers', url], { SWARMKEEPER_ADMIN_TOKEN: token });
  const peersOfUsers = 'SELECT user_id, count(*) FROM peers GROUP BY 1 ORDER BY 1';

  await t.test('the peers join the tables later, and a viewer token is not enough', async () => {
    assert.equal(await select("SELECT to_regclass('peers')"), '');
    await assert.rejects(copyPeers(TOKEN), /admin token/);
    await copyPeers();
    assert.equal(await select(peersOfUsers), 'ann|1500\nbob|1');
  });

  await t.test('bonus points and hit-and-runs follow from the tables', async () => {
    await tracker.users.change({
      removeUsers: ['ann'],
      users: ['ann', 'cat', 'dan', 'eve', 'fay'].map((id) => ({ id })),
    });
    const now = Math.floor(Date.now() / 1_000);
    const download = (user: string, seededDays: number, goneDays: number) => {
      const at = (time: number) => ({
        user,
        time,
        until: time + 9 * DAY,
        unixTime: now - (seededDays + goneDays) * DAY + time,
      });
      tracker.users.report(
        at(0),
        { ...at(0), left: 0, downloaded: 1, event: EVENT_COMPLETED },
        { ...at(seededDays * DAY), left: 0, downloaded: 1, event: EVENT_STOPPED },
      );
    };
    download('cat', 1, 8);
    download('dan', 4, 8);
    download('eve', 1, 2);
    const peerId = "-qB5020-'\\\0\xff`$(id);\n";
    tracker.users.report(
      { user: 'ann', left: 0, client: 1 },
      { user: 'ann', left: 0, client: 2 },
      { user: 'ann', left: 0, client: 1, content: contents[0] },
      { user: 'fay', left: 0, peerId },
    );
    await copyPeers();
    await run(['psql', '-Xv', 'ON_ERROR_STOP=1', '--file', join(dirname(SCRIPT), 'rewards.sql')]);
    assert.equal(await select('SELECT * FROM bonus_points ORDER BY 1'), 'ann|3\nfay|1');
    assert.equal(await select('SELECT user_id, sha1, seeding_seconds FROM hit_and_runs'), `cat|${SHA1}|${DAY}`);
    assert.equal(
      await select("SELECT peer_id, client, addresses FROM peers WHERE user_id = 'fay'"),
      `${Buffer.from(peerId, 'latin1').toString('hex')}|qBittorrent 5.0.2|[{"host": "127.0.0.1", "port": 256}]`,
    );
  });

  await t.test('an address leaves the table with its peer, also if the feed begins anew', async () => {
    tracker.users.report({ user: 'ann', left: 0, client: 2, event: EVENT_STOPPED });
    await tracker.users.change({ removeClients: { user: 'fay' } });
    await copyPeers();
    assert.equal(await select(peersOfUsers), 'ann|2\nbob|1');
    await select("UPDATE peers SET user_id = 'lost' WHERE user_id = 'bob'; TRUNCATE totals, feed");
    await copy(url);
    await copyPeers();
    assert.equal(await select(peersOfUsers), 'ann|2\nbob|1');
  });
  server.kill('SIGINT');
  await server.ended();
});
