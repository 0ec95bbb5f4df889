// Follows docs/using/tutorial.md: each command comes from the page.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { otherUserMissing } from '../harness/other-user.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { INSTALL } from '../package/installations/documented-commands.ts';
import { ROOT } from '../tiers.ts';
import { Lan, missingForLan } from './lan.ts';
import { Terminals } from './terminals.ts';

const PAGE = readFileSync(join(ROOT, 'docs/using/tutorial.md'), 'utf8');
const CODE = /\b\d{4} \d{4}\b/;
const skip = otherUserMissing || missingForLan();

test("the commands of the peer's tutorial work for an ordinary user", { skip }, async () => {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open(['anna', 'ben']);
  await using machines = new Terminals(folder.path, lan);
  const blocks = Array.from(PAGE.matchAll(/^```sh\n(.*?)\n```/gms), ([, block]) => block);
  const next = () => blocks.shift() ?? assert.fail('the page has no further commands');
  /** Runs the first line of the next block, and leaves the second one running. */
  const prepareAndStart = async (name: string) => {
    const [preparation, command] = next().split('\n');
    await machines.run(name, preparation);
    return machines.start(name, command);
  };

  // 1. The tests of installations run this command.
  assert.equal(next(), INSTALL);

  // 2 and 3. Share a file, find it and get it
  const share = await prepareAndStart('anna');
  await share.until('it shares', () => share.stdout.includes('magnet:'));
  assert.match(await machines.run('ben', next()), /big\.bin/);
  const slow = machines.start('ben', next());

  // 4. Interrupt and resume
  await waitFor('the first data', async () => (await machines.run('ben', 'find . -name "big.bin*" -size +0')) !== '');
  slow.kill('SIGINT');
  assert.equal((await slow.ended()).code, 1);
  await machines.run('ben', next());
  assert.ok(machines.read('anna', 'big.bin').equals(machines.read('ben', 'big.bin')));
  await machines.interrupt(share);

  // 5 to 8. Send a file to a background peer
  await machines.run('ben', next());
  const stop = blocks.pop()!;
  try {
    const send = await prepareAndStart('anna');
    await send.until('its code', () => CODE.test(send.stdout));
    assert.equal(CODE.exec(await machines.run('ben', next()))?.[0], CODE.exec(send.stdout)![0]);
    send.tell('y');
    await send.until('the offer', () => `${send.stdout}${send.stderr}`.includes('whether to accept'));
    await machines.run('ben', next());
    assert.equal((await send.ended()).code, 0);
    assert.equal(await machines.run('ben', next()), 'Lunch at noon?\n');
  } finally {
    await machines.run('ben', stop);
  }
  assert.deepEqual(blocks, []);
});
