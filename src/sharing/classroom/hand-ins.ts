// Counts the machines that have handed in. The grid, the list of answers and `list` all show these counts.
//
// Only an answer that names its hand-out counts. Any other file is merely received.

import { isIncomplete } from '../../peer/base/lacks.ts';
import { compareNames } from '../../runtime/text/name-order.ts';
import { listedEntries } from '../base/listed-entries.ts';
import type { ContentStatus } from '../base/peer-control.ts';
import { absentIdOf } from '../machines/absent-id.ts';
import { absentOf, type Likeness } from '../machines/machine-ids.ts';
import { answersTo, isAddress, isAll, isSameAddress, type Named, pinOf, sentAs } from '../machines/targets.ts';
import { byMachine } from '../send/deliveries/logins.ts';
import type { UndecidedOffer } from '../send/received-offer.ts';
import type { OwedMachine } from '../send/recipients.ts';
import type { HandOut } from '../versions/signing/hand-outs.ts';

export type HandInState = 'none' | 'offered' | 'incomplete' | 'ambiguous' | 'done';

export interface GivenHandOut extends HandOut {
  /** Only if this peer lists its delivery: the machines and the targets of that. */
  readonly owed?: readonly OwedMachine[];
  readonly listedTo?: readonly string[];
}

type Member = Likeness & Named;

export interface HandInFacts {
  /** The machines that the user has seen, and not forgotten. */
  readonly machines: readonly Member[];
  readonly contents: readonly ContentStatus[];
  readonly offers: readonly UndecidedOffer[];
  readonly handOuts: readonly GivenHandOut[];
}

/** A received file or folder, or a waiting offer, as the answer to one hand-out. */
export interface HandIn {
  readonly from: string;
  /** The identity of the login that has received the hand-out. Undefined for an offer. */
  readonly machine?: string | undefined;
  readonly isUnchanged?: boolean | undefined;
  /** Undefined for an offer. */
  readonly content?: ContentStatus | undefined;
}

/** A machine from which an answer is expected, or has come. */
export interface Answerer {
  readonly name: string;
  /** The first one is the latest. Empty if the sender of a hand-in is unknown. */
  readonly logins: readonly Member[];
  readonly handIns: readonly HandIn[];
  /** Those of `handIns` that could also come from a namesake. */
  readonly ambiguous: readonly HandIn[];
}

/** The answers to one hand-out. */
export interface Collection {
  readonly handOut: GivenHandOut;
  /** Set if it has only the machines of one label. */
  readonly label?: string;
  /** By name. */
  readonly answerers: readonly Answerer[];
}

export interface Collections {
  /** The latest first. One to a single machine is missing until an answer names it: it may be a pupil's own answer. */
  readonly ofHandOuts: Collection[];
  /** For each label that has answered: its part in the collection that has its latest answer. */
  readonly ofLabels: Collection[];
}

export function collectionsOf(facts: HandInFacts): Collections {
  const { machines } = facts;
  const tasks = tasksOf(facts.handOuts, machines);
  sortHandIns(facts, tasks);
  const ofHandOuts = tasks
    .filter(({ handOut, isForGroup, handIns }) => isForGroup || (handIns.length > 0 && !handOut.isAnswer))
    .map(({ handOut, expected, handIns }) => ({ handOut, answerers: answerersOf(expected, handIns) }));
  return { ofHandOuts, ofLabels: byLabel(ofHandOuts, machines) };
}

export function hasAnswers({ answerers }: Collection): boolean {
  return answerers.some(({ handIns }) => handIns.length > 0);
}

/** @param login leaves out what other logins of the machine have handed in */
export function stateOf(answerer: Answerer, login?: string): { state: HandInState; isUnchanged?: true } {
  const handIns = answerer.handIns.filter(({ machine }) => !login || !machine || machine === login);
  if (handIns.length === 0) return { state: 'none' };
  if (handIns.some(({ content }) => !content)) return { state: 'offered' };
  // The file that has arrived may be only a draft, or one of several.
  if (!handIns.every(({ content }) => hasArrived(content!))) return { state: 'incomplete' };
  if (handIns.some(({ content }) => isIncomplete(content!))) return { state: 'incomplete' };
  if (handIns.every((each) => answerer.ambiguous.includes(each))) return { state: 'ambiguous' };
  return { state: 'done', ...(handIns.every(({ isUnchanged }) => isUnchanged) && { isUnchanged: true }) };
}

/** The user may have marked or moved it since. */
export function hasArrived({ state, bytesDone, bytesLeft, taken }: ContentStatus): boolean {
  return state === 'seeding' || taken !== undefined || (state === 'paused' && bytesLeft === 0 && bytesDone > 0);
}

/** Returns the newest version of each item that another machine has sent. */
export function receivedAmong(contents: readonly ContentStatus[]): ContentStatus[] {
  const received = contents.filter(({ sentBy, isShared }) => sentBy !== undefined && !isShared);
  return listedEntries(received).flatMap((entry) => entry.contents);
}

