import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { launchd } from '../processes/service-managers/launchd.ts';
import { windowsTask } from '../processes/service-managers/windows-task.ts';
import { planService } from './service-plan.ts';

const words = (characters: string) => fc.array(fc.string({ unit: fc.constantFrom(...characters) }), { minLength: 1 });

function unescaped(xml: string): string {
  assert.doesNotMatch(xml, /<|&(?!(lt|gt|amp);)/);
  return xml.replace(/&(\w+);/g, (_, name) => ({ lt: '<', gt: '>', amp: '&' })[name]);
}

/** Splits a command line by the rules that Microsoft documents for CommandLineToArgvW. */
function windowsWords(line: string): string[] {
  const found = [''];
  let isQuoted = false;
  for (const [token, slashes] of line.matchAll(/(\\*)"|./gu)) {
    if (slashes === undefined && token === ' ' && !isQuoted) found.push('');
    else if (slashes === undefined) found[found.length - 1] += token;
    else {
      const isLiteral = slashes.length % 2 === 1;
      found[found.length - 1] += '\\'.repeat(slashes.length >> 1) + (isLiteral ? '"' : '');
      if (!isLiteral) isQuoted = !isQuoted;
    }
  }
  return found;
}

test('an agent of launchd gets its arguments unchanged', async () => {
  await fc.assert(
    fc.property(words('aü "\'\\<>&;%$'), (command) => {
      const [, list] = /<array>(.*)<\/array>/s.exec(launchd().define({ command, environment: {} }))!;
      assert.deepEqual(
        Array.from(list.matchAll(/<string>(.*)<\/string>/g), ([, text]) => unescaped(text)),
        [...command],
      );
    }),
  );
});

test('a task of Windows gets its arguments unchanged', async () => {
  await fc.assert(
    fc.property(words('aü "\'\\<>&;^$'), (args) => {
      const task = windowsTask().define({ command: ['C:\\Program Files\\swarmkeeper.exe', ...args], environment: {} });
      assert.deepEqual(windowsWords(unescaped(/<Arguments>(.*)<\/Arguments>/.exec(task)![1])), [...args]);
    }),
  );
});

test('a task of Windows refuses text that would be replaced', () => {
  for (const text of ['C:\\%TEMP%', 'C:\\$(Arg0)']) {
    assert.throws(() => windowsTask().define({ command: ['a.exe', text], environment: {} }), { code: 'BAD_TEXT' });
  }
});

test('a service gets absolute paths', async () => {
  const config = join(temporaryFolder(), 'peer.toml');
  writeFileSync(config, '[peer]\nport = 6881\n');
  process.chdir(join(config, '..'));
  const { command } = await planService({ config: 'peer.toml', account: undefined });
  assert.deepEqual(command.slice(1), ['peer', `--config=${resolve('peer.toml')}`]);
  process.chdir('/');
});

test('a service gets the proxy variables, but no password', async (t) => {
  t.mock.property(process, 'env', {
    PATH: process.env.PATH,
    HTTPS_PROXY: 'http://a\\b:p@ss@proxy:3128',
    no_proxy: 'lab',
  });
  const { environment } = await planService({ account: undefined });
  assert.deepEqual([environment.https_proxy, environment.no_proxy], ['http://proxy:3128', 'lab']);
});

test('a service that could not work is refused', async (t) => {
  const file = join(temporaryFolder(), 'file');
  writeFileSync(file, '[peer]\nnonsense = 1\n');
  const refuses = (choices: object, message: RegExp) =>
    assert.rejects(planService({ account: undefined, ...choices }), { message });
  await refuses({ config: file }, /unknown option nonsense/);
  await refuses({ keyFile: `${file}.missing` }, /cannot read the key file/);
  await refuses({ downloads: ['/films\nExecStartPre=/bin/false'] }, /control character/);
  await refuses({ account: 'no-such-user' }, /has no user no-such-user/);
  process.env.SWARMKEEPER_KEY = 'a'.repeat(64);
  t.after(() => delete process.env.SWARMKEEPER_KEY);
  await refuses({}, /does not get SWARMKEEPER_KEY/);
});
