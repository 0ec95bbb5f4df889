// `up` and `tracker` apply a setting, refuse it or warn of it. They never drop it in silence.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { freePorts } from '../harness/free-ports.ts';
import { runSwarmkeeper, SwarmkeeperProcess, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

const ANNOUNCE = '/announce?info_hash=aaaaaaaaaaaaaaaaaaaa&peer_id=-CA0001-000000000000&port=6881&left=0';

function fileWith(folder: { path: string }, text: string): string {
  const file = join(folder.path, 'swarmkeeper.toml');
  writeFileSync(file, text);
  return file;
}

describe('the settings of an instance', { concurrency: 2 }, () => {
  for (const way of ['an option', 'a variable', 'a file']) {
    test(`${way} makes every instance of \`up\` private`, async () => {
      await using folder = await temporaryFolder();
      const options = {
        'an option': { args: ['--private'] },
        'a variable': { env: { ...process.env, SWARMKEEPER_PRIVATE: 'true' } },
        'a file': { args: ['--config', fileWith(folder, '[up]\nprivate = true\n')] },
      }[way];
      await using up = await startSwarmkeeper({ command: 'up', ...options });
      const instances = await up.process.until('three instances', () => {
        const lines = up.process.jsonLines.filter(({ event }) => event === 'listening');
        return lines.length === 3 && lines;
      });
      for (const instance of instances) {
        assert.equal(instance.private, true);
        const api = new TrackerApi({ clientPort: Number(instance.clientPort) });
        await api.ready();
        assert.match((await api.request('GET', ANNOUNCE)).body.toString(), /this tracker is private/);
      }
    });
  }

  test('`up --private` says how to make a passkey, also after a restart, and invites machines as private', async () => {
    await using folder = await temporaryFolder();
    const [port] = freePorts(1);
    const args = ['up', '--lan', '--host', '127.0.0.1', '--port', String(port), '--data', folder.path];
    for (const more of [['--private'], []]) {
      await using up = new SwarmkeeperProcess([...args, ...testNetwork().args, ...more]);
      await up.until('the welcome', () => up.stdout.includes('Press Ctrl-C'));
      assert.match(up.stdout, /\/PASSKEY\/announce\n.*`swarmkeeper users add NAME` makes a passkey/);
      assert.doesNotMatch(up.stdout, /udp:\/\//);
      const api = new TrackerApi({ clientPort: port });
      await api.ready();
      const { stdout } = await runSwarmkeeper(['status', '--json', '--tracker', `127.0.0.1:${port}`]);
      if (more.length > 0) assert.match(JSON.parse(stdout).joinCommand, / --private\b/);
      up.kill('SIGTERM');
      await up.ended();
    }
  });

  test('the peer of `up` applies the table [peer]', async () => {
    await using folder = await temporaryFolder();
    const file = fileWith(folder, `[peer]\ndownloads = '${folder.path}'\n`);
    await using up = await startSwarmkeeper({
      command: 'up',
      args: ['--instances', '1', '--peer-port', '0', '--config', file],
    });
    const peer = up.process.jsonLines.find(({ event }) => event === 'peer-listening');
    assert.equal(peer?.downloads, folder.path);
  });

  test('--check rejects a file that has nothing for `tracker`', async () => {
    await using folder = await temporaryFolder();
    for (const text of ['', '# [tracker]\n', '[tracker]\n', '[peer]\nlabel = "lab"\n']) {
      const env = { ...process.env, SWARMKEEPER_CONFIG: fileWith(folder, text) };
      const { code, stderr } = await runSwarmkeeper(['tracker', '--check'], { env });
      assert.equal(code, 1);
      assert.match(stderr, /has no settings for `tracker`; put them in the table \[tracker\]/);
    }
    const valid = await runSwarmkeeper(['tracker', '--check', '--config', fileWith(folder, '[tracker]\nport = 1\n')]);
    assert.equal(valid.code, 0, valid.stderr);
  });

  test('`up` warns once of a misspelled variable, however many instances it runs', async () => {
    await using up = await startSwarmkeeper({ command: 'up', env: { ...process.env, SWARMKEEPER_PRIVAT: '1' } });
    const { stderr } = await up.stop();
    assert.match(stderr, /^warning: SWARMKEEPER_PRIVAT has no effect.* did you mean SWARMKEEPER_PRIVATE\?\n$/);
  });
});
