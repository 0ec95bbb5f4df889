import type { NotCopiedGroup } from '../../../peer/control/peer-control.ts';

const MAX_NAMED = 5;
const WHAT = { link: 'link', folder: 'folder', mode: 'mode of', time: 'time of' } as const;

/** Returns a warning for each kind of thing that a download lacks. @param path of its file or folder */
export function notCopiedLines(path: string, groups: readonly NotCopiedGroup[] = []): string[] {
  return groups.map(({ what, reason, count, paths, targets }) => {
    const names = paths.slice(0, MAX_NAMED).map((each) => each || 'the top folder');
    const more = count > names.length ? ` and ${count - names.length} more` : '';
    if (targets) {
      const missing = targets.slice(0, MAX_NAMED).join(', ') + (targets.length > MAX_NAMED ? ' and more' : '');
      return `links in ${path} lack their targets: ${names.join(', ')}${more}; --files leaves out ${missing}`;
    }
    return `not copied to ${path}: the ${WHAT[what]} ${names.join(', ')}${more}; ${reason}`;
  });
}
