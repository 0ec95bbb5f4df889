import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { appOf } from '../../api/testing/test-app.ts';
import { checkOptions } from './checked-options.ts';
import { singleInstanceCommand } from './instance-options.ts';

async function check(url: string, ...args: string[]): Promise<void> {
  const command = singleInstanceCommand('tracker');
  command.exitOverride().configureOutput({ outputError() {} });
  command.parse(['--announce-url', '?pid=KEY', '--announce-url', url, ...args], { from: 'user' });
  await checkOptions(command.opts(), command);
}

test('refuses a shape that would hide any route or page', async () => {
  await using app = await appOf(new MemoryTracker());
  const routes = [...app.printRoutes({ commonPrefix: false }).matchAll(/^[├└]── (\/[\w./-]+)/gm)].map(
    ([, path]) => path,
  );
  assert.ok(routes.includes('/metrics'));
  const paths = [...routes.filter((path) => !/^\/(?:announce|scrape)$/.test(path)), '/users', '/theme.js', '//api/'];
  for (const path of paths)
    await assert.rejects(check(`http://host${path}?uk=KEY`), /needs this path|would hide/, path);
  await assert.rejects(check('/contents/KEY'), /needs this path/);
});

test('refuses a shape that would hide the statistics, wherever they are', async () => {
  await assert.rejects(check('/KEY', '--stats-path', '/my-secret-statistics'), /would hide the statistics/);
  await assert.rejects(check('/bt/announce?uk=KEY', '--stats-path', '/bt/scrape'), /would hide the statistics/);
  await check('/stats?uk=KEY', '--stats-path', '/numbers');
});

test('does not repeat a real passkey that was pasted', async () => {
  const message = /^error: cannot use --announce-url 'https:\/\/host\/sq\/\*\*\*\/announce': write KEY once/;
  await assert.rejects(check(`https://host/sq/${'c0ffee'.repeat(5)}/announce`), { message });
});
