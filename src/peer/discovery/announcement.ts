import type { HttpAnnounce, HttpAnnounceReply } from '../../bittorrent/http-tracker-client.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { Audience } from './network/audience.ts';
import type { TrackerError } from './trackers/tracker-error.ts';

/** A content as announced to trackers. All fields except `infoHash` may change and are read again for each announce. */
export interface AnnouncedContent {
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  /** 20 bytes. */
  readonly peerId: Uint8Array;
  /** The port on which other peers reach this one. */
  readonly port: number;
  /**
   * Shown in the list of contents. Sent only to a cluster and the local network, never to trackers of a torrent or
   * magnet link.
   */
  readonly name?: string | undefined;
  /** Size in bytes. Sent like `name`. */
  readonly size?: number | undefined;
  /** Says from when on this peer shares it in place of earlier versions (publication.ts). Sent only to a cluster. */
  readonly publication?: Uint8Array | undefined;
  /**
   * Is sent afterwards. It counts only if the cluster has ignored `publication`, because its time lies too far ahead.
   */
  readonly fallbackPublication?: Uint8Array | undefined;
  /** Its signed version, encoded. Told only to the local network. */
  readonly encodedVersion?: Uint8Array | undefined;
  /** When the user shared it, Unix time in milliseconds; undefined for a download. Told only to the local network. */
  readonly sharedAt?: number | undefined;
  /** True if only its own trackers may know of it (BEP 27). */
  readonly isPrivate?: boolean | undefined;
  /** The networks whose peers, and whose cluster that was found by multicast, may know of it. Default: all. */
  readonly audience?: Audience | undefined;
  /** True if these may know only its info-hash. */
  readonly isUnlisted?: boolean | undefined;
  /** Number of peers wanted per reply. By default, the tracker decides. */
  readonly numWant?: number | undefined;
  progress(): Progress;
}

/** Bytes. `ContentReport` subtracts what the trackers were told before the content's last `stopped`. */
export interface Progress {
  readonly uploaded: number;
  readonly downloaded: number;
  /** Missing bytes. Undefined while unknown, as with a new magnet link. */
  readonly left: number | undefined;
}

/** Where peer addresses came from. */
export type PeerSource =
  | { readonly kind: 'cluster'; readonly tracker: PeerEndpoint }
  /** The URL may contain a passkey, so do not show it to others. */
  | { readonly kind: 'tracker'; readonly url: string }
  /** A peer in the same network, by its own word: multicast DNS or BEP 14. */
  | { readonly kind: 'local' };

export interface AnnounceEvents {
  /** Called for each reply, even one without peers. The peers may include this one. */
  peers(peers: readonly PeerEndpoint[], source: PeerSource): void;
  /**
   * A private content changes to another tracker, or a content has turned out to be private. All peers known so far
   * must be dropped (BEP 27). Those of the new tracker follow.
   */
  switched?(): void;
  /** Returns true while the content has the peers that it needs. It then asks the local network nothing. */
  isServed?(): boolean;
  /** The numbers of seeders or leechers have changed between two announces. */
  counted?(): void;
  /** An announce failed. It is retried automatically. */
  failed?(error: TrackerError): void;
  /** A reply has a message for the user that the one before did not have, for example that this peer is not listed. */
  warned?(warning: string): void;
}

/**
 * A content that is being announced in one way. Every way of finding peers has the methods that are not
 * optional.
 */
export interface Announcing {
  /** Call this if trackers must know of a change immediately, such as a completed download. */
  changed(): void;
  /** Call this if its `audience` reaches further than before. */
  widened?(): void;
  /** Asks for more peers as soon as trackers allow it. */
  morePeers(): void;
  /**
   * Asks for peers as soon as trackers allow it, if the swarm has more leechers than this. For a seeder: leechers may
   * be unable to reach it. Call this every second. Requests that find nobody new become less and less frequent.
   * @returns whether the swarm has more. If not, no call is needed until the next reply or `counted`
   */
  meetLeechers?(connected: number): boolean;
  readonly status?: AnnouncingStatus;
  /**
   * Sends `stopped` to all trackers that know of this peer. Finishes within this time, whatever they do. Can be called
   * twice.
   * @returns true if all of them acknowledged it
   */
  stop(withinMs?: number): Promise<boolean>;
}

export const STOP_WITHIN_MS = 3_000;

/** The time limits for taking leave of a tracker. */
export interface Leave {
  /** Aborts when the time is up. */
  readonly signal: AbortSignal;
  /** Aborts earlier. From then on, `stopped` no longer waits for the tracker to acknowledge `completed`. */
  readonly lastCall: AbortSignal;
}

export interface AnnouncingStatus {
  readonly state: 'asking' | 'waiting' | 'stopped';
  /** Milliseconds until the next announce while `waiting`. Infinity if none is scheduled. */
  readonly nextInMs: number;
  readonly seeders: number | undefined;
  readonly leechers: number | undefined;
  /** A message from the tracker to the user. */
  readonly warning: string | undefined;
  /** Why the last announce failed; undefined if it succeeded. */
  readonly failure: Pick<TrackerError, 'code' | 'message'> | undefined;
  /** One for each of the trackers that it may ask. */
  readonly trackers: readonly TrackerReport[];
}

/** What one tracker has said about a content. */
export interface TrackerReport {
  /** It may contain a passkey. */
  readonly url: string;
  readonly isCluster?: boolean;
  readonly isAsking: boolean;
  /** Undefined until an announce has ended. */
  readonly result: AnnounceResult | undefined;
  /** Undefined while it is being asked, while another tracker is used in its place, or if it wants no more announces. */
  readonly nextUnixMs: number | undefined;
}

/** How an announce has ended. It has either a failure or the other fields. */
export interface AnnounceResult extends Partial<Pick<AnnounceAnswer, 'seeders' | 'leechers' | 'warning'>> {
  readonly unixMs: number;
  readonly failure?: string;
  /** The number of addresses in the reply. */
  readonly peers?: number;
}

/** Leaves out the peers, which would take most of the memory of an idle content. */
export function resultOf({ peers, seeders, leechers, warning }: AnnounceAnswer, unixMs: number): AnnounceResult {
  return { unixMs, peers: peers.length, seeders, leechers, warning };
}

/** The fields of one announce. */
export type AnnounceFields = HttpAnnounce;
export type AnnounceAnswer = Omit<HttpAnnounceReply, 'trackerId'> & Partial<Pick<HttpAnnounceReply, 'trackerId'>>;

/** How often to send a request to a UDP tracker, and how long to wait for the reply. */
export interface RetryPolicy {
  /** The wait after each copy of a request. */
  readonly waitMs: number;
  readonly copies: number;
}

/**
 * Sends an announce to one tracker.
 * @throws {TrackerError}
 */
export type AskTracker<Answer = AnnounceAnswer> = (
  fields: AnnounceFields,
  retries: RetryPolicy,
  signal: AbortSignal,
) => Promise<Answer>;
