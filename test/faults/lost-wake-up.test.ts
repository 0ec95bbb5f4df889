// Without src/runtime/threads/pool-guard.ts, a program hangs if nothing else uses Node's thread pool after the lost signal.

import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { preloadedLibrary } from '../harness/preloaded-library.ts';
import { missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { SwarmkeeperProcess, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { ROOT } from '../tiers.ts';

type Signal = number | 'exit';

const options = { skip: missingPrograms('cc') };

/** Runs a program once for each signal, all at the same time. Each run must succeed. */
async function loseEach(
  stage: Stage,
  signals: readonly Signal[],
  start: (env: NodeJS.ProcessEnv, name: string) => RunningProcess,
): Promise<void> {
  const LD_PRELOAD = preloadedLibrary(join(import.meta.dirname, 'lost-wake-up.c'), stage.folder);
  const lose = async (signal: Signal) => {
    const SIGNAL_LOST = stage.path(`lost-${signal}`);
    await using program = start({ ...process.env, LD_PRELOAD, LOSE_SIGNAL: `${signal}`, SIGNAL_LOST }, `run-${signal}`);
    const { code, stdout, stderr } = await program.ended();
    assert.equal(code, 0, `signal ${signal}:\n${stdout}${stderr}`);
    // A command sends no signal at its exit.
    assert.equal(existsSync(SIGNAL_LOST), signal !== 'exit', `whether signal ${signal} was lost`);
  };
  await Promise.all(signals.map(lose));
}

test('`send` finishes after a lost wake-up', options, async (t) => {
  const stage = await Stage.open(t);
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
  const key = ['--key-file', stage.path('key')];
  const receiver = stage.run('peer', '--api-port', '0', '--label', 'room', '--downloads', stage.path('in'), ...key);
  await receiver.printed('it listens', ({ event }) => event === 'listening');
  await loseEach(stage, [1, 3, 8, 'exit'], (env, name) => {
    writeFileSync(stage.path(name), name);
    const args = [stage.path(name), '--to', 'room', '--data', stage.path(`data-${name}`), ...key, ...stage.args];
    return new SwarmkeeperProcess(['send', ...args], { env });
  });
});

test('`backup` finishes after a lost wake-up', options, async (t) => {
  const stage = await Stage.open(t);
  await using instance = await startSwarmkeeper();
  const tracker = ['--tracker', `127.0.0.1:${instance.clientPort}`];
  // An instance makes only one backup at a time.
  for (const signal of [1, 4, 'exit'] as const) {
    await loseEach(
      stage,
      [signal],
      (env, name) => new SwarmkeeperProcess(['backup', stage.path(name), ...tracker], { env }),
    );
  }
});

/** The program's own requests to the pool are guarded too, as long as something is open. */
async function loseInLibrary(t: TestContext, opening: string): Promise<void> {
  const stage = await Stage.open(t);
  const program = `
    import { stat } from 'node:fs/promises';
    import { openPeer, startTracker } from ${JSON.stringify(join(ROOT, 'src/index.ts'))};
    await using opened = await ${opening};
    for (let request = 0; request < 200; request++) await stat('/');`;
  await loseEach(stage, [1, 150], (env) => new RunningProcess(process.execPath, ['--eval', program], { env }));
}

test("a program with the library's peer finishes after a lost wake-up", options, async (t) => {
  await loseInLibrary(t, "openPeer({ host: '127.0.0.1', interfaces: ['127.0.0.1'], localDiscovery: false })");
});

test("a program with the library's tracker finishes after a lost wake-up", options, async (t) => {
  await loseInLibrary(t, 'startTracker()');
});
