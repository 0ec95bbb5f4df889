// Links and empty folders have no pieces, so no hash shows that the user has deleted one.

import { lstat, readlink } from 'node:fs/promises';
import { join, normalize } from 'node:path';
import { missingAmong } from '../../peer/base/lacks.ts';
import { readFoldersAndLinks } from '../../peer/base/manifest/parse-manifest.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import { inSlices } from '../../runtime/steps.ts';

/**
 * Returns whether a complete download lacks a link or an empty folder of its manifest.
 * @param isExact if so, a link with another target counts too, and so does one that could not be created last time
 * @throws {StoreError}
 */
export async function lacksTree(content: PeerContent, isExact: boolean): Promise<boolean> {
  const download = content.download!;
  if (!download.info.isFolder || download.unwanted.count > 0) return false;
  const unstorable = missingAmong(download.notCopied);
  // A repair would stop at a folder whose name the disk refuses.
  const lacksOnlyLinks = unstorable.length > 0 && unstorable.every(({ what }) => what === 'link');
  if (isExact && lacksOnlyLinks) return true;
  const bytes = await download.files.manifestBytes();
  if (!bytes) return false;
  const { info } = readMetainfo(content.wanted.metainfo!);
  const { folders, links } = await inSlices(readFoldersAndLinks(bytes, info), content.scope.clock);
  const top = join(content.folder, download.savedAs);
  const { files } = info;
  const withFiles = new Set(files.foldersWith(() => true).map((folder) => files.folderPath(folder).slice(1).join('/')));
  const expected = unstorable.reduce((sum, { count }) => sum + count, 0);
  let lacking = 0;
  for (const { path } of folders.filter((each) => !withFiles.has(each.path.join('/')))) {
    const stats = await lstat(join(top, ...path)).catch(() => undefined);
    if (path.length > 0 && (isExact ? !stats?.isDirectory() : !stats)) lacking++;
  }
  for (const { path, target } of links) {
    const at = join(top, ...path);
    const isThere = isExact ? readlink(at).then((found) => normalize(found) === normalize(target)) : lstat(at);
    if (!(await isThere.catch(() => false))) lacking++;
  }
  return lacking > expected;
}
