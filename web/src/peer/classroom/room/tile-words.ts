// What a tile says about its machine. Pure, so that it can be tested.

import type { RoomMachineView } from '../../../../../src/api/peer/classroom/room-schemas.ts';
import { withoutCodes } from '../../../../../src/runtime/text/visible-text.ts';
import type { Look } from '../../../components/badge.tsx';
import { followerLook } from '../../follow/following-words.ts';
import { howManyHave } from '../../send/machines/machine-words.ts';

type RoomRecipient = NonNullable<RoomMachineView['recipient']>;
type HandIn = NonNullable<RoomMachineView['handIn']>;
type HandInKind = HandIn['state'] | 'unchanged';

/** The item that the tiles are about. */
export interface TileSubject {
  readonly size: number;
  /** The targets of its delivery. */
  readonly to?: readonly string[] | undefined;
  /** A copy beside that of an earlier class is no surprise. */
  readonly isLaterClass?: boolean;
  /** Only if the tiles show followers. */
  readonly newest?: number | null | undefined;
}

export interface TileLook extends Look {
  /** From 0 to 1, while it downloads. */
  readonly progress?: number;
  /** For both users to compare. */
  readonly code?: string;
  /** Undefined if the item is not meant for it. */
  readonly hasIt?: boolean;
}

const HAND_IN_WORDS: Readonly<Record<HandInKind, { mark?: string; text: string }>> = {
  none: { text: 'Nothing handed in' },
  offered: { mark: 'To accept', text: 'Its offer waits for you to accept it' },
  incomplete: { mark: 'Incomplete', text: 'What it hands in has not arrived completely' },
  ambiguous: { mark: 'Same name', text: 'Several machines have this name, and at least one has handed in' },
  done: { mark: 'Handed in', text: 'Handed in' },
  unchanged: { mark: 'Unchanged', text: 'Handed in unchanged: these are your own files' },
};

export function handInWords({ state, isUnchanged }: HandIn): { kind: HandInKind; mark?: string; text: string } {
  const kind = isUnchanged ? 'unchanged' : state;
  return { kind, ...HAND_IN_WORDS[kind] };
}

const OTHER_KEY: Look = { label: 'Other key', icon: 'lock', tone: 'neutral' };
const NEEDS_UPGRADE: Look = { label: 'Needs an upgrade', icon: 'warning', tone: 'warning' };
const NEW_LOGIN: Look = { label: 'New login, not sent', icon: 'warning', tone: 'warning' };
const NEWCOMER: Look = { ...NEW_LOGIN, label: 'New, not sent' };
const OFF: Look = { label: 'Off', icon: 'power', tone: 'neutral' };

export function tileLook(machine: RoomMachineView, subject: TileSubject | undefined): TileLook {
  const { recipient, follower, refusal, presence, labels } = machine;
  if (follower && subject?.newest !== undefined) {
    return { ...followerLook(follower, subject.newest), hasIt: follower.version === subject.newest };
  }
  if (recipient && subject) {
    return { ...recipientLook(machine, recipient, subject), hasIt: recipient.state === 'done' };
  }
  if (refusal) return OTHER_KEY;
  if (machine.upgradeReason) return NEEDS_UPGRADE;
  if (presence === 'absent') return subject ? { ...OFF, label: 'Off, not included' } : OFF;
  if (subject && wasOfferedToOtherLogin(machine)) return NEW_LOGIN;
  if (subject?.to?.some((target) => hasLabel(machine, target))) return NEWCOMER;
  if (subject) return { label: 'Not included', icon: 'minus', tone: 'neutral' };
  return { label: withoutCodes(labels.join(', ')) || 'On', icon: 'system', tone: 'neutral' };
}

/** Counts the tiles that have it, if the delivery would count a machine once for each login. */
export function countOfLogins(machines: readonly RoomMachineView[]): string | undefined {
  if (!machines.some(wasOfferedToOtherLogin)) return undefined;
  const meant = machines.filter((machine) => machine.recipient || wasOfferedToOtherLogin(machine));
  return howManyHave(meant.filter(({ recipient }) => recipient?.state === 'done').length, meant.length);
}

export function wasOfferedToOtherLogin({ otherLogins = [] }: RoomMachineView): boolean {
  return otherLogins.some(({ text }) => text !== undefined);
}

function hasLabel({ labels }: RoomMachineView, target: string): boolean {
  return ['all', ...labels].some((label) => label.toLowerCase() === target.toLowerCase());
}

function recipientLook(
  { presence, refusal }: RoomMachineView,
  recipient: RoomRecipient,
  subject: TileSubject,
): TileLook {
  const { size, isLaterClass } = subject;
  const { state, code, stall, reason, mistake, bytesDone } = recipient;
  if (state === 'done')
    return arrivedLook(isLaterClass ? { ...recipient, isBeside: false } : recipient, presence === 'absent');
  if (refusal || mistake === 'key') return { ...OTHER_KEY, tone: 'danger' };
  switch (state) {
    case 'silent':
      if (recipient.isAmbiguous) return { label: 'Several logins', icon: 'error', tone: 'danger' };
      if (mistake) return { label: 'Unknown name', icon: 'error', tone: 'danger' };
      if (presence === 'absent') return { ...OFF, tone: 'warning' };
      return { label: 'No answer', icon: 'warning', tone: 'warning' };
    case 'asked':
      if (code === undefined) return { label: 'Not accepted yet', icon: 'clock', tone: 'info' };
      return { label: reason === null ? 'Asked' : 'Confirm', icon: 'clock', tone: 'info', code };
    case 'incomplete':
      return { label: `Lacks ${recipient.lacks![0].what}s`, icon: 'warning', tone: 'warning' };
    case 'declined':
      return { label: 'Declined', icon: 'cross', tone: 'danger' };
    case 'paused':
      if (recipient.needsUpgrade) return { ...NEEDS_UPGRADE, tone: 'danger' };
      if (reason === null) return { label: 'Paused', icon: 'pause', tone: 'warning' };
      return { label: capitalized(withoutCodes(reason)), icon: 'error', tone: 'danger' };
    case 'downloading': {
      const progress = size > 0 ? Math.min(1, bytesDone / size) : 0;
      const percent = `${Math.floor(progress * 100)}%`;
      if (stall?.code === 'FILE_OPEN') return { label: 'Has a file open', icon: 'warning', tone: 'warning', progress };
      if (stall) return { label: `Stuck at ${percent}`, icon: 'warning', tone: 'warning', progress };
      return { label: percent, icon: 'download', tone: 'info', progress };
    }
  }
}

function arrivedLook({ edits, isBeside }: RoomRecipient, isOff: boolean): Look {
  if (edits?.setAside) return { label: 'Has it, edits renamed', icon: 'info', tone: 'warning' };
  if (isBeside) return { label: 'Has it, renamed', icon: 'info', tone: 'warning' };
  return { label: isOff ? 'Has it, off' : 'Has it', icon: 'check', tone: 'ok' };
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
