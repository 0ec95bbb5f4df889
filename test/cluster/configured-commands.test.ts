import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { ClusterSchema } from '../../src/api/schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { freePorts } from '../harness/free-ports.ts';
import { runSwarmkeeper, SwarmkeeperProcess, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { asking, formatGroup, testNetwork } from '../harness/test-network.ts';

/** An instance with another temporary folder leaves nothing there for the commands, like the service of another user. */
const ofAnotherUser = (folder: string) => ({ ...process.env, TMPDIR: folder, XDG_DATA_HOME: folder });

/** Writes the configuration of an instance on its own network. @param more further lines of its table */
async function configure(folder: string, more: string) {
  const { group, memberGroup } = testNetwork();
  const [port] = freePorts(1);
  const file = join(folder, `${port}.toml`);
  const groups = `group = "${formatGroup(group)}"\nmember-group = "${formatGroup(memberGroup)}"`;
  await writeFile(file, `[tracker]\nport = ${port}\n${groups}\n${more}`);
  return {
    config: ['--config', file],
    cluster: async () => ClusterSchema.parse(await (await fetch(`http://127.0.0.1:${port}/api/v1/cluster`)).json()),
    async start() {
      const tracker = new SwarmkeeperProcess(['tracker', '--json', '--config', file], { env: ofAnotherUser(folder) });
      await tracker.until('it listens', () => tracker.jsonLines.some(({ event }) => event === 'listening'));
      return tracker;
    },
  };
}

async function succeeds(args: readonly string[], env = process.env) {
  const ended = await runSwarmkeeper(args, { env });
  assert.equal(ended.code, 0, ended.stderr);
  return ended;
}

test('the configuration of a tracker is enough to change it, to back it up and to restore it', async () => {
  await using folder = await temporaryFolder();
  const pathOf = (name: string) => join(folder.path, name);
  const search = ['--interface', '127.0.0.1'];
  const content = 'ab'.repeat(20);
  await writeFile(pathOf('token'), 'a-token-that-is-long-enough', { mode: 0o600 });
  await writeFile(pathOf('list'), `${content}\n`);
  const token = `admin-token-file = "${pathOf('token')}"\n`;
  const films = await configure(folder.path, `${token}cluster = "films"\ndata = "${pathOf('films')}"`);
  {
    await using _ = await films.start();
    await succeeds(['admission', 'import', pathOf('list'), ...films.config, ...search]);
    await succeeds(['backup', pathOf('backup'), ...films.config, ...search]);
  }
  await rm(pathOf('films'), { recursive: true });

  // The second one has the default name and the default folder.
  for (const instance of [films, await configure(folder.path, token)]) {
    await succeeds(['restore', pathOf('backup'), ...instance.config], ofAnotherUser(folder.path));
    await using _ = await instance.start();
    await waitFor('a master', async () => (await instance.cluster()).master);
    const { stdout } = await succeeds(['admission', 'import', pathOf('list'), ...instance.config, ...search]);
    assert.match(stdout, /1 were on it already/);
  }

  const etcd = await configure(folder.path, `engine = "etcd"\ndata = "${pathOf('etcd')}"`);
  const { stderr } = await succeeds(['restore', pathOf('backup'), ...etcd.config]);
  assert.match(stderr, /^warning: a restored cluster keeps its own log: remove engine/);
});

describe('`status` shows an instance of this machine that waits for the others', { concurrency: true }, () => {
  const showsWaiting = async (args: readonly string[]) => {
    const { stdout } = await succeeds(['status', ...args]);
    assert.match(stdout, /warning: waiting for 2 more instances/);
  };

  test('if the same user runs it, and only for its own group', async () => {
    await using instance = await startSwarmkeeper({ args: ['--expect', '3'] });
    const [other] = await Promise.all([
      runSwarmkeeper(['status', ...asking(testNetwork())]),
      showsWaiting(asking(instance.network)),
    ]);
    assert.match(other.stderr, /no tracker answers/);
  });

  test('if another user runs it on the port of its group', async () => {
    await using folder = await temporaryFolder();
    const [port] = freePorts(1);
    const network = testNetwork();
    const group = ['--group', formatGroup({ ...network.group, port })];
    const args = ['--expect', '3', '--port', String(port), ...group];
    await using _ = await startSwarmkeeper({ args, network, env: ofAnotherUser(folder.path) });
    await showsWaiting([...group, '--interface', '127.0.0.1']);
  });

  test('if another user runs it with the same configuration file', async () => {
    await using folder = await temporaryFolder();
    const instance = await configure(folder.path, 'expect = 3');
    await using _ = await instance.start();
    await showsWaiting([...instance.config, '--interface', '127.0.0.1']);
  });
});
