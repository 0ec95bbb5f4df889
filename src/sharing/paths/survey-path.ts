// Finds out what sharing a path would do, and shares nothing. It uses the scan and the hashing of a real share.

import { createHash } from 'node:crypto';
import { differencesOf, type TreeDifferences } from '../../peer/base/manifest/compare-manifests.ts';
import { readManifest } from '../../peer/base/manifest/parse-manifest.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { bytesOfScan } from '../../peer/disk/tree/found-files.ts';
import { canBeIncluded } from '../../peer/disk/tree/missing.ts';
import type { SourceChoices } from '../../peer/disk/tree/source.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import { makeTorrent } from '../../peer/store/create-torrent/make-torrent.ts';
import {
  findSource,
  type ScanOptions,
  type Source,
  SourceError,
} from '../../peer/store/create-torrent/source-files.ts';
import { inSlices } from '../../runtime/steps.ts';
import type { PathParts } from '../entries/path-parts.ts';

export interface PathSurveyOptions
  extends SourceChoices,
    Pick<ScanOptions, 'isSent' | 'namesAll' | 'handedOut' | 'signal' | 'onFound'> {
  /** Asks for `PathSurvey.all`. */
  readonly withExcluded?: boolean | undefined;
  /** The version to compare with. That needs hashing, because the time of a file says nothing about its bytes. */
  readonly earlier?: PeerContent | undefined;
}

export interface PathSurvey {
  /** With `withExcluded`, it may have no files. */
  readonly source: Source;
  /** The source with its excluded and private files too. Undefined if they cannot be listed, for example because they are too many. */
  readonly all?: Source | undefined;
  /** Undefined without an earlier version, or if its list of files is lost. */
  readonly differences?: TreeDifferences;
}

/** @throws as `makeTorrent` */
export async function surveyPath(path: string, options: PathSurveyOptions, parts: PathParts): Promise<PathSurvey> {
  const { scope, own, hashes, manager } = parts;
  const { earlier, withExcluded, signal } = options;
  const source = await findSource(path, { ...options, scope, own, mayExcludeAll: withExcluded });
  const all = withExcluded ? await withExcludedFiles(path, source, { ...options, scope, own }) : undefined;
  const earlierInfo = source.files.table.length > 0 ? earlier?.download?.info : undefined;
  const stored = earlierInfo && (await manager.storage.of(earlier!.sha1).manifestBytes());
  if (!stored) return { source, all };
  const { metainfo, manifest } = await makeTorrent(path, { source, scope, signal, memory: hashes });
  const before = await inSlices(readManifest(stored, earlierInfo), scope.clock);
  const after = await inSlices(readManifest(manifest, readMetainfo(metainfo).info), scope.clock);
  return { source, all, differences: differencesOf(before, after) };
}

async function withExcludedFiles(path: string, source: Source, options: ScanOptions): Promise<Source | undefined> {
  if (!source.leftOut.some(canBeIncluded)) return source;
  try {
    return await findSource(path, { ...options, ticks: [{ path: '', isTicked: true }], namesAll: true });
  } catch (error) {
    // The user may have excluded a folder because it cannot be shared.
    if (!(error instanceof SourceError) || error.code === 'ABORTED' || source.files.table.length === 0) throw error;
    return undefined;
  }
}

/** Returns a text that changes with anything that the source shares. Files that are left out do not affect it. */
export function sourceDigest({ files, folders, links }: Source): string {
  const digest = createHash('sha256');
  for (const bytes of bytesOfScan(files)) digest.update(bytes);
  for (const { path } of folders) digest.update(JSON.stringify(path));
  for (const { path, target } of links) digest.update(JSON.stringify([path, target]));
  return digest.digest('hex');
}
