// Gets the bytes of a file into its work folder, from the server or from neighbours as the election decides.

import { chmodSync, statSync, utimesSync } from 'node:fs';
import type { Scope } from '../../runtime/scope.ts';
import { orNothing } from '../disk/system-errors.ts';
import type { Decision } from './election.ts';
import type { HashedFile } from './file-hashes.ts';
import { type CopyOptions, copyFromNeighbours } from './neighbour-copy.ts';
import type { Part } from './part.ts';
import type { ServerFetch } from './server-fetch.ts';
import type { UrlParts } from './url-job.ts';

const DECIDE_MS = 50;

/** The file, and the machines that want it too. */
type Crowd = Omit<CopyOptions, 'sha1'>;

/** A synced file in the work folder that has the expected digest, if there is one. */
export interface Obtained extends HashedFile {
  readonly path: string;
  readonly isFromServer: boolean;
}

/** @throws as `ServerFetch` */
export async function fetchAlone(part: Part, server: ServerFetch, scope: Scope): Promise<Obtained> {
  for (;;) {
    await server.run(scope);
    const hashed = await server.verify();
    if (hashed) return { ...hashed, path: part.path, isFromServer: true };
  }
}

/** @throws as `ServerFetch` and `copyFromNeighbours` */
export async function fetchTogether(
  part: Part,
  server: ServerFetch,
  parts: UrlParts,
  crowd: Crowd,
  scope: Scope,
): Promise<Obtained> {
  const { meeting, election, progress } = crowd;
  const decide = () => election.decide(meeting.own, scope.clock.now());
  for (; ; await scope.sleep(DECIDE_MS)) {
    const decision = decide();
    if (decision.action === 'fetch') {
      meeting.setPhase('fetching');
      progress.show('fetching', part.bytes);
      const isWhole = await fetchWhileFirst(server, decide, scope);
      const hashed = isWhole && (await server.verify());
      if (hashed) return { ...hashed, path: part.path, isFromServer: true };
      if (!isWhole) meeting.setPhase('waiting');
    } else if (decision.action === 'copy') {
      server.dropFirstReply();
      const copied = await copy(decision.leader.sha1!, parts, crowd, scope);
      if (copied) return withOwnAttributes(copied, part, scope);
    } else {
      const leader = decision.action === 'wait' ? decision.leader : undefined;
      if (leader) server.dropFirstReply();
      progress.show('waiting', part.bytes);
      progress.waitFor(leader);
    }
  }
}

/** @returns false if another machine has taken the lead */
async function fetchWhileFirst(server: ServerFetch, decide: () => Decision, parent: Scope): Promise<boolean> {
  const scope = parent.child();
  scope.every(DECIDE_MS, () => decide().action !== 'fetch' && void scope.close());
  try {
    await server.run(scope);
    return true;
  } catch (error) {
    if (!scope.isClosed || parent.isClosed) throw error;
    return false;
  } finally {
    await scope.close();
  }
}

/** @returns undefined if the neighbours have failed */
async function copy(sha1: string, parts: UrlParts, crowd: Crowd, scope: Scope): Promise<Obtained | undefined> {
  const { meeting, election, progress } = crowd;
  meeting.setPhase('copying', sha1);
  const result = await copyFromNeighbours(parts, { ...crowd, sha1 }, scope);
  if (typeof result === 'object') return { ...result, isFromServer: false };
  meeting.setPhase('waiting');
  if (result === 'stalled') {
    election.copyStalled(sha1, scope.clock.now());
    progress.note('neighbours claim to have it, but do not deliver');
  } else {
    election.copyWasWrong();
    progress.note('neighbours sent a file with another SHA-256; using the server');
  }
  return undefined;
}

/** A neighbour's manifest must not choose the mode or the time of the user's file. */
function withOwnAttributes(copied: Obtained, part: Part, { clock }: Scope): Obtained {
  const { mode } = statSync(part.path);
  const now = clock.unixMs() / 1_000;
  // A disk that refuses these calls has refused the manifest's attributes too.
  if (statSync(copied.path).mode !== mode) chmodSync(copied.path, mode);
  orNothing(() => utimesSync(copied.path, now, now));
  return copied;
}
