import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { PeerLink, PeerLinkEvents } from '../../base/transport/peer-transport.ts';
import type { BlobChannel } from '../blobs/blob-channel.ts';
import type { DialLimits } from '../neighbours/dial-choice.ts';

/** Takes the links of one content: its `MetadataFetch` until the download is ready, and then its `Connections`. */
export interface LinkOwner {
  /** True if we open connections. */
  readonly seeksPeers: boolean;
  readonly dialLimits: DialLimits;
  /** Returns whether a working connection exists with the peer at this address. */
  isConnectedTo(endpoint: PeerEndpoint): boolean;
  /** @returns undefined if the link is not wanted */
  open(link: PeerLink): OpenedLink | undefined;
}

export interface OpenedLink extends PeerLinkEvents {
  /** Resolves after the peer's handshake, or if the connection ends before it. */
  readonly greeted: Promise<void>;
  /** Call this for an outgoing link. */
  start(): void;
}

/**
 * What a session inherits with a link. Our handshake was sent on it. If the backlog has the peer's handshake, the peer
 * was also told that we have no pieces.
 */
export interface Handover {
  /** See `Backlog.bytes`. */
  readonly backlog: Uint8Array;
  readonly blobs: BlobChannel | undefined;
}

export interface LinkHeir extends PeerLinkEvents {
  resume(handover: Handover): void;
}
