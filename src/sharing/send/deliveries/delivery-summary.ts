// What the user reads about the machines of a delivery. Commands and pages show the same words.

import { isIncomplete, lacksInWords } from '../../../peer/base/lacks.ts';
import { shownName, withoutCodes } from '../../../runtime/text/visible-text.ts';
import type { DeliverySummary, MachineStatus } from '../../base/peer-control.ts';
import { isAddress, shownTarget } from '../../machines/targets.ts';
import type { Recipient } from '../recipient-row.ts';
import type { OwedMachine } from '../recipients.ts';
import { hasAllBytes } from './delivery-wait.ts';
import { isRemembered } from './is-remembered.ts';

export function statusOfRow({ host, reason, ...machine }: Recipient): MachineStatus {
  const state = machine.state === 'done' && isIncomplete(machine) ? 'incomplete' : machine.state;
  return { ...machine, state, host: host ?? null, reason: reason ?? null };
}

export function shownTargets(
  targets: readonly string[],
  lines: ReadonlyMap<string, OwedMachine>,
): Pick<DeliverySummary, 'to' | 'toNames'> {
  const to = [...new Set(targets.map(shownTarget))];
  if (!targets.some(isAddress)) return { to };
  const nameAt = (address: string) => lines.values().find((line) => line.targets.includes(address))?.name;
  const names = targets.map((target) => (isAddress(target) && nameAt(target)) || shownTarget(target));
  return { to, toNames: [...new Set(names)] };
}

export function tally(
  machines: readonly MachineStatus[],
): Pick<DeliverySummary, 'done' | 'total' | 'missing' | 'remarks'> {
  const lacking = machines.filter(({ state }) => state !== 'done');
  return {
    done: machines.length - lacking.length,
    total: machines.length,
    missing: lacking.map((each) => ({ id: each.id, name: each.name, reason: stateInWords(each) })),
    remarks: machines.flatMap((each) => remarksOn(each).map((text) => ({ id: each.id, name: each.name, text }))),
  };
}

/** Like `tally`. Another name is expected here, and so is no remark. */
export function tallyOfLaterClass(
  machines: readonly MachineStatus[],
): ReturnType<typeof tally> & { copyNames: string[] } {
  const copyNames = new Set(machines.flatMap(({ isBeside, savedAs }) => (isBeside && savedAs) || []));
  return { ...tally(machines.map((each) => ({ ...each, isBeside: false }))), copyNames: [...copyNames] };
}

/** Describes what a machine is doing, or why it does not continue. */
export function stateInWords(machine: MachineStatus): string {
  const { state, code, stall } = machine;
  const reason = machine.reason === null ? null : withoutCodes(machine.reason);
  switch (state) {
    case 'silent':
      if (reason === null) return 'no answer; is `swarmkeeper peer` running there?';
      return isRemembered(machine) && !machine.mistake ? `no answer; ${reason}` : reason;
    case 'asked':
      return `${reason ?? 'its user has not accepted yet'}${code === undefined ? '' : `; the code is ${code}`}`;
    case 'declined':
      return reason === null ? 'its user declined' : `declined: ${reason}`;
    case 'paused':
      return reason === null ? 'paused by its user' : `stopped: ${reason}`;
    case 'done':
      return reason === null ? 'complete' : `complete (${reason})`;
    case 'incomplete':
      return `its copy ${lacksInWords(machine.lacks)}`;
    case 'downloading':
      return stall ? `waiting: ${withoutCodes(stall.message)}` : 'it is downloading';
  }
}

/** Returns what the sender may not expect of a served machine. Each text continues a sentence after its name. */
export function remarksOn(machine: MachineStatus): string[] {
  const { savedAs = '', isBeside, edits, replacedSource } = machine;
  if (!hasAllBytes(machine)) return [];
  const files = (count: number) => `${count} edited ${count === 1 ? 'file' : 'files'}`;
  return [
    ...(replacedSource ? [`replaced your delivery of ${withoutCodes(replacedSource)}`] : []),
    ...(isBeside ? [`saved it as ${shownName(savedAs)}`] : []),
    ...(edits?.kept ? [`kept ${files(edits.kept)} in place`] : []),
    ...(edits?.setAside ? [`set ${files(edits.setAside)} aside under another name`] : []),
  ];
}

/** Says why nothing is offered to the machines that lack the content. */
export function withoutRun(machines: readonly MachineStatus[], reason: string): MachineStatus[] {
  return machines.map((machine) => (machine.state === 'silent' ? { ...machine, state: 'paused', reason } : machine));
}

/**
 * Adds that this peer does not supply the content, which the machines cannot know.
 * @param problem undefined if the user has paused it
 */
export function withoutSource(machines: readonly MachineStatus[], problem: string | undefined): MachineStatus[] {
  const reason = problem === undefined ? 'the sender has paused it' : `the sender cannot supply it: ${problem}`;
  const hasOtherSource = machines.some(hasAllBytes);
  return machines.map((machine) => {
    const { stall, ...rest } = machine;
    if (hasAllBytes(machine) || ['declined', 'paused'].includes(machine.state)) return machine;
    if (problem !== undefined && !hasOtherSource) return { ...rest, state: 'paused', bytesPerSecond: 0, reason };
    if (!stall || machine.state !== 'downloading') return machine;
    return { ...rest, reason, stall: { ...stall, code: 'SENDER_STOPPED', message: reason } };
  });
}
