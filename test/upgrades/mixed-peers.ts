import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { SWARMKEEPER, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { programOf, type Release } from './releases.ts';

export type Age = 'old' | 'new';

export const DIRECTIONS = [
  ['old', 'new'],
  ['new', 'old'],
] as const;

/** Two machines with a data folder each. `old` runs an earlier release, and `new` runs this checkout. */
export interface MixedPeers extends AsyncDisposable {
  readonly stage: Stage;
  /** Starts a command in the stage's network. Disposing of the machines kills it. */
  run(machine: Age, command: string, ...args: string[]): SwarmkeeperProcess;
  /** Starts a command that talks only to the machine's running peer. */
  control(machine: Age, command: string, ...args: string[]): SwarmkeeperProcess;
  /** Starts `peer`, and waits until it listens. */
  peer(machine: Age, ...args: string[]): Promise<SwarmkeeperProcess>;
  /** Returns what `list --json` prints. */
  list(machine: Age): Promise<Record<string, unknown>[]>;
  /** From now on, the commands of `old` run this checkout. */
  upgrade(): void;
}

export async function mixedPeers(t: TestContext, release: Release): Promise<MixedPeers> {
  const programs = { old: await programOf(release), new: SWARMKEEPER };
  const stage = await Stage.open(t);
  const processes = new AsyncDisposableStack();
  const control: MixedPeers['control'] = (machine, ...args) =>
    processes.use(new SwarmkeeperProcess([...args, '--data', stage.path(machine)], { program: programs[machine] }));
  const run: MixedPeers['run'] = (machine, ...args) => control(machine, ...args, ...stage.args);
  return {
    stage,
    run,
    control,
    async peer(machine, ...args) {
      const peer = run(machine, 'peer', '--api-port', '0', '--downloads', stage.path(`${machine}-in`), ...args);
      await peer.printed('it listens', ({ event }) => event === 'listening');
      return peer;
    },
    async list(machine) {
      const command = control(machine, 'list', '--json');
      const { code, stderr } = await command.ended();
      assert.equal(code, 0, stderr);
      return command.jsonLines;
    },
    upgrade() {
      programs.old = SWARMKEEPER;
    },
    [Symbol.asyncDispose]: () => processes.disposeAsync(),
  };
}
