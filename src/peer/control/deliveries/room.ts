// The room: one row for each machine, with its part in one delivery and with what it has handed in.
//
// The table of machines and a delivery are joined by ID, or else by the rule for clones. Followers and received files
// carry no ID on the wire, so they are joined by name. A file from a name that two machines have counts for neither.

import { compareNames } from '../../../runtime/text/name-order.ts';
import { absentIdOf, type Likeness, pairUp } from '../../discovery/machine-ids.ts';
import type { HandOut } from '../../paths/entry-record.ts';
import type { KnownMachine } from '../../sending/machine-table.ts';
import type { OwedMachine } from '../../sending/recipients.ts';
import { answersTo, isAddress, isAll, type Named, pinnedTarget, sentAs } from '../../sending/targets.ts';
import { listedEntries } from '../listed-entries.ts';
import type { ContentStatus, FollowerStatus, MachineStatus } from '../peer-control.ts';
import { remarksOn, stateInWords } from './delivery-summary.ts';
import { type HandInFacts, hasArrived } from './hand-ins.ts';
import { handedOutAt } from './hand-outs.ts';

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
  readonly target?: string | undefined;
  readonly recipient?: (MachineStatus & { text: string; remarks: string[] }) | undefined;
  readonly follower?: FollowerStatus | undefined;
  readonly handIn?: { readonly state: HandInState; readonly since: number } | undefined;
  readonly received: { id: string; name: string | null; added: number | null }[];
}

type HandInState = 'none' | 'offered' | 'incomplete' | 'ambiguous' | 'done';

export interface RoomDelivery {
  readonly recipients: readonly MachineStatus[];
  /** By the IDs of the recipients. A target that nobody answers to has no line. */
  readonly lines: ReadonlyMap<string, OwedMachine>;
  readonly handOuts: readonly HandOut[];
  /** The names of the other folders that were handed out. One that comes back is no answer to this delivery. */
  readonly otherFolders?: ReadonlySet<string | null>;
}

export interface RoomFacts extends Pick<HandInFacts, 'contents' | 'offers'> {
  readonly machines: readonly KnownMachine[];
  readonly delivery: RoomDelivery | undefined;
  readonly followers: readonly FollowerStatus[];
  /** The last midnight. Hand-ins count from then on if nothing was handed out. */
  readonly today: number;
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
  seats.sort((a, b) => compareNames(a.name, b.name) || compareNames(absentIdOf(a), absentIdOf(b)));
  const handInOf = handInFinder(seats, facts);
  const clones = Map.groupBy(seats, absentIdOf);
  return seats.map((seat) => {
    const { name, host, labels, known, recipient, follower } = seat;
    const id = absentIdOf(seat);
    const clone = clones.get(id)!.indexOf(seat);
    return {
      id: clone === 0 ? id : `${id}-${clone + 1}`,
      name,
      host: host || null,
      labels: [...labels],
      presence: !known ? 'unknown' : known.isPresent ? 'present' : 'absent',
      version: known?.contact?.hello.version,
      refusal: known?.refusal,
      target: known && !known.refusal ? targetOf(known, facts.machines) : undefined,
      recipient: recipient && { ...recipient, text: stateInWords(recipient), remarks: remarksOn(recipient) },
      follower,
      ...handInOf(seat),
    };
  });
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

/** Release 0.2.0 answers no calls, so only its name reaches it. That name must mean nobody else. */
function targetOf(machine: KnownMachine, all: readonly KnownMachine[]): string | undefined {
  if (machine.contact || !machine.isPresent) return pinnedTarget(machine);
  const name = sentAs(machine.name);
  const isUnique = all.filter((each) => answersTo(each, name)).length === 1;
  return isUnique && !isAll(name) && !isAddress(name) ? name : undefined;
}

function handInFinder(
  seats: readonly Seat[],
  facts: RoomFacts,
): (seat: Seat) => Pick<RoomMachine, 'handIn' | 'received'> {
  const { delivery, offers, today } = facts;
  const received = facts.contents.filter(({ sentBy, isShared }) => sentBy !== undefined && !isShared);
  const bySender = Map.groupBy(received, ({ sentBy }) => sentBy);
  const waiting = new Set(offers.filter(({ isPrivate }) => isPrivate).map(({ from }) => from));
  const possibleSenders = seats.filter(({ known, line }) => line || !known?.refusal);
  const namesakes = Map.groupBy(possibleSenders, ({ name }) => name);
  const hasSentToday = ({ name }: Seat) => waiting.has(name) || addedSince(today, bySender.get(name) ?? []).length > 0;
  const labelsOf = ({ labels }: Seat) => [...new Set(labels.map((label) => label.toLowerCase()))];
  const senders = Map.groupBy(possibleSenders.filter(hasSentToday).flatMap(labelsOf), (label) => label);
  // A single sender is more likely the teacher.
  const isCollected = (label: string) => (senders.get(label)?.length ?? 0) > 1;

  const sinceOf = (seat: Seat): number | undefined => {
    const { name, labels, line, known } = seat;
    if (!delivery) return !known?.refusal && labelsOf(seat).some(isCollected) ? today : undefined;
    if (!line) return undefined;
    // A pupil who sends her answers to one machine expects nothing back.
    const isPersonal = line.targets.every((target) => !isAll(target) && !labelsOf(seat).includes(target.toLowerCase()));
    if (delivery.lines.size === 1 && isPersonal) return undefined;
    return handedOutAt(delivery.handOuts, { name, labels: [...labels, ...line.targets] }) ?? today;
  };
  const stateOf = (name: string, sent: readonly ContentStatus[]): HandInState => {
    if (waiting.has(name)) return 'offered';
    if (sent.length === 0) return 'none';
    // The file that has arrived may be only a draft, or one of several.
    if (!sent.every(hasArrived)) return 'incomplete';
    return namesakes.get(name)!.length > 1 ? 'ambiguous' : 'done';
  };
  return (seat) => {
    const sent = bySender.get(seat.name) ?? [];
    const answers = sent.filter(({ name }) => !delivery?.otherFolders?.has(name));
    const since = sinceOf(seat);
    const items = listedEntries(sent).map(({ id, contents: [{ name, added }] }) => ({ id, name, added }));
    return {
      handIn: since === undefined ? undefined : { since, state: stateOf(seat.name, addedSince(since, answers)) },
      received: items.sort((a, b) => (b.added ?? 0) - (a.added ?? 0)).slice(0, MAX_RECEIVED),
    };
  };
}

function addedSince(since: number, contents: readonly ContentStatus[]): ContentStatus[] {
  return contents.filter(({ added }) => (added ?? 0) >= since);
}
