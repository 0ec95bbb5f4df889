// The plan of a removal with the files. The dialog of the pages shows it, and the removal then refuses any other plan.

import { createHash } from 'node:crypto';
import { relative, sep } from 'node:path';
import { PlannedFiles } from '../../peer/store/messages/planned-files.ts';
import type { PlannedFile } from '../../peer/store/messages/storage-messages.ts';
import { PeerError } from '../base/peer-error.ts';
import { PlacedEntry } from '../entries/entry.ts';
import type { UpdateFileKind } from '../update/switch/removal-calls.ts';
import type { WebDownloads } from './get/web-downloads.ts';
import type { Peer } from './peer.ts';

/** What `deleteFiles` would do now. The paths are relative to `folder`, and have slashes. */
export interface RemovalPlan {
  /** The same for as long as the same unchanged files would be deleted. */
  readonly id: string;
  /** Null if the item has no place on the disk yet. */
  readonly folder: string | null;
  readonly deleted: readonly Omit<PlannedFile<UpdateFileKind>, 'stamp'>[];
  /** The item's other files. Empty if nothing is deleted, because then all of them stay. */
  readonly kept: readonly string[];
}

/** The rows of the list that leave together. They have one entry. */
export interface Leaving {
  readonly peer: Peer;
  readonly web: WebDownloads | undefined;
  readonly sha1s: readonly string[];
}

/** Changes nothing. @throws {StoreError} UNMOUNTED, or if the files cannot be inspected */
export async function planRemoval(leaving: Leaving): Promise<RemovalPlan> {
  const { peer, sha1s } = leaving;
  const entry = entryOf(leaving);
  if (!entry) return { id: idOf([]), folder: null, deleted: [], kept: [] };
  // Pieces that are still being written may create or rename files.
  for (const content of entry.contents) if (content.state === 'paused') await content.stopped();
  await entry.versions.requireDisks();
  const { place, next, present } = entry;
  const endsUpdate = next !== undefined && sha1s.some((sha1) => sha1 === next || sha1 === present);
  const repaired = next === present ? next : undefined;
  const stored = await peer.updates.planRemoval({ place, sha1s, sha1: repaired }, endsUpdate);
  const files = [...stored.deleted, ...fetchedFiles(leaving)];
  const inside = (path: string): string => relative(place.folder, path).replaceAll(sep, '/');
  // The store cannot tell the copy of a URL's file from that of an upload.
  const deleted = files.map(({ path, size, kind }) => ({
    path: inside(path),
    size,
    kind: kind === 'upload' && entry.saved?.url ? 'file' : kind,
  }));
  const renamed = files.length > 0 ? entry.kept.map(({ keptAs }) => keptAs) : [];
  const kept = [...new Set([...stored.kept, ...renamed])].map(inside);
  return { id: idOf(files), folder: place.folder, deleted, kept };
}

/**
 * Call this right before the removal.
 * @param confirmed the ID of the plan that the user has seen
 * @throws {PeerError} CHANGED if other files would be deleted by now
 */
export async function requirePlan(leaving: Leaving, confirmed: string): Promise<void> {
  const { id } = await planRemoval(leaving);
  if (id === confirmed) return;
  const message = 'its files have changed since they were listed, so it was not removed; look at the list again';
  throw new PeerError('CHANGED', message);
}

function entryOf({ peer, sha1s }: Leaving): PlacedEntry | undefined {
  return sha1s.map((sha1) => peer.paths.entries.withSha1(sha1)).find((entry) => entry instanceof PlacedEntry);
}

/** Returns the files of the downloads from URLs that are no contents. */
function fetchedFiles({ web, sha1s }: Leaving): PlannedFile[] {
  const planned = new PlannedFiles();
  for (const { parts, file } of sha1s.flatMap((id) => web?.deletable(id, sha1s) ?? [])) {
    planned.addPath('part', parts);
    if (file !== undefined) planned.addPath('file', file);
  }
  return planned.all;
}

function idOf(files: readonly PlannedFile<UpdateFileKind>[]): string {
  const hash = createHash('sha256');
  for (const { path, stamp } of files) hash.update(`${path}\0${stamp}\0`);
  return hash.digest('hex');
}