interface Task {
  readonly handOut: GivenHandOut;
  /** The logins of each machine. */
  readonly expected: Member[][];
  readonly isForGroup: boolean;
  readonly handIns: HandIn[];
}

/** The latest first. */
function tasksOf(handOuts: readonly GivenHandOut[], machines: readonly Member[]): Task[] {
  const latestFirst = handOuts.toReversed().sort((a, b) => b.since - a.since);
  return latestFirst.map((handOut) => taskOf(handOut, machines));
}

function taskOf(handOut: GivenHandOut, machines: readonly Member[]): Task {
  const { to, owed = [], listedTo = [] } = handOut;
  const seen = new Map(machines.map((each) => [absentIdOf(each), each]));
  const served = owed.map((line) => seen.get(absentIdOf(line)) ?? { ...line, labels: line.targets });
  // These have got it from a command in a terminal, or before a correction.
  const unlisted = to.filter((target) => !listedTo.includes(target));
  const others = machines.filter((machine) => unlisted.some((target) => includes(target, machine)));
  const known = new Set(machines.map(({ machine }) => machine));
  const expected = byMachine([...served, ...absentOf(others, served)], ({ machine }) => known.has(machine));
  return { handOut, expected, isForGroup: isForGroup(handOut, expected), handIns: [] };
}

/** A label is a group even if only one machine has it so far, unless the user hands something in to it. */
function isForGroup({ to, isAnswer }: HandOut, expected: readonly Member[][]): boolean {
  if (expected.length !== 1) return expected.length > 1;
  const byName = { name: expected[0][0].name, labels: [] };
  return !isAnswer && to.some((target) => isAll(target) || !(isAddress(target) || answersTo(byName, sentAs(target))));
}

/** Adds each hand-in to the task that it names. */
function sortHandIns({ contents, offers }: HandInFacts, tasks: readonly Task[]): void {
  const byId = new Map(tasks.map(({ handOut, handIns }) => [handOut.id, handIns]));
  for (const content of receivedAmong(contents)) {
    for (const { handOut, machine, isUnchanged } of content.answerTo ?? []) {
      byId.get(handOut)?.push({ from: content.sentBy!, machine, isUnchanged, content });
    }
  }
  for (const { from, answerTo } of offers) if (answerTo !== undefined) byId.get(answerTo)?.push({ from });
}

function answerersOf(expected: readonly Member[][], all: readonly HandIn[]): Answerer[] {
  const answerer = (name: string, logins: readonly Member[]) => ({
    name,
    logins,
    handIns: [] as HandIn[],
    ambiguous: [] as HandIn[],
  });
  const answerers = expected.map((logins) => answerer(logins[0].name, logins));
  for (const handIn of all) {
    const namesakes = answerers.filter(({ name }) => name === handIn.from);
    const own = answerers.filter(({ logins }) => logins.some(({ machine }) => machine === handIn.machine));
    // A machine may have been renamed, and clones differ only in their names.
    const both = namesakes.filter((each) => own.includes(each));
    const senders = [both, own, namesakes].find(({ length }) => length > 0) ?? [answerer(handIn.from, [])];
    if (own.length + namesakes.length === 0) answerers.push(senders[0]);
    for (const { handIns, ambiguous } of senders) {
      handIns.push(handIn);
      if (senders.length > 1) ambiguous.push(handIn);
    }
  }
  return answerers.sort((a, b) => compareNames(a.name, b.name));
}

function byLabel(all: readonly Collection[], machines: readonly Member[]): Collection[] {
  const labels = [...inLowerCase(machines.flatMap(({ labels }) => labels))].sort(compareNames);
  return labels.flatMap((label) => {
    const answered = all.map((each) => partOf(each, label)).filter(hasAnswers);
    return answered.sort((a, b) => lastArrival(b) - lastArrival(a)).slice(0, 1);
  });
}

function partOf({ handOut, answerers }: Collection, label: string): Collection {
  const hasLabel = ({ logins }: Answerer) => logins.some(({ labels }) => inLowerCase(labels).has(label));
  return { handOut, label, answerers: answerers.filter(hasLabel) };
}

function lastArrival({ answerers }: Collection): number {
  const handIns = answerers.flatMap((each) => each.handIns);
  return handIns.reduce((last, { content }) => Math.max(last, content ? (content.added ?? 0) : Number.MAX_VALUE), -1);
}

function includes(target: string, machine: Member): boolean {
  const pin = pinOf(target);
  if (pin) return pin.machine === machine.machine && (pin.card ?? machine.card) === machine.card;
  return isAddress(target) ? isSameAddress(machine.host, target) : answersTo(machine, sentAs(target));
}

function inLowerCase(texts: readonly string[]): Set<string> {
  return new Set(texts.map((text) => text.toLowerCase()));
}
