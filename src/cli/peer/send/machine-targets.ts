import { InvalidArgumentError } from '@commander-js/extra-typings';
import { familyOf } from '../../../net/address.ts';
import { TARGET_PATTERN } from '../../../sharing/base/limits.ts';

/** Parses names, labels and IP addresses of machines, with commas between them, for a repeatable option. */
export function machineTargets(value: string, previous: readonly string[] | undefined): string[] {
  return [...(previous ?? []), ...value.split(',').map((each) => machineTarget(each.trim()))];
}

function machineTarget(value: string): string {
  const target = value.replace(/^\[(.*:.*)\]$/, '$1');
  if (!TARGET_PATTERN.test(target) || (/[:%]/.test(target) && familyOf(target.split('@')[0]) !== 6)) {
    throw new InvalidArgumentError(
      'Give a name of letters, digits, dots and hyphens, or an IP address without a port. Separate several with commas, without spaces.',
    );
  }
  return target;
}
