import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { API_DEFAULTS } from '../../api/tracker/api-settings.ts';
import { joinCommandOf } from '../../api/tracker/join-command.ts';
import { SILENT } from '../../runtime/logger.ts';
import { DEFAULTS } from '../../tracker/base/configuration.ts';
import { flagOf } from '../options/flags.ts';
import { TRACKER_FLAGS } from '../options/instance-flags.ts';
import { checkOptions } from './checked-options.ts';
import { passedOnArguments, singleInstanceCommand } from './instance-options.ts';
import { reloadableOf, resolveConfiguration } from './resolve-configuration.ts';

function parse(line = '') {
  const words = line.split(' ').filter(Boolean);
  return singleInstanceCommand('tracker').exitOverride().parse(words, { from: 'user' });
}

async function resolve(line = '') {
  const command = parse(line);
  const files = await checkOptions(command.opts(), command);
  return resolveConfiguration(command.opts(), {
    command,
    files,
    folder: '/data',
    logging: SILENT,
    operatorToken: 'token',
  });
}

test('without options, the command line has the same defaults as the library', async () => {
  const { configuration, api } = await resolve();
  const { launch: _, rules: __, ...member } = DEFAULTS.member;
  assert.partialDeepStrictEqual(configuration.member, member);
  assert.deepEqual(configuration.serving, DEFAULTS.serving);
  assert.deepEqual(configuration.webSockets, DEFAULTS.webSockets);
  assert.partialDeepStrictEqual(api, API_DEFAULTS);
});

test('converts units, and keeps the default of a limit that is not given', async () => {
  const { member, serving } = (await resolve('--replace-after 5 --keep-log 2 --address-peers 7')).configuration;
  assert.equal(member.replaceAfterMs, 5_000);
  assert.equal(member.keepLogBytes, 2_097_152);
  assert.deepEqual(serving.sourceLimits, { peers: 7, peersPerContent: 1_000 });
});

test('a reload applies every flag that says so', () => {
  const read = new Set();
  const recording = (suffix) => new Proxy({}, { get: (_, name) => read.add(name + suffix) });
  reloadableOf(recording(''), recording('File'));
  const applied = parse().options.filter((option) => flagOf(option, TRACKER_FLAGS).onReload === 'applied');
  assert.ok(applied.length > 0);
  for (const option of applied) assert.ok(read.has(option.attributeName()), `reloadableOf ignores ${option.long}`);
});

test('the command that adds an instance repeats the shared flags, without secrets', async () => {
  const shapes =
    '--announce-url /sq/KEY/announce --announce-url https://example.org/announce.php?authkey=secret&pid=KEY';
  for (const [line, end] of [
    ['--keep-log 2 --stats-path /secret --commit majority --cluster films', '--interval 1800'],
    ['--interval 60 --election-timeout 300', '--election-timeout 300 --interval 60'],
    [
      `--private ${shapes} --commit all --election-timeout 900 --replace-after 5`,
      '--election-timeout 900 --replace-after 5 --commit all --private ' +
        '--announce-url "/sq/KEY/announce" --announce-url "/announce.php?pid=KEY" --interval 1800',
    ],
  ]) {
    const tracker = Object.assign(new MemoryTracker(), { settings: (await resolve(line)).configuration });
    assert.equal(joinCommandOf(tracker).split(/ --member \S+ /)[1], end);
  }
});

test('no flag for a key, a token or a login lacks its secret, or is repeated to strangers', () => {
  const flags = Object.entries(TRACKER_FLAGS).filter(([usage]) => /key|token|login|password/.test(usage));
  assert.ok(flags.length > 0);
  for (const [usage, flag] of flags) assert.ok(flag.secret && !flag.isSameEverywhere, usage);
});

test('`up` passes on the given flags, except those that it sets itself', () => {
  const command = parse('--port 1 --name a --json --viewer ::1 --viewer 127.0.0.1 --group 239.1.2.3:4 --member ::1');
  assert.equal(passedOnArguments(command).join(' '), '--group 239.1.2.3:4 --viewer ::1 --viewer 127.0.0.1');
});
