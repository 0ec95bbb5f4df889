import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { test } from 'node:test';
import { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

const MIB = 1024 * 1024;

test('`get` says how much it reused, in text and in JSON', async (t) => {
  const stage = await Stage.open(t);
  const share = async () => {
    const { process, shared } = await stage.share(stage.path('trip'));
    return { process, magnet: `${shared[0].magnet}&x.pe=127.0.0.1:${shared[0].port}` };
  };
  await stage.write('trip/one', 2 * MIB);
  const first = await share();
  const whole = await stage.get(first.magnet, 'out');
  assert.deepEqual([whole.fetched, whole.reused], [2 * MIB, 0]);
  await first.process[Symbol.asyncDispose]();

  await rename(stage.path('trip/one'), stage.path('trip/two'));
  const second = await share();
  const renamed = await stage.get(second.magnet, 'out');
  assert.deepEqual([renamed.fetched, renamed.reused], [0, 2 * MIB]);
  await second.process[Symbol.asyncDispose]();

  await stage.write('trip/new', 2_048);
  const options = [...stage.args.filter((arg) => arg !== '--json'), '--data', stage.path('data'), '--no-seed'];
  await using get = new SwarmkeeperProcess(['get', (await share()).magnet, '-o', stage.path('out'), ...options]);
  assert.match((await get.ended()).stdout, /trip \(3\) .* done: [\d.]+ s, 2\.0 KiB fetched, 2\.0 MiB reused/);
  await stage.assertSame('trip', 'out/trip (3)');
});
