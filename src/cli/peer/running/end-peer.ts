import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { findPeerNote } from '../../../api/peer/client/find-peer.ts';
import { type PeerNote, readNote } from '../../../api/peer/client/peer-note.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { lastingFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { holdsPeerFolder, isPeerFolderInUse } from '../../../sharing/base/data-folder/peer-holder.ts';
import { CommandError } from '../../command-error.ts';

/** How long a peer may take to start, or to end. */
const TIMEOUT_MS = 30_000;
const POLL_MS = 50;

/**
 * Returns the note of the peer that runs with a data folder, once it is certain that the note names its process;
 * undefined if none runs.
 * @throws {CommandError} IN_USE if something else has the folder
 */
export async function peerToEnd(data: string | undefined, timeoutMs = TIMEOUT_MS): Promise<PeerNote | undefined> {
  // A peer has no note while it starts or ends.
  for (const endMs = performance.now() + timeoutMs; isPeerFolderInUse(data); await sleep(POLL_MS)) {
    const note = await readNote(lastingFolder(data));
    // The note may be that of a killed peer, or of one in a container, which has process ids of its own.
    if (note && (holdsPeerFolder(note.pid, data) ?? (await answers(note, data)))) return note;
    if (performance.now() < endMs) continue;
    const problem = `a process uses ${lastingFolder(data)}, but this command cannot tell which`;
    throw new CommandError('IN_USE', `${problem}; it may be in a container or another program, so end it there`);
  }
  return undefined;
}

/** Asks a peer to end, as Ctrl-C does, and waits until its process is gone. @throws {CommandError} NOT_STOPPED */
export async function endPeer(note: PeerNote, timeoutMs = TIMEOUT_MS, platform = process.platform): Promise<void> {
  const { pid } = note;
  const force = platform === 'win32' ? `taskkill /f /pid ${pid}` : `kill -9 ${pid}`;
  if (platform === 'win32') await requestStop(note, force);
  else {
    signal(pid, 'SIGTERM');
    // After Ctrl-Z, a process handles no signal until it continues.
    signal(pid, 'SIGCONT');
  }
  for (const endMs = performance.now() + timeoutMs; isAlive(pid); await sleep(POLL_MS)) {
    if (performance.now() < endMs) continue;
    const problem = `your peer (process ${pid}) has not ended after ${timeoutMs / 1_000} seconds`;
    throw new CommandError('NOT_STOPPED', `${problem}; it may be waiting for a disk. \`${force}\` forces it`);
  }
}

/** On Windows, every signal kills outright. */
async function requestStop({ pid, port, token }: PeerNote, force: string): Promise<void> {
  const { PeerConnection } = await import('../../../api/peer/client/peer-connection.ts');
  const connection = new PeerConnection(port, token);
  try {
    await connection.bytes('POST', '/peer/stop');
  } catch (cause) {
    // It is ending already.
    if (codeOf(cause) === 'CLOSED') return;
    const problem = `your peer (process ${pid}) did not accept the request to end: ${(cause as Error).message}`;
    throw new CommandError('NOT_STOPPED', `${problem}. \`${force}\` forces it`, { cause });
  } finally {
    connection.close();
  }
}

async function answers({ run }: PeerNote, data: string | undefined): Promise<boolean> {
  return (await findPeerNote(data))?.run === run;
}

/** @returns false if there is no such process */
function signal(pid: number, name: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}

function isAlive(pid: number): boolean {
  try {
    // A process that has ended keeps its id until its parent notices, which in a container may be never.
    const status = readFileSync(`/proc/${pid}/status`, 'latin1');
    return !/^State:\s+Z/m.test(status) || !/^Threads:\s+1$/m.test(status);
  } catch {
    return signal(pid, 0);
  }
}
