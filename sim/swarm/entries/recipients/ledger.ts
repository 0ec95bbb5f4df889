// The story's own record of who was named for each path and version. It knows the commands, and reads the disks.
//
// A command that a kill interrupts may or may not hold. So the ledger has two bounds: the machines that may get a
// version, and those that must.

import type { Complaint } from '../../scenario/checks.ts';
import { describe } from '../../scenario/program.ts';
import type { User } from '../../scenario/user.ts';
import type { Build } from '../builds.ts';
import { countCopies, findTrace, missingFiles } from './marked-builds.ts';
import type { Target } from './seats.ts';

export type Verb = 'send' | 'share';
export const MODES = ['plain', 'update', 'keep-edits'] as const;

export interface Source {
  readonly path: string;
  readonly verb: Verb;
}

export interface Request {
  readonly source: Source;
  readonly build: Build;
  readonly mode: (typeof MODES)[number];
  readonly target: Target;
}

export interface Order extends Request {
  /** Its position among all orders. */
  readonly number: number;
  /** The machines that must still get it. */
  readonly owed: Set<User>;
  /** The machines that have certainly got it through this order, and not only the same bytes through another. */
  readonly served: Set<User>;
  /** Whether a correction of its path repeats it. */
  standing: 'yes' | 'maybe' | 'no';
}

export class Ledger {
  readonly #orders: Order[] = [];
  /** How many full copies of each build a machine had at the last look. */
  readonly #received: Map<User, Map<Build, number>>;

  constructor(receivers: readonly User[]) {
    this.#received = new Map(receivers.map((user) => [user, new Map()]));
  }

  /** Returns the orders that a correction may repeat, the oldest first. */
  standing(source: Source): Order[] {
    return this.#orders.filter((order) => order.source === source && order.standing !== 'no');
  }

