// `send` without a key: what its user must answer, and what the recipient knows until then.

import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { runSwarmkeeper, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

const HOW = /`swarmkeeper keygen --out send\.key`.*`swarmkeeper key send\.key`/;

async function openPair(t: TestContext) {
  const stage = await Stage.open(t);
  for (const name of ['taxes', 'marks']) await stage.write(name, 1_000);
  const own = ['--data', stage.path('pc'), '--downloads', stage.path('in')];
  const peer = stage.run('peer', '--api-port', '0', '--label', 'desk', ...own);
  await peer.printed('it listens', ({ event }) => event === 'listening');
  const send = (stdin: 'ignore' | 'pipe', ...args: string[]) => {
    const all = ['send', stage.path('taxes'), ...args, '--to', 'desk', '--data', stage.path('data'), ...stage.args];
    const command = new SwarmkeeperProcess(all, { stdin });
    t.after(() => command[Symbol.asyncDispose]());
    return command;
  };
  const accept = (...args: string[]) => runSwarmkeeper(['accept', ...args, '--data', stage.path('pc')]);
  return { stage, peer, send, accept };
}

test('without an answer, no name leaves, and the error says how to make a key', async (t) => {
  const { stage, peer, send } = await openPair(t);
  for (const [code, ...args] of [['NOT_CONFIRMED'], ['NEEDS_KEY', '--background']]) {
    const command = send('ignore', ...args);
    assert.equal((await command.ended()).code, 1);
    const error = command.jsonLines.at(-1)!;
    assert.equal(error.code, code);
    assert.match(String(error.message), HOW);
  }
  assert.ok(!existsSync(stage.path('data/peer')), 'no background peer was started');
  assert.doesNotMatch(peer.stdout, /taxes/);
});

test('one answer admits a machine to all paths of the command', async (t) => {
  const { stage, peer, send, accept } = await openPair(t);
  const command = send('pipe', stage.path('marks'));
  const { code } = await command.printed('the question', ({ event }) => event === 'confirm');
  await peer.printed('the same code', (line) => line.event === 'code' && line.code === code);
  assert.match((await accept()).stdout, new RegExp(`^Code ${code}: .* wants to send you something.*\n$`));
  const listed = await accept('--json');
  assert.equal(listed.stdout, '', 'a program takes each line for an offer');
  assert.ok(listed.stderr.includes(String(code)), listed.stderr);
  assert.doesNotMatch(peer.stdout, /taxes|marks/);
  command.tell('y');
  await peer.until('both offers', () => peer.jsonLines.filter(({ event }) => event === 'offer').length === 2);
  assert.equal((await accept('--all')).code, 0);
  assert.equal((await command.ended()).code, 0);
  assert.equal(command.jsonLines.filter(({ event }) => event === 'confirm').length, 1);
  assert.equal(globSync(stage.path('in/*/{taxes,marks}')).length, 2);
});
