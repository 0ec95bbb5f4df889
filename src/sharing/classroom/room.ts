// The room: one row for each machine, with its part in one delivery and with what it has handed in.
//
// The table of machines and a delivery are joined by ID, or else by the rule for clones. Followers carry no ID on the
// wire, so they are joined by name. The row of a machine with several logins describes the one that came last.

import { compareNames } from '../../runtime/text/name-order.ts';
import type { ContentStatus, FollowerStatus, MachineStatus } from '../base/peer-control.ts';
import { absentIdOf } from '../machines/absent-id.ts';
import { type Likeness, pairUp } from '../machines/machine-ids.ts';
import type { KnownMachine } from '../machines/machine-table.ts';
import { upgradeReasonOf } from '../machines/other-protocol.ts';
import { type Named, pinnedTarget } from '../machines/targets.ts';
import { remarksOn, stateInWords } from '../send/deliveries/delivery-summary.ts';
import { byMachine } from '../send/deliveries/logins.ts';
import type { OwedMachine } from '../send/recipients.ts';
import { type Collection, type HandInState, receivedAmong, stateOf } from './hand-ins.ts';

/** For each machine. The list of contents has them all. */
const MAX_RECEIVED = 10;

/** `RoomMachineSchema` describes the fields. */
export interface RoomMachine {
  readonly id: string;
  readonly name: string;
  readonly host: string | null;
  readonly labels: string[];
  readonly presence: 'present' | 'absent' | 'unknown';
  readonly version?: string | undefined;
  readonly refusal?: string | undefined;
  readonly upgradeReason?: string | undefined;
  readonly target?: string | undefined;
  readonly recipient?: (MachineStatus & { text: string; remarks: string[] }) | undefined;
  readonly follower?: FollowerStatus | undefined;
  readonly handIn?: HandInMark | undefined;
  readonly received: { id: string; name: string | null; added: number | null; isCounted: boolean }[];
  readonly otherLogins?: OtherLogin[] | undefined;
}

interface HandInMark {
  readonly state: HandInState;
  readonly since: number;
  readonly isUnchanged?: true;
}

interface OtherLogin {
  readonly isPresent: boolean;
  readonly text?: string | undefined;
  readonly handIn?: HandInMark | undefined;
}

export interface RoomDelivery {
  readonly recipients: readonly MachineStatus[];
  /** By the IDs of the recipients. A target that nobody answers to has no line. */
  readonly lines: ReadonlyMap<string, OwedMachine>;
  /** Its ID. Only a private delivery can be answered. */
  readonly handOut?: string | undefined;
}

export interface RoomFacts {
  readonly machines: readonly KnownMachine[];
  readonly delivery: RoomDelivery | undefined;
  readonly followers: readonly FollowerStatus[];
  readonly contents: readonly ContentStatus[];
  /** The hand-ins that the rows show. */
  readonly collections: readonly Collection[];
}

/** A machine while its sources are joined. */
interface Seat extends Likeness, Named {
  readonly known?: KnownMachine;
  line?: OwedMachine | undefined;
  recipient?: MachineStatus | undefined;
  follower?: FollowerStatus;
}

/** Returns the machines by name. No change of state moves one. */
export function roomOf(facts: RoomFacts): RoomMachine[] {
  const seats: Seat[] = facts.machines.map((known) => ({ ...known, addresses: known.contact?.hello.addresses, known }));
  if (facts.delivery) seatRecipients(seats, facts.delivery);
  seatFollowers(seats, facts.followers);
  const machines = loginsOf(seats).sort(
    ([a], [b]) => compareNames(a.name, b.name) || compareNames(absentIdOf(a), absentIdOf(b)),
  );
  const clones = Map.groupBy(machines, ([seat]) => absentIdOf(seat));
  const bySender = Map.groupBy(receivedAmong(facts.contents), ({ sentBy }) => sentBy);
  const handInsOf = handInFinder(facts.collections);
  return machines.map((logins) => {
    const [seat, ...others] = logins;
    const { name, host, labels, known, recipient, follower } = seat;
    const id = absentIdOf(seat);
    const clone = clones.get(id)!.indexOf(logins);
    const { mark, counted } = handInsOf(logins);
    const otherLogins = others.map((other) => ({
      isPresent: other.known?.isPresent ?? false,
      text: other.recipient && stateInWords(other.recipient),
      handIn: mark(other),
    }));
    const newestFirst = (bySender.get(name) ?? []).toSorted((a, b) => (b.added ?? 0) - (a.added ?? 0));
    return {
      id: clone === 0 ? id : `${id}-${clone + 1}`,
      name,
      host: host || null,
      labels: [...labels],
      presence: !known ? 'unknown' : known.isPresent ? 'present' : 'absent',
      version: known?.contact?.hello.version,
      refusal: known?.refusal,
      upgradeReason: upgradeReasonOf(known),
      target: known && !known.refusal ? pinnedTarget(known) : undefined,
      recipient: recipient && { ...recipient, text: stateInWords(recipient), remarks: remarksOn(recipient) },
      follower,
      handIn: mark(seat),
      received: newestFirst
        .slice(0, MAX_RECEIVED)
        .map(({ id, sha1, name, added }) => ({ id, name, added, isCounted: counted.has(sha1) })),
      otherLogins: others.length > 0 ? otherLogins : undefined,
    };
  });
}

