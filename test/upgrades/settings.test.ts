import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { freePorts } from '../harness/free-ports.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { programOf, releaseOf } from './releases.ts';

test('the options and names that 0.8.0 kept become the settings of every start', async (t) => {
  // Before the hook of the stage, which deletes the peer's folder.
  t.after(() => run(['stop']));
  const stage = await Stage.open(t);
  const program = await programOf(releaseOf('0.8.0'));
  const run = async (args: string[], options = {}) => {
    const { code, stderr } = await runSwarmkeeper([...args, '--data', stage.path('data')], options);
    assert.equal(code, 0, stderr);
  };
  const note = () => JSON.parse(readFileSync(stage.path('data/peer/api.json'), 'utf8'));
  const ask = async (path: string, init?: RequestInit) =>
    await (await fetch(`http://127.0.0.1:${note().port}/api/v1/${path}`, init)).json();
  const [port] = freePorts(1);
  const downloadFolders = [stage.path('films'), stage.path('music')];
  const settings = [`--port=${port}`, '--label=lab', '--upload-rate=1M', '--download-rate=500'];
  const others = ['--api-port=0', '--encryption=require', ...stage.args];
  const folders = downloadFolders.map((folder) => `--downloads=${folder}`);
  await run(['peer', '--background', ...settings, ...folders, ...others], { program });
  const headers = { 'content-type': 'application/json' };
  await ask('peer/machine', { method: 'PATCH', headers, body: '{"name":"anna"}' });
  await run(['stop']);

  const rates = { upload: 2 ** 20, download: 512_000 };
  const expected = { port, downloadFolders, rates, machine: { name: 'anna', labels: ['lab'] } };
  await run(['peer', '--background']);
  assert.partialDeepStrictEqual(await ask('peer'), expected);
  assert.partialDeepStrictEqual(note().settings, { '--encryption': 'require', '--host': '127.0.0.1' });
  await run(['stop']);

  const plain = stage.run('peer', '--api-port', '0');
  await plain.until('its start', () => plain.stdout.includes('"listening"'));
  assert.partialDeepStrictEqual(await ask('peer'), expected);
  await run(['stop']);
});
