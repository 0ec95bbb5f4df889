// What the users of both machines read about an offer. The code always comes first, before anything that a stranger has chosen.

import { shownName } from '../../../runtime/text/visible-text.ts';
import type { CodeQuestion } from '../../../sharing/base/peer-control.ts';
import type { IncomingCode, UndecidedOffer } from '../../../sharing/items/service/peer-service.ts';
import { formatBytes } from '../../terminal/table.ts';

export const FOLLOW_WARNING =
  'It will keep changing: your peer downloads each new version from this sender, until you remove it.';

const UPDATE_WARNING =
  "It replaces this sender's earlier delivery. Replaced files are not kept; your edits get another name.";
const KEEP_EDITS_NOTE =
  'It corrects an earlier delivery. Your edits stay, and get another name only if the sender changed that file.';

const CORRECTION_NOTE = 'It corrects an earlier delivery. Replaced files are kept, and your edits get another name.';

type Effects = {
  readonly [Name in 'isCorrection' | 'isMirror' | 'isUpdate' | 'keepsEdits' | 'isFollowed']?: boolean | undefined;
};

/** Says what accepting an offer does besides adding files. */
export function effectsOf({ isCorrection, isMirror, isUpdate, keepsEdits, isFollowed }: Effects): string[] {
  if (isFollowed) return isCorrection ? [FOLLOW_WARNING, KEEP_EDITS_NOTE] : [FOLLOW_WARNING];
  if (!isCorrection) return [];
  if (keepsEdits) return [KEEP_EDITS_NOTE];
  if (isMirror || isUpdate) return [UPDATE_WARNING];
  return [CORRECTION_NOTE];
}

export function codeText(code: string | undefined): string {
  return code === undefined ? 'Public offer, no code' : `Code ${code}`;
}

/** For the recipient. @param url of the peer's pages */
export function offerLine(offer: UndecidedOffer, url: string): string {
  const { name, size, files, from, host, code } = offer;
  const count = files === undefined ? '' : `${files.toLocaleString('en')} ${files === 1 ? 'file' : 'files'}, `;
  const offers = `${shownName(from)} (${host}) offers ${shownName(name)} (${count}${formatBytes(size)}).`;
  return [
    `${codeText(code)}: ${offers}`,
    ...(code === undefined ? [] : ['The sender must show the same code.']),
    ...effectsOf(offer),
    `Accept or decline it at ${url} or with \`swarmkeeper accept\``,
  ].join(' ');
}

/** For the recipient, before the offer. */
export function incomingLine({ name, host, code }: IncomingCode): string {
  return `Code ${code}: ${shownName(name)} (${host}) wants to send you something, and must confirm this code first.`;
}

/** For the sender. */
export function askedLine(machine: string, content: string, code: string | undefined): string {
  const asks = `${shownName(machine)} asks its user whether to accept ${shownName(content)}`;
  return code === undefined ? asks : `Code ${code}: ${asks}; both of you must see this code`;
}

/** For a sender without a key. */
export function questionLine({ name, host, code }: Omit<CodeQuestion, 'signal'>): string {
  return `Code ${code}: does ${shownName(name)} (${host}) show the same, on its pages or with \`swarmkeeper accept\`? Type y or n, and Enter.`;
}

export function replacedFiles(count: number): string {
  return `${count} replaced or deleted ${count === 1 ? 'file' : 'files'}`;
}
