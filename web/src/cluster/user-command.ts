import type { Cluster } from '../../../src/api/schemas.ts';
import { isLoopback } from '../../../src/net/address.ts';
import { shellCommand } from '../../../src/runtime/text/shell-command.ts';

/** Returns a command for the reader's machine. The path of the instance's program, as in a checkout, holds only on its own machine. */
export function userCommand({ members, self }: Cluster, words: string[], hostname = location.hostname): string {
  const launch = members.find(({ id }) => id === self)?.launch;
  const isSameMachine = hostname === 'localhost' || isLoopback(hostname.replace(/^\[|\]$/g, ''));
  const program = isSameMachine && launch ? launch.program : 'swarmkeeper';
  return shellCommand([program, ...words], launch?.isWindows ?? false);
}