  /** Call this before the command, which may take effect even if it fails. */
  begin(request: Request): Order {
    for (const earlier of this.#orders) giveWay(earlier, request);
    const number = this.#orders.length;
    const order: Order = { ...request, number, owed: new Set(), served: new Set(), standing: 'maybe' };
    this.#orders.push(order);
    return order;
  }

  /** The peer has confirmed the command of this order. */
  confirm(order: Order): void {
    for (const earlier of this.standing(order.source)) if (earlier.build !== order.build) earlier.standing = 'no';
    order.standing = 'yes';
    for (const user of order.target.must) this.owe(order, user);
  }

  /**
   * A machine lists each sha1 once. So it refuses to correct its copy of a path if it has these public files from
   * another path already.
   */
  owe(order: Order, user: User): void {
    const { source, build, mode } = order;
    const earlier = this.#orders.filter((each) => each !== order && each.target.may.has(user));
    const hasOwnCopy = earlier.some((each) => each.source === source && each.build !== build);
    const hasEqualCopy = earlier.some((each) => each.source !== source && each.build === build);
    const mayRefuse = source.verb === 'share' && mode === 'keep-edits' && hasOwnCopy && hasEqualCopy;
    if (!mayRefuse) order.owed.add(user);
  }

  /** The user has removed a path from the list, or has tried to. */
  remove(source: Source, isConfirmed: boolean): void {
    for (const order of this.standing(source)) {
      order.owed.clear();
      order.standing = isConfirmed ? 'no' : 'maybe';
    }
  }

  /** A full disk may have stopped all deliveries to this machine. Only a repeated command must resume one. */
  excuse(user: User): void {
    for (const { owed } of this.#orders) owed.delete(user);
  }

  /** No machine holds private bytes that were not meant for it. */
  *leaks(users: readonly User[]): Generator<Complaint> {
    const sent = this.#orders.filter(({ source }) => source.verb === 'send');
    for (const [build, orders] of Map.groupBy(sent, (order) => order.build)) {
      for (const user of users) {
        const path = !orders.some(({ target }) => target.may.has(user)) && findTrace(user, build);
        if (path) yield ['wrong-recipient', `${user.machine.name} has ${path} after ${describeOrders(orders)}`];
      }
    }
  }

  /** No received file is gone unless an update of that item removed it. Also notes what has arrived. */
  *losses(user: User): Generator<Complaint> {
    const received = this.#received.get(user)!;
    const orders = this.#orders.filter(({ target }) => target.may.has(user));
    for (const build of new Set(orders.map((order) => order.build))) {
      const copies = countCopies(user, build);
      const needed = Math.min(received.get(build) ?? 0, lastingCopies(build, user, orders));
      if (copies >= needed) received.set(build, copies);
      else {
        const lost = missingFiles(user, build).join(', ') || 'a copy';
        yield ['lost-file', `${user.machine.name} has lost ${lost} of ${build.label} after ${describeOrders(orders)}`];
      }
    }
  }

  /** Yields the deliveries that a machine still lacks, and forgets those that it has. */
  *debts(user: User): Generator<Complaint> {
    for (const order of this.#orders.filter(({ owed }) => owed.has(user))) {
      if (missingFiles(user, order.build).length === 0) order.owed.delete(user);
      else yield undelivered(order, user);
    }
  }
}

export function describeOrders(orders: readonly Request[]): string {
  return orders
    .map(
      ({ source, build, mode, target }) =>
        `"${source.verb} ${source.path} (${build.label}, ${mode}) to ${target.description}"`,
    )
    .join(', ');
}

export function undelivered(order: Order, { machine, program }: User, detail = ''): Complaint {
  const rows = program.contents.map((row) => `${row.savedAs}: ${describe(row)}`).join('; ');
  return [
    'undelivered',
    `${describeOrders([order])} does not reach ${machine.name}${detail}, which lists ${rows || 'nothing'}`,
  ];
}

/** Drops the promises of an order that a later command may end. */
function giveWay(earlier: Order, { source, build, mode, target }: Request): void {
  // Equal public files are one item.
  const isSameItem = earlier.source === source || (source.verb === 'share' && earlier.build === build);
  const areRivals = earlier.source.verb === source.verb && earlier.mode === 'update' && mode === 'update';
  const isNamedAgain = !earlier.target.may.isDisjointFrom(target.may);
  const isOutdated = isSameItem && earlier.build !== build;
  if (isOutdated) earlier.owed.clear();
  if (areRivals || isSameItem) for (const user of target.may) earlier.owed.delete(user);
  // A complete delivery keeps its machines only while its commands use `--keep-edits`.
  const keepsMachines = earlier.mode === 'keep-edits' && mode === 'keep-edits';
  const mayEnd = isSameItem ? isOutdated || isNamedAgain || !keepsMachines : areRivals && isNamedAgain;
  if (mayEnd && earlier.standing === 'yes') earlier.standing = 'maybe';
}

/** Returns how many copies of a build no update may remove. @param orders all that may have reached the machine */
function lastingCopies(build: Build, user: User, orders: readonly Order[]): number {
  const carriers = orders.filter((order) => order.build === build);
  const updates = orders.filter((order) => order.mode === 'update' && order.build !== build);
  const isUpdated = ({ source, mode, number }: Order) =>
    updates.some((update) => {
      const isSameItem = update.source === source || (mode === 'update' && update.source.verb === source.verb);
      return isSameItem && update.number > number;
    });
  if (!carriers.some(isUpdated)) return Number.POSITIVE_INFINITY;
  if (carriers[0].source.verb === 'share') return 0;
  // Equal private bytes from two paths are two items. For each, the last delivery that arrived decides.
  const items = [...Map.groupBy(carriers, ({ source }) => source).values()];
  const lasting = items.filter((ofPath) => {
    const last = ofPath.findLastIndex(({ served }) => served.has(user));
    return last >= 0 && !ofPath.slice(last).some(isUpdated);
  });
  return lasting.length;
}
