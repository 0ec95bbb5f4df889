import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { SiteSchema } from '../../src/api/private-schemas.ts';
import { announceQuery } from '../harness/http-tracker.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { commandsAt } from './commands.ts';
import { Site } from './site.ts';

const infoHash = newInfoHash();
const keyOf = (id: string) => id.padEnd(32, '_');
const listOf = (ids: readonly string[]) => ['id,passkey', ...ids.map((id) => `${id},${keyOf(id)}`)];

test('`users import` makes the tracker agree with a list, or says where they differ', async (t) => {
  await using folder = await temporaryFolder();
  await using instance = await startSwarmkeeper({ args: ['--private'] });
  const site = new Site();
  const importLines = async (lines: readonly string[], ...args: string[]) => {
    const file = join(folder.path, 'users.csv');
    await writeFile(file, lines.map((line) => `${line}\n`).join(''));
    return commandsAt(instance).run('users', 'import', file, ...args);
  };
  const announce = async (id: string, fields = {}) => {
    const query = announceQuery(infoHash, 7, { peer_id: 'p'.repeat(20), left: 1, ...fields });
    return (await new TrackerApi(instance).request('GET', `/${keyOf(id)}/announce?${query}`)).body.toString('latin1');
  };
  const table = [
    'ID,torrent_pass,Enabled,can_leech,valid_until,Class',
    `ann,${keyOf('ann')},1,1,NULL,5`,
    `bob,${keyOf('bob')},2,1,NULL,5`,
    `cy,${keyOf('cy')},1,0,2099-01-01,5`,
    `dee,${keyOf('dee')},1,1,1600000000,5`,
  ];

  await t.test('bans, leeching and expiry apply, and a list without these columns keeps them', async () => {
    const { stdout } = await importLines(table);
    assert.match(stdout, /Disabled: 1\. May only seed: 1\. Expired: 1\.\nIgnored the column "Class"\.\n$/);
    assert.equal((await importLines(listOf(['ann', 'bob', 'cy', 'dee']))).code, 0);
    assert.match(await announce('ann'), /8:interval/);
    assert.match(await announce('bob'), /disabled/);
    assert.match(await announce('cy'), /may only seed/);
    assert.match(await announce('dee'), /expired/);
  });

  await t.test('a doubtful list changes nothing', async () => {
    const newcomer = `new,${keyOf('new')},1,1,NULL,5`;
    for (const [lines, args, message] of [
      [[...table, newcomer, `eve,${keyOf('eve')},maybe,1,NULL,5`], [], /line 7 has "maybe" in the column "Enabled"/],
      [[...table, newcomer], ['--enabled', 'yes'], /both --enabled and the column "Enabled"/],
      [[newcomer], [], /there is no header/],
      [[], ['--replace'], /has no users/],
      [listOf([]), ['--replace', '--max-revoked', '9'], /has no users/],
      [[...listOf(['new']), 'ann,NULL'], ['--replace'], /on line 3; --replace could shut/],
      [listOf(['new']), ['--replace', '--max-revoked', '3'], /lacks 4 of the tracker's 4 users/],
    ] as const) {
      const { code, stderr } = await importLines(lines, ...args);
      assert.equal(code, 1, stderr);
      assert.match(stderr, message);
      assert.match(stderr, /Nothing was imported/);
    }
    assert.equal((await site.ask(instance, 'site', SiteSchema)).users, 4);
    assert.match(await announce('ann'), /8:interval/);
  });

  await t.test('a user that the list lacks is named, and --replace shuts her out with her totals kept', async () => {
    const withoutAnn = table.toSpliced(1, 1);
    assert.match((await importLines(withoutAnn)).stdout, /lacks 1 user of the tracker: ann\.\n.* add --replace/);
    assert.match(await announce('ann', { uploaded: 50 }), /8:interval/);
    assert.deepEqual(JSON.parse((await importLines(withoutAnn, '--replace', '--json')).stdout), {
      event: 'imported',
      users: 3,
      disabled: 1,
      seedOnly: 1,
      expired: 1,
      badLines: 0,
      titleLines: [],
      columns: { id: 'ID', passkey: 'torrent_pass' },
      ruleColumns: [
        { name: 'Enabled', rule: 'isEnabled' },
        { name: 'can_leech', rule: 'mayLeech' },
        { name: 'valid_until', rule: 'expiresAt' },
      ],
      ignoredColumns: ['Class'],
      missing: ['ann'],
      revoked: 1,
    });
    assert.match(await announce('ann'), /invalid passkey/);
    assert.equal((await site.user(instance, 'ann')).uploaded, 50);
    assert.doesNotMatch((await importLines(withoutAnn)).stdout, /lacks/);
    await importLines(table);
    assert.match(await announce('ann'), /8:interval/, 'the next list that has her lets her in again');
  });

  await t.test('--replace lets the list give a passkey to another ID', async () => {
    const { code, stderr } = await importLines(['id,passkey', `anna,${keyOf('ann')}`], '--replace');
    assert.equal(code, 0, stderr);
    assert.match(await announce('ann'), /8:interval/);
    assert.equal((await site.user(instance, 'ann')).hasPasskey, false);
  });

  await t.test('a long list that was cut short shuts nobody out, unless the operator allows that many', async () => {
    const ids = Array.from({ length: 1_500 }, (_, at) => `u${at}`);
    assert.equal((await importLines(listOf(ids), '--replace')).code, 0);
    const half = listOf(ids.slice(0, 750));
    assert.match((await importLines(half, '--replace')).stderr, /may be incomplete; .* --max-revoked 750\./);
    assert.match(await announce('u999'), /8:interval/);
    assert.match((await importLines(half, '--replace', '--max-revoked', '750')).stdout, /and 730 more\.\nRevoked/);
    for (const id of ['u750', 'u999', 'u1499']) assert.match(await announce(id), /invalid passkey/);
    assert.match(await announce('u749'), /8:interval/);
  });
});
