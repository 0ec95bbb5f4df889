import { withoutZone } from '../../net/address.ts';

/** Anybody on the network can claim to be a machine. */
export const MAX_MACHINES = 4_096;
/** Addresses and earlier processes that are remembered of one machine. */
const MAX_KEPT = 8;

interface Known {
  readonly id: string;
  process: string;
  readonly hosts: string[];
  readonly earlier: string[];
  /** Its other addresses, as it claims. After a restart, any of them may answer first. */
  addresses: readonly string[];
}

/**
 * Tells machines apart. Clones of one disk claim the same identity, so their processes and addresses decide:
 *
 * - the same process is the same machine, at any address;
 * - a new process at a known address is that machine after a restart, unless the earlier one speaks again, as behind a
 *   NAT;
 * - any other process is another machine. If it is not, its former self stays silent; see `successorOf`.
 */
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
    const isAt = (each: Known) => each.hosts.includes(host) || each.addresses.includes(withoutZone(host));
    let known =
      clones.find((each) => each.process === process) ??
      clones.find((each) => isAt(each) && !clones.some(({ earlier }) => earlier.includes(process)));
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
