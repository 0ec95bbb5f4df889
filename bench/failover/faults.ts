/** The faults that a master can suffer. */
import type { FaultName, Member, RunningSystem } from './system.ts';

export interface Fault {
  readonly name: string;
  /** Resolves when the fault is complete. Do not query the members before: that would disturb their election. */
  strike(system: RunningSystem, master: Member): Promise<unknown>;
  /** Restarts or resumes the member. */
  repair(master: Member): Promise<unknown>;
}

const nothing = async () => {};

export const FAULTS = {
  kill: {
    name: 'kill -9',
    strike: async (_, master) => master.kill('SIGKILL'),
    repair: (master) => master.restart(),
  },
  stop: {
    name: 'SIGSTOP',
    strike: async (_, master) => master.kill('SIGSTOP'),
    repair: async (master) => master.kill('SIGCONT'),
  },
  terminate: {
    name: 'SIGTERM',
    strike: (_, master) => {
      master.kill('SIGTERM');
      return master.ended;
    },
    repair: (master) => master.restart(),
  },
  'step-down': {
    name: 'step-down',
    strike: (system, master) => system.stepDown(master),
    repair: nothing,
  },
} satisfies Record<FaultName, Fault>;
