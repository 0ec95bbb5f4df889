import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../../test/harness/start-swarmkeeper.ts';
import { allArguments, withConfigOption } from '../../options/configuration.ts';
import { singleInstanceCommand } from '../instance-options.ts';
import { startOptions } from './start-options.ts';

async function optionsOf(typed: string[], environment = {}): Promise<string[]> {
  const command = withConfigOption(singleInstanceCommand('tracker'));
  const all = await allArguments(command, typed, environment);
  return startOptions({ command, typed, all }, environment).map((words) => words.join(' '));
}

test('repeats what was typed or set by variables, with absolute paths', async () => {
  const typed = ['--private', '--data=my films', '--json', '--member', 'a', '--member', 'b', '--key-file', '~/k'];
  assert.deepEqual(await optionsOf(typed, { SWARMKEEPER_PORT: '7000' }), [
    '--port 7000',
    '--private',
    `--data ${resolve('my films')}`,
    '--member a',
    '--member b',
    `--key-file ${join(homedir(), 'k')}`,
  ]);
});

test('names the configuration file, and repeats none of its settings', async () => {
  await using folder = await temporaryFolder();
  const file = join(folder.path, 'a.toml');
  writeFileSync(file, '[tracker]\nport = 7000\ndata = "/films"\nstats-path = "/secret"\n');
  const expected = [`--config ${file}`];
  assert.deepEqual(await optionsOf(['--config', file]), expected);
  assert.deepEqual(await optionsOf([], { SWARMKEEPER_CONFIG: file }), expected);
});

test('leaves out the secrets in values', async () => {
  const options = await optionsOf([
    '--announce-url=https://example.org/announce.php?authkey=secret&pid=KEY',
    '--stats-path=/secret',
    '--redirect-url=https://me:secret@example.org/',
    '--peer-pages=http://me:secret@127.0.0.1:7070/',
  ]);
  assert.equal(options.length, 4);
  assert.doesNotMatch(options.join(), /secret/);
});
