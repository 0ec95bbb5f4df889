import { execFileSync } from 'node:child_process';
import { enterPrivateNetwork } from '../../test/clients/private-network.ts';
import { findProgram } from '../../test/harness/programs.ts';
import { UsageError } from '../runner/options.ts';

/**
 * Moves this process into a network namespace in which the addresses of the clients are local. It gets its own mounts too.
 * @throws UsageError without root
 */
export function enterClientNetwork(): void {
  const obstacle = enterPrivateNetwork();
  if (obstacle) throw new UsageError(obstacle);
  execFileSync(findProgram('ip')!, ['route', 'add', 'local', '198.18.0.0/15', 'dev', 'lo']);
}
