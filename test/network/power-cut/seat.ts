import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { bareEnvironment } from '../../clients/client.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import type { Seat } from '../../peer-clients/other-client.ts';
import type { Machine } from '../shaped-lan.ts';

const PORTS_OF_A_CLIENT = 2;
/** No port is used twice. Otherwise the router would take a new client for its predecessor, and let the seeder through. */
let lastPort = 7_000;

export interface MachineSeat extends Seat, AsyncDisposable {
  /** What its programs have printed. */
  output(): string;
}

/** Prepares a machine for a client with a new home folder. Disposing of the seat kills the client. */
export function seatOn(machine: Pick<Machine, 'host' | 'run'>, parentFolder: string): MachineSeat {
  const homeFolder = mkdtempSync(join(parentFolder, 'home-'));
  // A user's earlier runs would have filled the cache of our compiled code.
  const env = { ...bareEnvironment(homeFolder), NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE };
  const processes: RunningProcess[] = [];
  lastPort += PORTS_OF_A_CLIENT;
  return {
    host: machine.host,
    port: lastPort,
    homeFolder,
    run(program, args, stdin) {
      const mortal = ['--pdeathsig', 'KILL', program, ...args];
      const running = machine.run(() => new RunningProcess('setpriv', mortal, { env, ...(stdin && { stdin }) }));
      processes.push(running);
      return running;
    },
    output: () => processes.map(({ stdout, stderr }) => stdout + stderr).join(''),
    async [Symbol.asyncDispose]() {
      await Promise.all(processes.map((running) => running[Symbol.asyncDispose]()));
    },
  };
}
