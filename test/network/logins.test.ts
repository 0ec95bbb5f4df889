// Two users have peers on each machine. `sim/swarm/stories/logins.sim.system.test.ts` has the rules; these are the commands.

import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingPrograms } from '../harness/programs.ts';
import { SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { Lan, missingForLan } from './lan.ts';

const skip = missingForLan() || missingPrograms('curl');
const HOSTS = { teacher: 'desk', colleague: 'desk', anna: 'pc', ben: 'pc' };

test('a private file reaches one chosen login, and its answer only the sender', { skip }, async (t) => {
  const stage = await Stage.open(t);
  await using lan = await Lan.open(['desk', 'pc']);
  await using running = new AsyncDisposableStack();
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()), { mode: 0o600 });
  await stage.write('marks', 100);
  const run = (user, ...args) => {
    const named = ['--uts', 'sh', '-c', 'hostname "$0" && exec "$@"', HOSTS[user], SWARMKEEPER];
    const own = ['--data', stage.path(user), '--key-file', stage.path('key')];
    return running.use(lan.run(HOSTS[user], 'unshare', [...named, ...args, ...own]));
  };
  const urls = {};
  const logIn = async (user) => {
    const peer = run(user, 'peer', '--json', '--api-port', '0', '--downloads', stage.path(`${user}-in`));
    urls[user] = await peer.until('it listens', () => peer.jsonLines.find(({ url }) => url)?.url);
  };
  const send = (user, to, ...options) => run(user, 'send', stage.path('marks'), '--to', to, ...options).ended();
  const holders = () => Object.keys(HOSTS).filter((user) => globSync(stage.path(`${user}-in/*/marks`)).length > 0);
  await Promise.all(['anna', 'ben', 'colleague'].map(logIn));

  const refusals = [await send('teacher', 'pc'), await send('colleague', 'pc', '--background')];
  for (const { code, stderr } of refusals) {
    assert.equal(code, 1);
    assert.match(stderr, /pc: 2 logins run a peer there/);
  }
  assert.deepEqual(holders(), []);
  const chosen = await send('teacher', /--to (\S+)/.exec(refusals[0].stderr)[1], '--keep-edits');
  assert.equal(chosen.code, 0, chosen.stderr);
  const [pupil, ...others] = holders();
  assert.deepEqual(others, []);

  const api = async (method, route) => {
    const curl = lan.run('pc', 'curl', ['-sf', '--noproxy', '*', '-X', method, `${urls[pupil]}api/v1/${route}`]);
    return (await curl.ended()).stdout;
  };
  const [{ id }] = JSON.parse(await api('GET', 'contents')).contents;
  await api('POST', `contents/${id}/hand-in`);
  await waitFor('the reason', async () => /somebody else is logged in/.test(await api('GET', 'contents')));
  await logIn('teacher');
  await waitFor('the answer', () => holders().includes('teacher'));
  assert.deepEqual(holders(), ['teacher', pupil]);
});
