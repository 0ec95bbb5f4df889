import { statSync } from 'node:fs';
import { formatCommand } from '../../terminal/format-command.ts';
import { printError, shownPath } from '../../terminal/output.ts';

/** Other clients seed a torrent when it is opened, so users expect that of `share`. @param paths absolute */
export function hintAtSeeding(paths: readonly string[]): void {
  const path = paths.find(isTorrentFile);
  if (path === undefined) return;
  const get = formatCommand(['swarmkeeper', 'get', shownPath(path), '-o', 'FOLDER']);
  printError(
    `swarmkeeper: this shares the torrent file itself. To seed the file or folder that it describes, run \`${get}\`, where FOLDER contains that file or folder`,
  );
}

function isTorrentFile(path: string): boolean {
  try {
    return /\.torrent$/i.test(path) && statSync(path).isFile();
  } catch {
    // The share itself reports a path that cannot be read.
    return false;
  }
}
