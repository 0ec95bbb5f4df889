import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { otherUserMissing } from '../harness/other-user.ts';
import {
  LONG_ELECTION_TIMEOUT_MS,
  runSwarmkeeper,
  SWARMKEEPER,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { Lan, missingForLan } from './lan.ts';
import { Terminals } from './terminals.ts';

test('what `up --lan` prints adds other machines, which then outlive the first', {
  skip: missingForLan(),
}, async () => {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open(['a', 'b', 'c']);
  const run = (name: string, words: readonly string[]) => {
    const home = join(folder.path, name);
    const variables = [
      `XDG_DATA_HOME=${home}`,
      `SWARMKEEPER_NAME=${name}`,
      `SWARMKEEPER_ELECTION_TIMEOUT=${LONG_ELECTION_TIMEOUT_MS}`,
    ];
    return lan.run(name, 'env', ['-C', home, ...variables, SWARMKEEPER, ...words]);
  };
  const seenBy = async (name: string) => {
    const reply = await fetch(`http://${lan.host(name).address}:6969/api/v1/cluster`).catch(() => undefined);
    return (await reply?.json()) as
      | { master: string | null; members: { id: string; name: string; voter: boolean }[] }
      | undefined;
  };
  for (const name of lan.names) mkdirSync(join(folder.path, name));

  await using first = run('a', ['up', '--lan', '--cluster', 'films']);
  const [, key, copy, command] = await first.until('it says how to add a machine', () =>
    /Copy the secret key (\S+) there, as (\S+)\n.*Run there: swarmkeeper (.*)\n/.exec(first.stdout),
  );
  assert.equal(statSync(key).mode & 0o077, 0);
  for (const name of ['b', 'c']) copyFileSync(key, join(folder.path, name, copy));
  await using _second = run('b', command.split(' '));
  await using _third = run('c', command.split(' '));
  await waitFor('three voters', async () => (await seenBy('c'))?.members?.filter(({ voter }) => voter).length === 3);

  first.kill('SIGTERM');
  assert.equal((await first.ended()).code, 0);
  await waitFor('another master', async () => {
    const { master, members = [] } = (await seenBy('b')) ?? {};
    return members.some(({ id, name }) => id === master && name !== 'a');
  });
});

test('the hints of `up` name only its own options', async () => {
  const { stdout: help } = await runSwarmkeeper(['up', '--help']);
  for (const wrong of ['--host=0.0.0.0', '--host=192.0.2.1', '--member=192.0.2.1']) {
    const { code, stderr } = await runSwarmkeeper(['up', wrong]);
    assert.equal(code, 2);
    // Quoted commands have their own options.
    for (const [option] of stderr.replaceAll(/`.*?`/g, '').matchAll(/--[\w-]+/g))
      assert.ok(help.includes(`${option} `), option);
  }
});

test('a machine with old data finds a cluster that was restored elsewhere with another key', {
  skip: otherUserMissing || missingForLan(),
}, async () => {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open(['a', 'b', 'new']);
  await using machines = new Terminals(folder.path, lan);
  const up = async (name: string, options = '') => {
    const process = machines.start(name, `swarmkeeper up --lan ${options}`);
    await process.until('there is a master', () => process.stdout.includes('is the master now'));
    return process;
  };
  const KEY = '.local/share/swarmkeeper/swarmkeeper/cluster.key';
  const old = await up('a');
  await machines.run('a', `scp ${KEY} ${lan.host('b').address}:`);
  await machines.run('b', 'swarmkeeper keygen --out admin.token');
  const slave = await up(
    'b',
    `--member ${lan.host('a').address}:6968 --key-file cluster.key --admin-token-file admin.token`,
  );
  // A slave's commands need no option, although it has a token.
  await machines.run('b', `swarmkeeper backup saved && scp saved ${lan.host('new').address}:`);
  await machines.run('b', `scp saved ${lan.host('a').address}:`);
  await machines.interrupt(slave);
  await machines.run('a', 'swarmkeeper members remove b');
  await machines.interrupt(old);

  // A named folder comes before a restored backup, and stays the choice.
  const restored = await machines.run('a', 'swarmkeeper restore saved');
  const again = await up('a', '--data .local/share/swarmkeeper/swarmkeeper');
  const unused = await again.until('its warning', () =>
    /^warning: this is not the restored backup in (\S+),/m.exec(again.stderr),
  );
  assert.ok(restored.startsWith(`${unused[1]} has the data`), restored);
  await machines.interrupt(again);

  const joining = `--member ${lan.host('new').address}:6968 --key-file cluster.key`;
  assert.ok((await machines.run('new', 'swarmkeeper restore saved')).includes(joining));
  await up('new');

  const stale = await up('a');
  const advice = /^warning: a belongs to an old cluster.* first copy that to (\S+)\. .*\n\n {2}(.*)\n/m;
  const [, keyFile, command] = await stale.until('its advice', () => advice.exec(stale.stdout));
  const status = await machines.run('a', 'swarmkeeper status');
  assert.equal(status.match(/^warning/gm)?.length, 1, status);
  assert.equal(advice.exec(status)?.[2], command);
  assert.match(await machines.run('a', 'swarmkeeper backup old 2>&1'), /^warning: this command uses the old cluster/);
  assert.match(await machines.run('new', 'swarmkeeper status'), /^warning: another cluster .* it is the old one/m);
  await machines.interrupt(stale);
  await machines.run('new', `scp ${KEY} ${lan.host('a').address}:`);
  await machines.run('a', `cp cluster.key ${keyFile}`);
  const joined = machines.start('a', command);
  await joined.until('it has joined', () => joined.stdout.includes('new is the master now'));
});
