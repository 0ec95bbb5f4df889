import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { TEST_CERTIFICATE } from '../../src/peer/discovery/trackers/testing/test-certificate.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { TestSite } from '../../src/sharing/urls/testing/test-site.ts';
import { isRunning } from '../harness/processes.ts';
import { type Ended, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

export const SECRET = 'open-sesame';
export const WITHOUT_PROXY = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/_proxy$/i.test(name)));

export async function openStage(t: TestContext) {
  const processes: SwarmkeeperProcess[] = [];
  // This hook must run before that of `Stage`, which deletes the folder.
  t.after(async () => {
    const peers = processes.flatMap(({ jsonLines }) => jsonLines.filter(({ event }) => event === 'peer-started'));
    const pids = peers.map(({ pid }) => pid as number);
    for (const pid of pids.filter(isRunning)) process.kill(pid, 'SIGKILL');
    await Promise.all(processes.map((each) => each[Symbol.asyncDispose]()));
    await waitFor('the end of the peers', () => !pids.some(isRunning));
  });
  const stage = await Stage.open(t);
  writeFileSync(stage.path('ca.pem'), TEST_CERTIFICATE);
  const run = (args: string[], variables: NodeJS.ProcessEnv = {}) => {
    const env = {
      ...WITHOUT_PROXY,
      SWARMKEEPER_API_PORT: '0',
      NODE_EXTRA_CA_CERTS: stage.path('ca.pem'),
      ...variables,
    };
    processes.push(new SwarmkeeperProcess([...args, '--data', stage.path('data')], { env }));
    return processes.at(-1)!;
  };
  const network = stage.args.filter((arg) => arg !== '--json');
  const get = (args: string[], variables?: NodeJS.ProcessEnv) =>
    run(['get', '-o', stage.path('out'), ...network, ...args], variables);
  const assertHas = (site: TestSite, name = 'file.bin') =>
    assert.ok(readFileSync(stage.path('out', name)).equals(site.bytes), `${name} has other bytes`);
  return { stage, run, get, assertHas };
}

export function assertFails({ code, stdout, stderr }: Ended, message: RegExp): void {
  assert.notEqual(code, 0, stdout);
  assert.match(stderr, message);
  assert.ok(!(stdout + stderr).includes(SECRET), stdout + stderr);
}
