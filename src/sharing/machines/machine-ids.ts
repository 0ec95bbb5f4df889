// The rule for clones. Machines that were cloned from one disk claim the same identity and name. So a machine is
// recognized by the first of these that fits, and stands for one earlier machine at most:
//
// 1. its process, at any address;
// 2. its identity at a known address: it has restarted;
// 3. its identity alone, if the earlier one is silent: it has moved;
// 4. its name alone, if the earlier one is silent: it has a new data folder.
//
// `MachineIds` applies 1 and 2 to each message. `pairUp` applies 2 to 4 to machines that are only remembered.

import { withoutZone } from '../../net/address.ts';

/** Anybody on the network can claim to be a machine. */
export const MAX_MACHINES = 4_096;
/** Addresses and earlier processes that are remembered of one machine. */
const MAX_KEPT = 8;

/** What is remembered of a machine, to recognize it later. */
export interface Likeness {
  /** The identity that it claims, in hex. */
  readonly machine: string;
  readonly name: string;
  readonly host: string;
  /** Stands for the network card that had that address, and so differs among clones. A tunnel has none. */
  readonly card?: string | undefined;
  /** Its other addresses, if it is present and has named them. */
  readonly addresses?: readonly string[] | undefined;
}

/** Returns the present machine that stands for each remembered one. Among equals, the first remembered one wins. */
export function pairUp<Earlier extends Likeness, Present extends Likeness>(
  remembered: readonly Earlier[],
  present: readonly Present[],
): Map<Earlier, Present> {
  const pairs = new Map<Earlier, Present>();
  const unpaired = new Set(present);
  const pairBy = (field: 'machine' | 'name', fits: (machine: Present, host: string) => boolean = () => true) => {
    if (pairs.size === remembered.length) return;
    const alike = Map.groupBy(unpaired, (each) => each[field]);
    for (const earlier of remembered.filter((each) => !pairs.has(each))) {
      const partner = alike.get(earlier[field])?.find((each) => unpaired.has(each) && fits(each, earlier.host));
      if (!partner) continue;
      pairs.set(earlier, partner);
      unpaired.delete(partner);
    }
  };
  pairBy('machine', isAt);
  pairBy('machine');
  pairBy('name');
  return pairs;
}

/** Returns the remembered machines that no present one stands for. So a missing clone is noticed. */
export function absentOf<Earlier extends Likeness>(
  remembered: readonly Earlier[],
  present: readonly Likeness[],
): Earlier[] {
  const pairs = pairUp(remembered, present);
  return remembered.filter((each) => !pairs.has(each));
}

/** Returns whether a machine could stand for any of the others. */
export function isAmong({ machine, name }: Likeness, others: readonly Likeness[]): boolean {
  return others.some((other) => other.machine === machine || other.name === name);
}

export function isAt({ host, addresses }: Likeness, address: string): boolean {
  return host === address || (addresses?.some((each) => withoutZone(each) === withoutZone(address)) ?? false);
}

interface Known {
  readonly id: string;
  process: string;
  readonly hosts: string[];
  readonly earlier: string[];
  /** Its other addresses, as it claims. After a restart, any of them may answer first. */
  addresses: readonly string[];
}

/** Gives ids to the machines that speak. If a process speaks again after its "restart", it is a clone behind a NAT. */
export class MachineIds {
  /** By claimed identity. */
  readonly #known = new Map<string, Known[]>();
  #count = 0;
  /** For each id, the next one of its identity that has appeared since it last spoke. */
  readonly #successors = new Map<string, string>();

  /** Returns the claimed identity in hex, with `-2` and so on for clones; undefined if there are too many machines. */
  of(machine: Uint8Array, instance: Uint8Array, host: string, addresses?: readonly string[]): string | undefined {
    const claimed = Buffer.from(machine).toString('hex');
    const process = Buffer.from(instance).toString('hex');
    const clones = this.#known.get(claimed) ?? [];
    const isThere = (each: Known) => each.hosts.includes(host) || each.addresses.includes(withoutZone(host));
    let known =
      clones.find((each) => each.process === process) ??
      clones.find((each) => isThere(each) && !clones.some(({ earlier }) => earlier.includes(process)));
    if (known === undefined) {
      if (this.#count >= MAX_MACHINES) return undefined;
      this.#count++;
      known = {
        id: clones.length === 0 ? claimed : `${claimed}-${clones.length + 1}`,
        process,
        hosts: [],
        earlier: [],
        addresses: [],
      };
      for (const { id } of clones) if (!this.#successors.has(id)) this.#successors.set(id, known.id);
      this.#known.set(claimed, [...clones, known]);
    }
    if (known.process !== process) keep(known.earlier, known.process);
    known.process = process;
    this.#successors.delete(known.id);
    keep(known.hosts, host);
    if (addresses) known.addresses = addresses.map(withoutZone);
    return known.id;
  }

  /** If a machine stays silent, this id is probably the same machine at a new address. Clones speak in turns. */
  successorOf(id: string): string | undefined {
    return this.#successors.get(id);
  }

  /** Returns the id of a process that has spoken before. Unlike `of`, this does not count as a sign of life. */
  find(machine: Uint8Array, instance: Uint8Array): string | undefined {
    const process = Buffer.from(instance).toString('hex');
    const clones = this.#known.get(Buffer.from(machine).toString('hex')) ?? [];
    const known =
      clones.find((each) => each.process === process) ?? clones.find(({ earlier }) => earlier.includes(process));
    return known?.id;
  }
}

function keep(list: string[], entry: string): void {
  if (!list.includes(entry) && list.push(entry) > MAX_KEPT) list.shift();
}
