import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, lstatSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';

const MAX_ARCHIVE_BYTES = 2 ** 30;

/**
 * Copies exactly the listed paths, with their owners and permissions. A folder's entries are copied only if they are
 * listed too.
 * @param paths relative to `source`
 */
export function copyPaths(source: string, paths: readonly string[], target: string): void {
  const filesAndLinks: string[] = [];
  for (const path of paths) {
    const stats = lstatSync(join(source, path));
    if (!stats.isDirectory()) {
      filesAndLinks.push(path);
      continue;
    }
    // tar fails if a folder changes while it looks at it, and other programs are always at work in /tmp.
    const folder = join(target, path);
    mkdirSync(folder, { recursive: true });
    chownSync(folder, stats.uid, stats.gid);
    chmodSync(folder, stats.mode);
  }
  const archive = execFileSync('tar', ['--create', '--directory', source, '--files-from=-'], {
    input: filesAndLinks.join('\n'),
    maxBuffer: MAX_ARCHIVE_BYTES,
  });
  execFileSync('tar', ['--extract', '--preserve-permissions', '--directory', target], { input: archive });
}
