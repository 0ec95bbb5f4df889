import { writeFileSync } from 'node:fs';
import { findProgram } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';

export interface KeepalivedSettings {
  /** HOST:PORT of the instance on this machine. */
  readonly own: string;
  /** The address that moves, with the length of its prefix. */
  readonly shared: string;
  readonly priority: number;
}

/** Starts keepalived in the current network namespace of this thread. @param stem the path of its files, without a suffix */
export function startKeepalived(stem: string, settings: KeepalivedSettings): AsyncDisposable {
  writeFileSync(`${stem}.conf`, configuration(settings));
  const files = ['-f', `${stem}.conf`, '-p', `${stem}.pid`, '-r', `${stem}.vrrp.pid`];
  const command = [findProgram('keepalived')!, '--dont-fork', '--log-console', '--vrrp', ...files];
  const process = new RunningProcess('setpriv', ['--pdeathsig', 'KILL', ...command]);
  return {
    async [Symbol.asyncDispose]() {
      // Keepalived starts another process, which it stops only if it gets a chance to.
      process.kill('SIGTERM');
      await process.ended();
    },
  };
}

/** The configuration in docs/operating/reverse-proxies.md, with the addresses of the test. */
function configuration({ own, shared, priority }: KeepalivedSettings): string {
  return `
global_defs {
  vrrp_version 3
  enable_script_security
  script_user root
}
vrrp_script swarmkeeper {
  script "${findProgram('curl')} --silent --fail --max-time 1 http://${own}/healthz"
  interval 1
  timeout 2
}
vrrp_instance swarmkeeper {
  interface eth0
  virtual_router_id 69
  priority ${priority}
  advert_int 0.1
  nopreempt
  virtual_ipaddress { ${shared} }
  track_script { swarmkeeper }
}
`;
}