/** Returns the seats of each machine. The first is whoever is there now: a peer may outlast the logout of its user. */
function loginsOf(seats: readonly Seat[]): Seat[][] {
  const isPeer = ({ known, line }: Seat) => known !== undefined || line !== undefined;
  const rank = ({ known }: Seat) => (!known ? -2 : known.isPresent ? (known.contact?.hello.startedAt ?? 0) : -1);
  const machines = byMachine(seats.filter(isPeer), ({ known }) => known !== undefined);
  const latestFirst = machines.map((logins) => logins.sort((a, b) => rank(b) - rank(a)));
  return [...latestFirst, ...seats.filter((seat) => !isPeer(seat)).map((seat) => [seat])];
}

function seatRecipients(seats: Seat[], { recipients, lines }: RoomDelivery): void {
  const statuses = new Map(recipients.map((each) => [each.id, each]));
  const byId = new Map(seats.filter(({ known }) => !known!.refusal).map((seat) => [seat.known!.id, seat]));
  const others = [...lines].filter(([id]) => !byId.has(id)).map(([, line]) => line);
  const free = seats.filter((seat) => seat.known!.refusal || !lines.has(seat.known!.id));
  const pairs = pairUp(others, free);
  for (const [id, line] of lines) {
    const paired = pairs.get(line);
    // As in the delivery itself, a namesake inherits no outcome.
    const heir = paired?.machine === line.machine || !line.outcome ? paired : undefined;
    const seat = byId.get(id) ?? heir ?? addSeat(seats, line);
    seat.line = line;
    seat.recipient = statuses.get(id);
  }
  for (const recipient of recipients.filter(({ id }) => !lines.has(id))) {
    const { id, name } = recipient;
    const named = seats.find((seat) => !seat.recipient && (seat.name === id || seat.host === id));
    const seat = named ?? addSeat(seats, { machine: name, name, host: '' });
    seat.recipient = recipient;
  }
}

function seatFollowers(seats: Seat[], followers: readonly FollowerStatus[]): void {
  const byName = followers.map((each) => ({
    follower: each,
    machine: each.name,
    name: each.name,
    host: each.host ?? '',
  }));
  const candidates = seats.map((seat) => ({ ...seat, machine: seat.name, seat }));
  // Among namesakes, one that was asked and does not follow must keep its own row.
  candidates.sort((a, b) => Number(!b.recipient) - Number(!a.recipient));
  const pairs = pairUp(byName, candidates);
  for (const each of byName) {
    const seat = pairs.get(each)?.seat ?? addSeat(seats, each);
    seat.follower = each.follower;
  }
}

function addSeat(seats: Seat[], { machine, name, host }: Likeness): Seat {
  const seat = { machine, name, host, labels: [] };
  seats.push(seat);
  return seat;
}

function handInFinder(collections: readonly Collection[]) {
  const all = collections.flatMap((collection) => {
    const { since } = collection.handOut;
    return collection.answerers.map((answerer) => ({ answerer, since }));
  });
  const byName = Map.groupBy(all, ({ answerer }) => answerer.name);
  return (seats: readonly Seat[]) => {
    const namesakes = byName.get(seats[0].name) ?? [];
    const having = (isSame: (one: Likeness, other: Likeness) => boolean) =>
      namesakes.find(({ answerer }) => answerer.logins.some((login) => seats.some((seat) => isSame(login, seat))));
    const { answerer, since = 0 } =
      having((one, other) => one.machine === other.machine && one.host === other.host) ??
      having((one, other) => one.machine === other.machine) ??
      namesakes.find((each) => each.answerer.logins.length === 0) ??
      {};
    const mark = (seat: Seat): HandInMark | undefined =>
      answerer && { since, ...stateOf(answerer, seats.length > 1 ? seat.machine : undefined) };
    return { mark, counted: new Set(answerer?.handIns.map(({ content }) => content?.sha1)) };
  };
}
