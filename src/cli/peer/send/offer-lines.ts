// What the users of both machines read about an offer. The code always comes first, before anything that a stranger has chosen.

import type { CodeQuestion } from '../../../peer/control/local-peer.ts';
import type { UndecidedOffer } from '../../../peer/control/service/peer-service.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { formatBytes } from '../../terminal/table.ts';

export const MIRROR_WARNING = 'It is a mirror: files that it replaces or deletes in an earlier delivery are not kept.';
export const FOLLOW_WARNING =
  'It will keep changing: your peer downloads each new version from this sender, until you remove it.';

export function codeText(code: string | undefined): string {
  return code === undefined ? 'Public offer, no code' : `Code ${code}`;
}

/** For the recipient. @param url of the peer's pages */
export function offerLine({ name, size, from, host, code, isMirror, isFollowed }: UndecidedOffer, url: string): string {
  const offers = `${shownName(from)} (${host}) offers ${shownName(name)} (${formatBytes(size)}).`;
  return [
    `${codeText(code)}: ${offers}`,
    ...(code === undefined ? [] : ['The sender must show the same code.']),
    ...(isMirror ? [MIRROR_WARNING] : []),
    ...(isFollowed ? [FOLLOW_WARNING] : []),
    `Accept or decline it at ${url} or with \`swarmkeeper accept\``,
  ].join(' ');
}

/** For the sender. */
export function askedLine(machine: string, content: string, code: string | undefined): string {
  const asks = `${shownName(machine)} asks its user whether to accept ${shownName(content)}`;
  return code === undefined ? asks : `Code ${code}: ${asks}; both of you must see this code`;
}

/** For the user of `send --confirm`. */
export function questionLine({ name, host, code }: CodeQuestion): string {
  return `Code ${code}: does ${shownName(name)} (${host}) show the same? Type y or n, and Enter.`;
}

export function replacedFiles(count: number): string {
  return `${count} replaced or deleted ${count === 1 ? 'file' : 'files'}`;
}
