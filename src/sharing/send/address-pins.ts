// A typed address means the machine that answers there. Within days, DHCP may give that machine another
// address, and its old one to a stranger. So a delivery pins each address to the first machine that it finds there.

import type { KnownMachine, MachineTable } from '../machines/machine-table.ts';
import { isAddress, pinnedTarget, pinOf } from '../machines/targets.ts';
import { isOtherLogin, isSameComputer } from './one-login.ts';

/** The pinned targets of each typed address. One machine may run several peers. */
export type StoredPins = Readonly<Record<string, readonly string[]>>;

export class AddressPins {
  readonly #pins: Map<string, readonly string[]>;

  constructor(to: readonly string[], stored: StoredPins = {}) {
    const typed = to.filter((target) => isAddress(target) && !pinOf(target));
    this.#pins = new Map(typed.map((address) => [address, stored[address] ?? []]));
  }

  get stored(): StoredPins | undefined {
    return this.#pins.size === 0 ? undefined : Object.fromEntries(this.#pins);
  }

  get areComplete(): boolean {
    return this.#pins.values().every(({ length }) => length > 0);
  }

  /** Returns the pinned targets of a typed address. Any other target stands for itself. */
  of(target: string): readonly string[] {
    return this.#pins.get(target) ?? [target];
  }

  /** Like `MachineTable.includes`, but a typed address includes only the machine that it is pinned to. */
  includes(table: MachineTable, machine: KnownMachine, target: string): boolean {
    return this.of(target).some((each) => table.includes(machine, each));
  }

  /** Call this when a run begins. Only an answer from then on shows who has an address. */
  begin(table: MachineTable): void {
    for (const [address, pins] of this.#pins) if (pins.length === 0) table.markUnverified(address);
  }

  /** Pins the addresses of a present machine, unless they belong to another one. */
  pinPresent(table: MachineTable, machine: KnownMachine): void {
    for (const [address, pins] of this.#pins) {
      if (!table.includes(machine, address) || this.includes(table, machine, address)) continue;
      if (table.unverified.includes(machine)) continue;
      const runsBeside = (other: KnownMachine) =>
        (isSameComputer(other, machine) || isOtherLogin(machine, other)) && this.includes(table, other, address);
      if (pins.length === 0 || table.present.some(runsBeside)) this.#pin(address, machine);
    }
  }

  #pin(address: string, machine: KnownMachine): void {
    this.#pins.set(address, [...this.#pins.get(address)!, pinnedTarget({ ...machine, host: address })]);
  }
}
