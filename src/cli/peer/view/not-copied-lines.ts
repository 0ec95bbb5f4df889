import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { lackedPaths } from '../../../sharing/items/share/left-out.ts';

const MAX_TARGETS = 5;
const WHAT = { file: 'file', link: 'link', folder: 'folder', mode: 'mode of', time: 'time of' } as const;

/** Returns a warning for each kind of thing that a download lacks. @param path of its file or folder */
export function notCopiedLines(path: string, { lacks = [] }: ContentStatus): string[] {
  return lacks.map((lack) => {
    const { what, reason, targets } = lack;
    if (targets) {
      const missing = targets.slice(0, MAX_TARGETS).join(', ') + (targets.length > MAX_TARGETS ? ' and more' : '');
      return `links in ${path} lack their targets: ${lackedPaths(lack)}; --files leaves out ${missing}`;
    }
    return `not copied to ${path}: the ${WHAT[what]} ${lackedPaths(lack)}; ${reason}`;
  });
}
