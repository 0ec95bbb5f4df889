// `script` gives the demo a real terminal.

import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { test } from 'node:test';
import type { Cluster } from '../../src/api/schemas.ts';
import { warningsOf } from '../../src/api/warnings/cluster-warnings.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { childrenOf, isRunning } from '../../test/harness/processes.ts';
import { missingPrograms } from '../../test/harness/programs.ts';
import { RunningProcess } from '../../test/harness/running-process.ts';
import { MADE_UP_SHA1 } from '../traffic.ts';
import { DemoTerminal, MAIN } from './testing/demo-terminal.ts';

const skip = missingPrograms('script');
const ARROW_UP = '\x1b[A';
const CTRL_C = '\x03';

test('a viewer controls the cluster with keys', { skip }, async (t) => {
  await using terminal = new DemoTerminal();
  await terminal.ready();

  await t.test('a made-up peer comes and goes', () => seeChanges(terminal));

  await t.test('nothing dies before k, and an arrow is not the key a', async () => {
    assert.match(await terminal.press(`${ARROW_UP}r`), /no dead instance.*3 of 3/s);
  });

  await t.test('a second k waits for the election, and loses the majority', async () => {
    const text = await terminal.press('kk', 2);
    assert.match(text, /Killed.*elected.*One more kill.*Killed.*majority is lost.*Press r/s);
    assert.match(await terminal.press('k'), /no master to kill.*Press r/s);
    assert.match(await terminal.press('a'), /cannot join.*Press r/s);
    await waitFor('the page to show no master', async () => (await get<Cluster>(terminal, 'cluster')).master === null);
  });

  await t.test('r restores the majority, and the changes resume', async () => {
    assert.match(await terminal.press('r'), /Master: tracker.*2 of 3/s);
    await seeChanges(terminal);
  });

  await t.test("the keys wait while an instance from the page's warning runs", async () => {
    const deadOnes = async () => warningsOf(await get<Cluster>(terminal, 'cluster')).filter(({ dead }) => dead);
    const [{ advice }] = await deadOnes();
    const { command } = advice.find((part) => part.command);
    await using outsider = new RunningProcess('sh', ['-c', `exec ${command} --json`]);
    await outsider.until('its port', () => outsider.stdout.includes('listening'));
    const { clientPort } = JSON.parse(outsider.stdout.split('\n')[0]);
    await waitFor('the cluster to know it', async () => {
      const { members } = await get<Cluster>(terminal, 'cluster');
      return members.some((member) => member.alive && member.clientPort === clientPort);
    });
    for (const key of 'hkra') assert.match(await terminal.press(key), /runs outside the demo/);
    outsider.kill('SIGKILL');
    await outsider.ended();
    assert.match(await terminal.press('h'), /2 of 3/);
  });

  await t.test('a new instance replaces a dead one, and so does a spare', async () => {
    assert.match(await terminal.press('a'), /has replaced.*3 of 3/s);
    assert.match(await terminal.press('A'), /Spare: +tracker-5/);
    assert.match(await terminal.press('k'), /has replaced.*3 of 3/s);
    assert.equal(readdirSync(terminal.folder).filter((name) => name.startsWith('tracker-')).length, 3);
  });

  await t.test('the address follows the master, even if that is killed from outside', async () => {
    const { name, pid } = await get<{ name: string; pid: number }>(terminal, 'settings');
    process.kill(pid, 'SIGKILL');
    assert.match(await terminal.press(''), new RegExp(`${name} has ended.*2 of 3`, 's'));
    const { self, master } = await get<Cluster>(terminal, 'cluster');
    assert.equal(self, master);
    await seeChanges(terminal);
    assert.match(await terminal.press('r'), /3 of 3/);
  });

  await t.test('waiting keys and instances have limits', async () => {
    assert.match(await terminal.press('a'.repeat(50), 3), /ignores further ones/);
    assert.match(await terminal.press('a'), /Starting tracker-9.*7 of 7/s);
    assert.match(await terminal.press('a'), /at most 7 instances/);
  });

  await t.test('q leaves nothing behind, even while a page is open', async () => {
    const events = await fetch(`${terminal.url}api/v1/events`);
    const broken = assert.rejects(events.text());
    await assertQuits(terminal, 'kq');
    await broken;
  });
});

test('Ctrl-C during the start leaves nothing behind', { skip }, async () => {
  await using terminal = new DemoTerminal();
  await waitFor('three instances', async () => (await childrenOf(terminal.pid)).length >= 3);
  await assertQuits(terminal, CTRL_C);
});

test('closing the terminal leaves nothing behind', { skip }, async () => {
  await using terminal = new DemoTerminal();
  await terminal.ready();
  const children = await childrenOf(terminal.pid);
  await terminal.close();
  assert.deepEqual(children.filter(isRunning), []);
  assert.ok(!existsSync(terminal.folder));
});

test('without a terminal, the demo starts nothing and says what to do', async () => {
  await using demo = new RunningProcess(process.execPath, [MAIN, '--interactive']);
  const { code, stdout, stderr } = await demo.ended();
  assert.match(stderr, /not a terminal.*--keep/s);
  assert.equal(stdout, '');
  assert.equal(code, 2);
});

async function assertQuits(terminal: DemoTerminal, keys: string): Promise<void> {
  const children = await childrenOf(terminal.pid);
  await terminal.press(keys, 0);
  const { code, modesBefore, modesAfter } = await terminal.ended();
  assert.equal(code, 0);
  assert.equal(modesAfter, modesBefore);
  assert.deepEqual(children.filter(isRunning), []);
  assert.ok(!existsSync(terminal.folder));
}

async function seeChanges(terminal: DemoTerminal): Promise<void> {
  for (const expected of [1, 0, 1]) {
    await waitFor(`${expected} made-up peers`, async () => {
      const { leechers = 0 } = await get<{ leechers?: number }>(terminal, `contents/${MADE_UP_SHA1}`);
      return leechers === expected;
    });
  }
}

async function get<Reply>(terminal: DemoTerminal, route: string): Promise<Reply> {
  const response = await fetch(`${terminal.url}api/v1/${route}`);
  return (await response.json()) as Reply;
}
