import { programVersion } from '../../../runtime/program-version.ts';
import { lastingFolder, peerFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { PeerError } from '../../../sharing/base/peer-error.ts';
import type { ConnectedPeer } from './connected-peer.ts';
import { type PeerNote, readNote } from './peer-note.ts';

export interface RunningPeer {
  readonly peer: ConnectedPeer;
  readonly note: PeerNote;
}

/**
 * Connects to the peer that `swarmkeeper peer` runs with a data folder; undefined if there is none.
 * @param data as `--data`
 * @param timeoutMs how long it may take to answer; by default, as long as for any request
 * @throws {PeerError} NO_ANSWER if it hangs; OTHER_RELEASE or NOT_LOADED if it must be restarted
 */
export async function findPeer(data: string | undefined, timeoutMs?: number): Promise<RunningPeer | undefined> {
  const running = await connect(data, timeoutMs);
  if (running === undefined || running.note.release === programVersion()) return running;
  await running.peer.close();
  const { otherReleaseError } = await import('./other-release.ts');
  throw otherReleaseError(running.note, data);
}

/** The same for a peer that must be running. @throws {PeerError} NO_PEER */
export async function requirePeer(data: string | undefined): Promise<RunningPeer> {
  const running = await findPeer(data);
  if (running) return running;
  throw new PeerError(
    'NO_PEER',
    `no peer is running with the data folder ${peerFolder(data)}; start one with \`swarmkeeper peer --background\`, or name its folder with --data`,
  );
}

/** Returns the note of the running peer, whatever its release. @throws {PeerError} NO_ANSWER, NOT_LOADED */
export async function findPeerNote(data: string | undefined, timeoutMs?: number): Promise<PeerNote | undefined> {
  const running = await connect(data, timeoutMs);
  await running?.peer.close();
  return running?.note;
}

async function connect(data: string | undefined, timeoutMs: number | undefined): Promise<RunningPeer | undefined> {
  const note = await readNote(lastingFolder(data));
  if (note === undefined) return undefined;
  // Most commands find no note, and then need neither the client nor its schemas.
  const { connectToNoted } = await import('./noted-peer.ts');
  const peer = await connectToNoted(note, timeoutMs);
  return peer && { peer, note };
}
