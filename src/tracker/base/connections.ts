import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { TrackerTarget } from '../../bittorrent/tracker-target.ts';
import type { SessionHandle } from '../../net/tls/tls-session.ts';

export interface TrackerHttpRequest extends TrackerTarget {
  /** Address of the client in text form. */
  readonly remoteAddress: string;
}

/** A client's TCP connection, as a descriptor or a socket, and the data already read from it. */
export type HandedConnection = {
  readonly head: Uint8Array;
  /** If a trusted proxy used the PROXY protocol: the client's address, or that of the proxy if it did not name one. */
  readonly client?: string | undefined;
  /** The address at the other end. The system no longer knows it after a reset. */
  readonly host?: string | undefined;
} & ({ readonly fd: number } | { readonly socket: Socket });

/** A request for a WebSocket, with its connection and the data already read after it. */
export interface WebSocketRequest {
  readonly request: IncomingMessage;
  readonly socket: Socket;
  readonly head: Buffer;
  /** The client's address; undefined if a trusted proxy does not name it. */
  readonly client: string | undefined;
}

/** A `HandedConnection` after its handshake. `head` is plain text. The receiver owns the descriptor and the session. */
export interface SecureConnection extends Pick<HandedConnection, 'head' | 'client' | 'host'> {
  readonly fd: number;
  readonly session: SessionHandle;
}

/** Maximum number of connections that can wait between opening the port and starting the API. */
export const MAX_EARLY_CONNECTIONS = 1_024;
