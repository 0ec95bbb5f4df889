import { PeerError } from '../../../peer/control/peer-error.ts';
import { lastingFolder, peerFolder } from '../../../peer/control/peer-folder.ts';
import { PeerIdentitySchema } from '../peer-schemas.ts';
import { ConnectedPeer } from './connected-peer.ts';
import { PeerConnection } from './peer-connection.ts';
import { type PeerNote, readNote } from './peer-note.ts';

export interface RunningPeer {
  readonly peer: ConnectedPeer;
  readonly note: PeerNote;
}

/**
 * Connects to the peer that `swarmkeeper peer` runs with a data folder; undefined if there is none.
 * @param data as `--data`
 * @param patienceMs how long it may take to answer; by default, as long as for any request
 * @throws {PeerError} NO_ANSWER if it hangs
 */
export async function findPeer(data: string | undefined, patienceMs?: number): Promise<RunningPeer | undefined> {
  const note = await readNote(lastingFolder(data));
  if (note === undefined) return undefined;
  const connection = new PeerConnection(note.port, note.token);
  try {
    const { run } = await connection.json('GET', '/identity', PeerIdentitySchema, { silenceMs: patienceMs });
    if (run === note.run) return { peer: new ConnectedPeer(connection), note };
  } catch (error) {
    if (!(error instanceof PeerError) || error.code === 'NO_ANSWER') {
      connection.close();
      throw error;
    }
  }
  // The peer of the note has ended, and something else may have its port.
  connection.close();
  return undefined;
}

/** The same for a peer that must be running. @throws {PeerError} NO_PEER */
export async function connectPeer(data: string | undefined): Promise<ConnectedPeer> {
  const running = await findPeer(data);
  if (running) return running.peer;
  throw new PeerError(
    'NO_PEER',
    `no peer is running with the data folder ${peerFolder(data)}; start one with \`swarmkeeper peer --background\`, or name its folder with --data`,
  );
}
