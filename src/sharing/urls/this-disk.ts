// An earlier download to another path may have the file.

import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { orNothing } from '../../peer/disk/system-errors.ts';
import type { Scope } from '../../runtime/scope.ts';
import { chunksOf, type HashedFile } from './file-hashes.ts';
import { forgetContent } from './shared-file.ts';
import type { UrlJob, UrlParts, UrlRequest } from './url-job.ts';
import type { UrlProgress } from './url-progress.ts';
import { fileStateAt } from './work-folder.ts';
import { writeIfRight } from './write-if-right.ts';

export type Among = 'same URL or name' | 'all';

export interface DiskSearch {
  readonly request: UrlRequest;
  readonly sha256: string;
  readonly job: UrlJob;
  /** The work folder. */
  readonly folder: string;
  readonly progress: UrlProgress;
  /** Is called before a long copy. */
  readonly onFound: () => void;
}

/** Copies such a file into the work folder. @throws {StoreError}; the system's error; the reason of the scope's signal */
export async function copyFromThisDisk(
  parts: UrlParts,
  search: DiskSearch,
  among: Among,
  scope: Scope,
): Promise<(HashedFile & { readonly path: string }) | undefined> {
  const { request, sha256, job: own } = search;
  const target = join(own.folder, own.name);
  const mayUsePrivate = !request.isShared && !request.address.isConfined;
  for (const job of parts.entries.jobs()) {
    const { file } = job;
    const isElsewhere = file?.sha256 === sha256 && join(job.folder, job.name) !== target;
    const isAmong = among === 'all' || job.shownUrl === own.shownUrl || job.name === own.name;
    if (!isElsewhere || !isAmong || job.request || (file.sha1 === undefined && !mayUsePrivate)) continue;
    const copied = await copy(job, file.size, search, scope);
    if (copied) return copied;
    if (file.sha1 !== undefined) await forgetContent(parts, file.sha1, job);
  }
  return undefined;
}

async function copy({ folder, name }: UrlJob, size: number, search: DiskSearch, { signal }: Scope) {
  const { request, sha256, progress } = search;
  const path = join(folder, name);
  if (orNothing(() => fileStateAt(path))?.bytes !== size) return undefined;
  const source = await open(path).catch(() => undefined);
  if (!source) return undefined;
  try {
    search.onFound();
    progress.size = size;
    const torrentSize = request.isShared ? size : undefined;
    const onBytes = (bytes: number) => progress.show('checking', bytes);
    const options = { sha256, torrentSize, onBytes, signal };
    const copied = await writeIfRight(join(search.folder, 'own-copy'), chunksOf(source, 0, size), options);
    if (copied) progress.note(`it is copied from ${path}, which has this SHA-256`);
    return copied;
  } finally {
    await source.close();
  }
}
