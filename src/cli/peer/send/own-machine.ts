// A machine ignores its own offers. In the foreground, the wait fails for that reason. The background peer would wait
// for days, so the command does not hand such a target over.

import { OWN_MACHINE } from '../../../sharing/send/silent-targets.ts';
import { CommandError } from '../../command-error.ts';

/** As in the foreground, the other targets are served. @throws {CommandError} NOT_EVERYWHERE; as `handOver` */
export async function withoutOwnMachine(
  to: readonly string[],
  own: readonly string[],
  handOver: (to: readonly string[]) => Promise<void>,
): Promise<void> {
  if (own.length === 0) return await handOver(to);
  const others = to.filter((target) => !own.includes(target));
  if (others.length > 0) await handOver(others);
  throw new CommandError('NOT_EVERYWHERE', `${own.join(', ')}: ${OWN_MACHINE.reason}`);
}
