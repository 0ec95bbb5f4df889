import assert from 'node:assert/strict';
import { test } from 'node:test';
import { otherUserMissing } from '../harness/other-user.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { Lan, missingForLan } from '../network/lan.ts';
import { Terminals } from '../network/terminals.ts';

test('--wait-for counts another machine, once, and not this one', {
  skip: otherUserMissing || missingForLan(),
}, async () => {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open(['one', 'two']);
  await using machines = new Terminals(folder.path, lan);
  const up = machines.start('one', 'swarmkeeper up --lan');
  await up.until('it runs', () => up.stdout.includes('Press Ctrl-C'));
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(async () => void (await machines.run('one', 'swarmkeeper stop')));
  await machines.run('one', 'head -c 1M /dev/urandom > image');

  const waiting = machines.start('one', 'swarmkeeper publish image --wait-for 1');
  const [, url] = await waiting.until('it waits', () => /torrent +(\S+)\nWaiting/.exec(waiting.stdout));
  const clients = ['a', 'b'].map((name) => machines.start('two', `swarmkeeper get ${url} -o ${name} --json`));
  const { code, stdout, stderr } = await waiting.ended();
  assert.equal(code, 0, stderr);
  assert.match(stdout, /image is seeded by 1 other machine\.\n$/);

  for (const each of clients) await each.until('it seeds', () => each.jsonLines.some(({ event }) => event === 'done'));
  const greedy = await machines.start('one', 'swarmkeeper publish image --wait-for 2 --timeout 1s').ended();
  assert.equal(greedy.code, 1);
  assert.match(greedy.stderr, /the time is up, and image is seeded by 1 other machine\./);
});
