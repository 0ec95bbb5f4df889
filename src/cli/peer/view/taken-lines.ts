import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { shownPath } from '../../terminal/output.ts';

/** Says what the user has moved, deleted or edited of a finished download: as a line, and as an event. A follower has its own report. */
export function takenReport(content: ContentStatus): { line: string; event: object } | undefined {
  const { id, sha1, taken, following } = content;
  if (!taken || following) return undefined;
  const { count, files } = taken;
  const whys = new Set(files.map(({ why }) => why));
  const how = whys.size > 1 ? 'moved, deleted or edited' : whys.has('edited') ? 'edited' : 'moved or deleted';
  const what = count > 1 ? `and ${count - 1} more were ${how}, so they are` : `was ${how}, so it is`;
  const line = `${shownPath(files[0].path)} ${what} no longer shared`;
  return { line, event: { event: 'taken', id, sha1, count, files } };
}
