// What `list` says about the answers that other machines have handed in.

import { localMinute } from '../../../runtime/text/local-time.ts';
import type { HandInCount } from '../../../sharing/classroom/hand-in-counts.ts';
import { shownPath } from '../../terminal/output.ts';
import { byReason } from '../send/delivery-lines.ts';

export function handInLines({ handOut, since, done, total, missing, unchanged = [] }: HandInCount): string[] {
  const count = `${done} of ${total} ${done === 1 ? 'has' : 'have'} handed in`;
  const heading = `${shownPath(handOut.path)}: ${count} since ${localMinute(since)}`;
  const blank = unchanged.map((name) => ({ name, reason: 'handed in unchanged' }));
  return [heading, ...byReason([...missing, ...blank])];
}
