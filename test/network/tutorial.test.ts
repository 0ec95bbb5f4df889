// Follows docs/operating/tutorial.md: each command comes from the page, or from the output that the page points to.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ClusterSchema } from '../../src/api/schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { otherUserMissing } from '../harness/other-user.ts';
import { missingPrograms } from '../harness/programs.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { ROOT } from '../tiers.ts';
import { Lan, missingForLan } from './lan.ts';
import { Terminals } from './terminals.ts';

const NAMES = ['one', 'two', 'three'];
const MAX_WORDS = 900;
const PAGE = readFileSync(join(ROOT, 'docs/operating/tutorial.md'), 'utf8');
const skip = otherUserMissing || missingForLan() || missingPrograms('aria2c');

test('the tutorial is short', () => {
  assert.ok(PAGE.trim().split(/\s+/).length <= MAX_WORDS);
});

test("the tutorial's commands work for an ordinary user", { skip }, async () => {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open(NAMES);
  await using machines = new Terminals(folder.path, lan);
  const page = NAMES.reduce((text, name, i) => text.replaceAll(`192.0.2.${i + 1}`, lan.host(name).address), PAGE);
  const blocks = Array.from(page.matchAll(/^```sh\n(.*?)\n```/gms), ([, block]) => block);
  const next = () => blocks.shift() ?? assert.fail('the page has no further commands');
  const inText = (command: string) => (page.includes(`\`${command}\``) ? command : assert.fail(command));
  const status = (name: string) => machines.run(name, inText('swarmkeeper status'));
  const clusterAt = async (name: string) =>
    ClusterSchema.parse(await (await fetch(`http://${lan.host(name).address}:6969/api/v1/cluster`)).json());
  const allVote = () =>
    waitFor('three living voters on each machine', async () => {
      const clusters = await Promise.all(NAMES.map(clusterAt));
      const isWhole = ({ members }: (typeof clusters)[number]) =>
        members.length === 3 && members.every(({ alive, voter }) => alive && voter);
      return clusters.every((cluster) => isWhole(cluster) && cluster.master !== null && cluster.otherCluster === null);
    });
  const up = async (name: string, command: string) => {
    const process = machines.start(name, command);
    await process.until('it runs', () => process.stdout.includes('Press Ctrl-C'));
    return process;
  };

  // 1. Start the cluster
  const first = await up('one', next());
  await machines.run('one', next());
  const join1 = next();
  const others = await Promise.all([up('two', join1), up('three', join1)]);
  await allVote();
  const shown = await machines.run('three', next());
  assert.match(shown, /^one +master/m);
  assert.doesNotMatch(shown, /warning/);

  // 2. Publish a file
  assert.match(shown, /^ {2}swarmkeeper publish FILE$/m);
  await first.until('`up` says the same', () => first.stdout.includes('swarmkeeper publish FILE'));
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(async () => void (await machines.run('two', 'swarmkeeper stop')));
  const published = await machines.run('two', next());
  const sha1 = /^ {2}sha1 +(\w{40})$/m.exec(published)?.[1] ?? assert.fail(published);
  const contents = next();
  const hasSeeder = async () => /^sample\.bin .*:\d\d +[1-9] /m.test(await machines.run('two', contents));
  assert.ok(await hasSeeder());

  // 3. Cut the power
  await machines.cutPower('one');
  await machines.run('three', next().replace('SHA1', sha1));
  assert.ok(machines.read('two', 'sample.bin').equals(machines.read('three', 'sample.bin')));
  assert.match(await status('three'), /^warning: one is dead/m);

  // 4. Replace the machine
  await machines.replace('one');
  await machines.run('two', next());
  const replacement = await up('one', next());
  await replacement.until('it has joined', () => replacement.stdout.includes('is the master now'));
  await machines.run('one', next());
  await allVote();
  assert.doesNotMatch(await status('one'), /warning/);

  // 5 and 6. Make a backup, and restore it
  await machines.run('two', next());
  await Promise.all([replacement, ...others].map((each) => machines.interrupt(each)));
  const advice = await machines.run('two', next());
  const restored = await up('two', next());
  const joining = (name: string) =>
    new RegExp(`^ {2}${name}: .*\`(.*)\`$`, 'm').exec(advice)?.[1] ?? assert.fail(advice);
  const joined = await Promise.all(['one', 'three'].map((name) => up(name, joining(name))));
  await allVote();
  assert.doesNotMatch(await status('three'), /warning/);
  await waitFor('the seeder', hasSeeder);
  assert.deepEqual(blocks, []);

  // The next day
  await Promise.all([restored, ...joined].map((each) => machines.interrupt(each)));
  await Promise.all(NAMES.map((name) => up(name, inText('swarmkeeper up --lan'))));
  await allVote();
  assert.match((await clusterAt('two')).members.find(({ name }) => name === 'two')!.launch!.data, /restored-/);
});
