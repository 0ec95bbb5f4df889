import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { isRunning } from '../harness/processes.ts';
import { missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import {
  type Listening,
  LONG_ELECTION_TIMEOUT_MS,
  SWARMKEEPER,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';

test('SIGHUP applies what can change, and says what needs a restart', async () => {
  await using folder = await temporaryFolder();
  const config = join(folder.path, 'tracker.toml');
  const token = join(folder.path, 'admin.token');
  await writeFile(token, 'the-first-admin-token');
  await writeFile(config, `[tracker]\nadmin-token-file = ${JSON.stringify(token)}\n`);
  await using instance = await startSwarmkeeper({
    args: ['--config', config],
    electionTimeoutMs: LONG_ELECTION_TIMEOUT_MS,
  });
  const { process, url } = instance;
  /** Sends the signal and waits until the instance has logged something about it. */
  const reload = async (answer: RegExp) => {
    const before = process.stderr.length;
    process.kill('SIGHUP');
    await process.until(`the log to say ${answer}`, () => answer.test(process.stderr.slice(before)));
  };
  /** Returns the status of the reply. */
  const change = async (secret: string) => {
    const headers = { authorization: `Bearer ${secret}`, 'content-type': 'application/json' };
    const body = '{"mode":"open"}';
    return (await fetch(`${url}/api/v1/admission/mode`, { method: 'PUT', headers, body })).status;
  };
  await waitFor('a master', async () => (await fetch(`${url}/readyz`)).ok);
  assert.equal(await change('the-first-admin-token'), 204);

  await writeFile(token, 'the-second-admin-token');
  await writeFile(
    config,
    `[tracker]\nadmin-token-file = ${JSON.stringify(token)}\nlog-level = "debug"\ninterval = 600\naddress-peers = 5\n`,
  );
  await reload(/--address-peers is now 5, --log-level is now debug, the admin token has changed/);
  await process.until('the rest', () => /restart this instance to change --interval/.test(process.stderr));
  assert.deepEqual([await change('the-first-admin-token'), await change('the-second-admin-token')], [401, 204]);
  // The thread of the cluster logs in more detail too. It reports this at the level `info`.
  const authorization = 'Bearer the-second-admin-token';
  await fetch(`${url}/api/v1/cluster/step-down`, { method: 'POST', headers: { authorization } });
  await process.until('a message of another thread', () => /cannot hand over and remains/.test(process.stderr));

  const keyFile = join(folder.path, 'films.key');
  await writeFile(keyFile, '0123456789abcdef'.repeat(4));
  const withKey = `[tracker]\nadmin-token-file = ${JSON.stringify(token)}\nkey-file = ${JSON.stringify(keyFile)}\n`;
  const secondKey = `second-key-file = ${JSON.stringify(keyFile)}`;
  assert.doesNotMatch(process.stderr, /change its keys/);
  await writeFile(config, withKey);
  await reload(/restart this instance to change its keys/);

  for (const [text, problem] of [
    [withKey + secondKey, /nothing has changed: both keys are the same/],
    [`[tracker]\n${secondKey}`, /nothing has changed: a second key needs a first one/],
    ['[tracker]\nlog-level = "loud"', /nothing has changed: .*loud.*tracker\.toml/],
    ['[tracker', /nothing has changed: .*is not valid TOML/],
    ['[tracker]\nhost = "192.0.2.1"', /nothing has changed: 192\.0\.2\.1 is not a loopback address/],
  ] as const) {
    await writeFile(config, text);
    await reload(problem);
    assert.equal(await change('the-second-admin-token'), 204);
  }
  assert.equal((await instance.stop()).code, 0);
});

test('an instance still stops when its terminal closes', { skip: missingPrograms('script') }, async () => {
  await using folder = await temporaryFolder();
  const out = join(folder.path, 'out');
  const args = ['tracker', '--json', '--port', '0', '--data', join(folder.path, 'data'), ...testNetwork().args];
  await using terminal = new RunningProcess('script', ['-qfc', [SWARMKEEPER, ...args].join(' '), out], {
    stdin: 'pipe',
  });
  const listening = await terminal.until('it listens', () =>
    terminal.jsonLines.find(({ event }) => event === 'listening'),
  );
  const { pid } = listening as unknown as Listening;
  process.kill(pid, 'SIGHUP');
  await terminal.until('it to reload while the terminal is open', () => /configuration again/.test(terminal.stdout));
  // Without `script`, nobody holds the other end of the terminal.
  terminal.kill('SIGKILL');
  await waitFor('the instance to stop', () => !isRunning(pid));
});

test('an instance in the background reloads after a logout', { skip: missingPrograms('script') }, async (t) => {
  await using folder = await temporaryFolder();
  const [out, log] = ['out', 'log'].map((name) => join(folder.path, name));
  const args = ['tracker', '--json', '--port', '0', '--data', join(folder.path, 'data'), ...testNetwork().args];
  const background = `set -m; nohup ${[SWARMKEEPER, ...args].join(' ')} >${out} 2>${log} & read line`;
  await using terminal = new RunningProcess('script', ['-qfc', background, '/dev/null'], { stdin: 'pipe' });
  await terminal.until('it listens', async () => (await readFile(out, 'utf8')).endsWith('\n'));
  const { pid }: Listening = JSON.parse(await readFile(out, 'utf8'));
  t.after(() => isRunning(pid) && process.kill(pid, 'SIGKILL'));
  terminal.tell('exit');
  await terminal.ended();
  process.kill(pid, 'SIGHUP');
  await waitFor('it to reload', async () => /configuration again/.test(await readFile(log, 'utf8')));
  process.kill(pid, 'SIGTERM');
  await waitFor('the instance to stop', () => !isRunning(pid));
});
