import { InvalidArgumentError } from '@commander-js/extra-typings';
import { familyOf } from '../../../net/address.ts';
import { TARGET_PATTERN } from '../../../peer/control/limits.ts';

/** Parses a name, a label or an IP address of machines, for a repeatable option. */
export function machineTargets(value: string, previous: readonly string[] | undefined): string[] {
  const target = value.replace(/^\[(.*:.*)\]$/, '$1');
  if (!TARGET_PATTERN.test(target) || (/[:%]/.test(target) && familyOf(target) !== 6)) {
    throw new InvalidArgumentError(
      'Give a name of letters, digits, dots and hyphens, or an IP address without a port.',
    );
  }
  return [...(previous ?? []), target];
}
