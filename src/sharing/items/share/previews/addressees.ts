// The machines that some targets stand for at this moment, including those that would not get a delivery now.

import { compareNames } from '../../../../runtime/text/name-order.ts';
import type { KnownMachine, MachineTable } from '../../../machines/machine-table.ts';
import { upgradeReasonOf } from '../../../machines/other-protocol.ts';
import { shownTarget } from '../../../machines/targets.ts';
import { byMachine } from '../../../send/deliveries/logins.ts';

export interface Addressee {
  readonly name: string;
  /** `unknown`: the name is a target that no known machine answers to. */
  readonly state: 'present' | 'absent' | 'other-key' | 'needs-upgrade' | 'unknown';
}

export function addresseesOf(to: readonly string[], table: MachineTable): Addressee[] {
  const meant = table.list().filter((machine) => to.some((target) => table.includes(machine, target)));
  const unknown = to.filter((target) => !meant.some((machine) => table.includes(machine, target)));
  return [
    ...byMachine(meant, () => true).map((logins) => ({ name: logins[0].name, state: stateOf(logins[0]) })),
    ...unknown.map((target) => ({ name: shownTarget(target), state: 'unknown' as const })),
  ].sort((a, b) => compareNames(a.name, b.name));
}

function stateOf(machine: KnownMachine): Addressee['state'] {
  if (machine.refusal !== undefined) return 'other-key';
  if (upgradeReasonOf(machine)) return 'needs-upgrade';
  return machine.isPresent ? 'present' : 'absent';
}
