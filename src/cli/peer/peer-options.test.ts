import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { allArguments } from '../options/configuration.ts';
import { kibPerSecond } from '../options/option-values.ts';
import { peerRunningCommand } from './peer-options.ts';
import { peerSettings, settingArguments } from './peer-settings.ts';

/** Returns the arguments that the background peer would get. */
async function passedOn(args: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<string[]> {
  const command = peerRunningCommand('peer').exitOverride();
  command.configureOutput({ writeErr: () => {} });
  command.parse(await allArguments(command, args, environment), { from: 'user' });
  return settingArguments(peerSettings(command, null, 'given'));
}

function configured(line: string): NodeJS.ProcessEnv {
  const file = join(temporaryFolder(), 'peer.toml');
  writeFileSync(file, `[peer]\n${line}\n`);
  return { SWARMKEEPER_CONFIG: file };
}

test('a rate has a unit, or means KiB per second', () => {
  const spellings: [number, string[]][] = [
    [0, ['0', '0M', '0.0 MiB/s']],
    [1, ['1', '1K', '1kB', '8kbit']],
    [500, ['500', '0500', '500k', '500KiB']],
    [1_536, ['1.5M', '1.5 MiB/s']],
    [10_240, ['10M', '10m', '10M/s', '10\u00a0MiB', '10M\r']],
    [9_766, ['10MB', '10 MB/s', '10MBps', '80Mbit', '80 MBit/s', '80Mbps', '0.08gbit']],
    [2 ** 20, ['1G', '1GiB']],
    [Number.MAX_SAFE_INTEGER, [String(Number.MAX_SAFE_INTEGER)]],
  ];
  for (const [kib, texts] of spellings) {
    for (const text of texts) assert.equal(kibPerSecond(text), kib, text);
  }
});

test('a rate that is unclear or out of range is refused with advice', () => {
  for (const text of ['10Mb', '10mb', '10 Mb/s', '10Mib']) {
    assert.throws(() => kibPerSecond(text), /Write 10M for bytes, or 10Mbit for bits/, text);
  }
  const outOfRange = ['0.5K', '1kbit', '-1M', `${'9'.repeat(400)}G`];
  for (const text of ['', 'M', '1.5', '1,5M', '1,000K', '1e3', '10X', '10M/h', '9600bps', ...outOfRange]) {
    assert.throws(() => kibPerSecond(text), /such as 500K/, text);
  }
});

for (const direction of ['upload', 'download']) {
  const key = `${direction}-rate`;
  const variable = `SWARMKEEPER_${direction.toUpperCase()}_RATE`;

  test(`--${key} means the same as an argument, a variable, a line of a file and a saved option`, async () => {
    const saved = [`--${key}=10240`];
    assert.deepEqual(await passedOn([`--${key}`, '10M']), saved);
    assert.deepEqual(await passedOn([], { [variable]: '10M' }), saved);
    assert.deepEqual(await passedOn([], configured(`${key} = "10M"`)), saved);
    assert.deepEqual(await passedOn([], configured(`${key} = 10240`)), saved);
    assert.deepEqual(await passedOn(saved), saved);
  });

  test(`a wrong --${key} is reported with its source`, async () => {
    await assert.rejects(passedOn([], { [variable]: '10Mb' }), /Set by SWARMKEEPER_\w+\. Mb can mean/);
    await assert.rejects(passedOn([], configured(`${key} = "10Mb"`)), /line 2\. Mb can mean/);
    await assert.rejects(passedOn([], configured(`${key} = 10M`)), /line 2: .*put text in quotes/);
  });
}
