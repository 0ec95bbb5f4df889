import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import {
  LONG_ELECTION_TIMEOUT_MS,
  runSwarmkeeper,
  SWARMKEEPER,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { Lan, missingForLan } from './lan.ts';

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
