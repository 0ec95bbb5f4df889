// Gets the bytes of a file into its work folder, from the server or from neighbours as the election decides.
// Copying begins only after the whole fetch, so if the fetcher dies, its bytes cross the uplink again.

import { chmodSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { orNothing } from '../../peer/disk/system-errors.ts';
import { codeOf } from '../../runtime/coded-error.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Decision, Election } from './election.ts';
import type { HashedFile } from './file-hashes.ts';
import { type CopyOptions, copyFromNeighbours } from './neighbour-copy.ts';
import { isPage } from './server/not-the-file.ts';
import type { ServerFetch } from './server/server-fetch.ts';
import type { ServerSession } from './server/server-session.ts';
import type { UrlParts } from './url-job.ts';

const DECIDE_MS = 50;
/** Without the size, nothing limits what neighbours can claim. After this time, the server is asked for it. */
export const TRUST_MS = 10 * 60_000;

/** The file, and the machines that want it too. */
interface Crowd extends Omit<CopyOptions, 'sha1'> {
  readonly session: ServerSession;
  /** Is called once another machine has shown that it can get the file. */
  readonly onSource: () => void;
  /** A peer has each content only once, so it cannot copy a file from neighbours if an earlier download shares it. */
  readonly copyFromThisDisk: () => Promise<Obtained | undefined>;
}

/** A synced file in the work folder that has the expected digest, if there is one. */
export interface Obtained extends HashedFile {
  readonly path: string;
  readonly isFromServer: boolean;
}

/** @throws as `ServerFetch` and `copyFromNeighbours` */
export async function fetchTogether(
  server: ServerFetch,
  parts: UrlParts,
  crowd: Crowd,
  parent: Scope,
): Promise<Obtained> {
  const scope = parent.child();
  if (crowd.size === undefined) scope.spawn(() => askForSize(crowd, scope));
  try {
    return await followElection(server, parts, crowd, scope);
  } finally {
    await scope.close();
  }
}

async function followElection(server: ServerFetch, parts: UrlParts, crowd: Crowd, scope: Scope): Promise<Obtained> {
  const { meeting, election, progress, session } = crowd;
  const decide = () => election.decide(meeting.own, scope.clock.now(), meeting.isSearching);
  /** Why the server has failed this machine. Another one may still get the file. */
  let refusal: unknown;
  for (; ; await scope.sleep(DECIDE_MS)) {
    const decision = decide();
    if (decision.action === 'give up') throw refusal;
    if (decision.action === 'fetch') {
      meeting.setPhase('fetching');
      progress.show('asking', server.bytes);
      const file = await fetchWhileFirst(server, decide, scope).catch((error) => {
        if (codeOf(error) !== 'CANNOT_FETCH') throw error;
        refusal = error;
      });
      if (file) return file;
      session.retries.reset();
    } else if (decision.action === 'copy') {
      server.dropFirstReply();
      crowd.onSource();
      const own = await crowd.copyFromThisDisk();
      if (own) return own;
      const copied = await copy(decision.leader.sha1!, parts, crowd, scope);
      if (copied) return withOwnAttributes(copied, crowd.folder, scope);
    } else {
      const leader = decision.action === 'wait' ? decision.leader : undefined;
      if (leader) server.dropFirstReply();
      if (leader?.phase === 'fetching' && leader.bytes > 0) crowd.onSource();
      progress.show('waiting', server.bytes);
      progress.waitFor(leader);
    }
    meeting.setPhase(refusal ? 'refused' : 'waiting');
  }
}

/** @returns undefined if another machine has taken the lead */
async function fetchWhileFirst(server: ServerFetch, decide: () => Decision, parent: Scope) {
  const scope = parent.child();
  scope.every(DECIDE_MS, () => decide().action !== 'fetch' && void scope.close());
  try {
    return { ...(await server.run(scope)), isFromServer: true };
  } catch (error) {
    if (!scope.isClosed || parent.isClosed) throw error;
    return undefined;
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
  if (result === 'stalled') {
    election.copyStalled(sha1, scope.clock.now());
    progress.note('neighbours claim to have it, but do not deliver');
  } else {
    election.copyWasWrong();
    progress.note('neighbours sent a file with another SHA-256; using the server');
  }
  return undefined;
}

/** While the server does not answer, the neighbours are the only source anyway. */
async function askForSize({ session, meeting, election }: Crowd, scope: Scope): Promise<void> {
  for (let isKnown = false; !isKnown;) {
    await scope.sleep(TRUST_MS);
    if (meeting.own.phase !== 'fetching') isKnown = await learnSize(session, election, scope).catch(() => false);
  }
}

async function learnSize(session: ServerSession, election: Election, scope: Scope): Promise<boolean> {
  const reply = await session.open({}, scope);
  try {
    if (isPage(await reply.start(), reply.headers['content-type'] ?? '')) return false;
    election.expect(reply.file.encoding ? undefined : reply.file.size);
    return true;
  } finally {
    reply.close();
  }
}

/** A neighbour's manifest must not choose the mode or the time of the user's file. */
function withOwnAttributes(copied: Obtained, folder: string, { clock }: Scope): Obtained {
  const usual = join(folder, 'usual-mode');
  writeFileSync(usual, '');
  const { mode } = statSync(usual);
  const now = clock.unixMs() / 1_000;
  // A disk that refuses these calls has refused the manifest's attributes too.
  if (statSync(copied.path).mode !== mode) chmodSync(copied.path, mode);
  orNothing(() => utimesSync(copied.path, now, now));
  return copied;
}
