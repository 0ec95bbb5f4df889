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
export type MixedPeers = Machines<Age>;

export interface Machines<Name extends string> extends AsyncDisposable {
  readonly stage: Stage;
  /** Starts a command in the stage's network. Disposing of the machines kills it. */
  run(machine: Name, command: string, ...args: string[]): SwarmkeeperProcess;
  /** Starts a command that talks only to the machine's running peer. */
  control(machine: Name, command: string, ...args: string[]): SwarmkeeperProcess;
  /** Starts `peer`, and waits until it listens. */
  peer(machine: Name, ...args: string[]): Promise<SwarmkeeperProcess>;
  /** Returns what `list --json` prints. */
  list(machine: Name): Promise<Record<string, unknown>[]>;
  /** From now on, the commands of all machines run this checkout. */
  upgrade(): void;
}

export function mixedPeers(t: TestContext, release: Release): Promise<MixedPeers> {
  return machines(t, release, (machine) => machine === 'old');
}

/** Machines with any names, which all run the release until `upgrade`. So old and new peers need not understand each other. */
export function oldPeers(t: TestContext, release: Release): Promise<Machines<string>> {
  return machines(t, release, () => true);
}

async function machines(
  t: TestContext,
  release: Release,
  isOld: (machine: string) => boolean,
): Promise<Machines<string>> {
  let earlier = await programOf(release);
  const programFor = (machine: string) => (isOld(machine) ? earlier : SWARMKEEPER);
  const stage = await Stage.open(t);
  const processes = new AsyncDisposableStack();
  const control: Machines<string>['control'] = (machine, ...args) =>
    processes.use(new SwarmkeeperProcess([...args, '--data', stage.path(machine)], { program: programFor(machine) }));
  const run: Machines<string>['run'] = (machine, ...args) => control(machine, ...args, ...stage.args);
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
      earlier = SWARMKEEPER;
    },
    [Symbol.asyncDispose]: () => processes.disposeAsync(),
  };
}
