import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { SettingsFile } from '../../src/sharing/base/data-folder/settings-file.ts';
import { DEFAULT_SETTINGS } from '../../src/sharing/base/settings.ts';
import { freePorts } from '../harness/free-ports.ts';
import { runSwarmkeeper, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

const MAGNET = `magnet:?xt=urn:btih:${'7'.repeat(40)}`;

async function open(t: TestContext) {
  // Before the hook of the stage, which deletes the peer's folder.
  t.after(() => stop());
  const stage = await Stage.open(t);
  const data = ['--data', stage.path('data')];
  const env = { ...process.env, SWARMKEEPER_API_PORT: '0' };
  const stop = () => runSwarmkeeper(['stop', ...data]);
  const attempt = (args: string[], variables = {}) =>
    runSwarmkeeper([...args, ...stage.args, ...data], { env: { ...env, ...variables } });
  /** Starts the peer with a command, and returns its status after stopping it. */
  const statusAfter = async (args: string[], variables = {}) => {
    if (args.includes('--background')) {
      const { code, stderr } = await attempt(args, variables);
      assert.equal(code, 0, stderr);
      return await statusThenStop();
    }
    await using peer = new SwarmkeeperProcess([...args, ...stage.args, ...data], { env: { ...env, ...variables } });
    await peer.until('its start', () => peer.stdout.includes('"listening"'));
    return await statusThenStop();
  };
  const statusThenStop = async () => {
    const { port } = JSON.parse(readFileSync(stage.path('data/peer/api.json'), 'utf8'));
    const status = await (await fetch(`http://127.0.0.1:${port}/api/v1/peer`)).json();
    await stop();
    return status;
  };
  const saved = () => new SettingsFile(stage.path('data/peer')).read();
  return { stage, attempt, statusAfter, saved };
}

test('every start has the settings that any earlier start was given', async (t) => {
  const { stage, statusAfter, saved } = await open(t);
  const [port] = freePorts(1);
  await stage.write('task', 100);
  const get = ['get', MAGNET, '--peer', '127.0.0.1:9', '-o', stage.path('in'), '--background'];
  await statusAfter(['peer', '--label', 'lab', '--downloads', stage.path('films'), '--seed-time', '2h']);
  await statusAfter(['peer', '--background', '--upload-rate', '1M', '--seed-ratio', '1.5']);
  // On `get`, the seeding limits belong to the item.
  await statusAfter([...get, '--port', String(port), '--seed-ratio', '9', '--seed-time', '9d']);
  await statusAfter(['share', stage.path('task'), '--background', '--download-rate', '2M']);
  for (const start of [['peer'], ['peer', '--background']]) {
    assert.partialDeepStrictEqual(await statusAfter(start), {
      port,
      downloads: stage.path('films'),
      rates: { upload: 2 ** 20, download: 2 ** 21 },
      machine: { labels: ['lab'] },
      settings: { seedRatio: 1.5, seedSeconds: 7_200 },
    });
  }
  const { rates } = await statusAfter(['peer', '--upload-rate', '0']);
  assert.deepEqual(rates, { upload: null, download: 2 ** 21 });
  await statusAfter(['peer', '--background', '--fresh', '--seed-time', '90m']);
  assert.deepEqual(saved(), { ...DEFAULT_SETTINGS, seedSeconds: 5_400 });
});

test('a setting from a file, a variable or a unit counts for one start, and is not saved', async (t) => {
  const { stage, statusAfter, saved } = await open(t);
  const config = stage.path('peer.toml');
  writeFileSync(config, '[peer]\nlabel = ["a", "b"]\nseed-time = "1h"\n');
  for (const start of [['peer'], ['peer', '--background']]) {
    const { machine, rates, settings } = await statusAfter([...start, '--config', config], {
      SWARMKEEPER_UPLOAD_RATE: '1M',
    });
    assert.deepEqual([machine.labels, rates.upload, settings.seedSeconds], [['a', 'b'], 2 ** 20, 3_600]);
    assert.deepEqual(settings.configured.toSorted(), ['labels', 'seedSeconds', 'uploadRate']);
  }
  const { settings } = await statusAfter(['peer', '--label', 'unit'], { NOTIFY_SOCKET: stage.path('notify') });
  assert.deepEqual(settings.configured, ['labels']);
  assert.deepEqual(saved(), DEFAULT_SETTINGS);
});

test('a start that fails saves nothing, and names a saved setting that is the cause', async (t) => {
  const { stage, attempt, statusAfter, saved } = await open(t);
  const [port] = freePorts(1);
  await statusAfter(['peer', '--port', String(port)]);
  await stage.write('file', 1);
  const inFile = await attempt(['peer', '--label', 'lab', '--downloads', stage.path('file/films')]);
  await using other = createServer().listen(port, '127.0.0.1');
  await once(other, 'listening');
  const taken = await attempt(['peer', '--background', '--label', 'lab']);
  assert.deepEqual([inFile.code, taken.code], [1, 1]);
  assert.match(taken.stderr, /is your peer's saved setting/);
  assert.deepEqual(saved(), { ...DEFAULT_SETTINGS, port });

  new SettingsFile(stage.path('data/peer')).replace({ downloads: [stage.path('file/films')] });
  assert.match((await attempt(['peer'])).stderr, /cannot use the saved download folder/);
});
