import { PeerError } from '../../../sharing/base/peer-error.ts';
import { NOT_LOADED } from '../../lazy-app.ts';
import { PeerIdentitySchema } from '../peer-schemas.ts';
import { ConnectedPeer } from './connected-peer.ts';
import { PeerConnection } from './peer-connection.ts';
import type { PeerNote } from './peer-note.ts';

/** Connects to the peer that left a note; undefined if it has ended. @throws {PeerError} NO_ANSWER, NOT_LOADED */
export async function connectToNoted(note: PeerNote, timeoutMs?: number): Promise<ConnectedPeer | undefined> {
  const connection = new PeerConnection(note.port, note.token);
  try {
    const { run } = await connection.json('GET', '/identity', PeerIdentitySchema, { silenceMs: timeoutMs });
    if (run === note.run) return new ConnectedPeer(connection);
  } catch (error) {
    connection.close();
    if (!(error instanceof PeerError) || error.code === 'NO_ANSWER') throw error;
    if (error.code === NOT_LOADED) {
      const problem = `your peer (process ${note.pid}) cannot load a part of its code, perhaps because an upgrade replaced it`;
      throw new PeerError(NOT_LOADED, `${problem}; restart your peer`);
    }
  }
  // The peer of the note has ended, and something else may have its port.
  connection.close();
  return undefined;
}
