// What a download from a URL stores, and what it needs from the rest of the peer.

import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { ContentList } from '../../peer/content/content-list.ts';
import type { DownloadManager } from '../../peer/content/download-manager.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { Audience } from '../../peer/discovery/network/audience.ts';
import type { StoredState } from '../../peer/disk/stored-state.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { UrlMeetings } from './meetings.ts';
import type { ConnectionSlots } from './server/connection-slots.ts';
import type { PartVersion } from './server/part.ts';
import type { WebAddress } from './typed-url.ts';
import type { Web } from './web.ts';

/** What the user has asked for. It may hold secrets. */
export interface UrlRequest {
  readonly address: WebAddress;
  /** The user's digest. */
  readonly sha256: string | undefined;
  /** Whether the user has let neighbours and trackers learn of the file. */
  readonly isShared: boolean;
  readonly peers: readonly PeerEndpoint[];
  /** See `RetryOptions`. */
  readonly isUnattended: boolean;
}

/** A verified file. It is recorded before it gets its name, so that the next run recognizes it. */
export interface VerifiedFile extends PartVersion {
  readonly sha256: string;
  readonly size: number;
  /** The source of the digest; `download` if nobody has named it, so that it was only computed. */
  readonly digestFrom: 'user' | 'server' | 'download';
  /** False if it was there already. It is never deleted then. */
  readonly isOurs: boolean;
  /** Once it has its name. */
  readonly state?: StoredState | undefined;
  /** Of its content, if it is shared. */
  readonly sha1?: string | undefined;
}

/** The download to one path, as its entry stores it. */
export interface UrlJob {
  /** An absolute path. */
  readonly folder: string;
  readonly name: string;
  readonly shownUrl: string;
  /** Unix time in milliseconds. */
  readonly addedMs: number;
  /** Only while it is unfinished, and stored only by a peer that resumes it by itself. */
  readonly request?: UrlRequest | undefined;
  /** `withdrawn` if nothing records that the user wants the file shared, until the user repeats the request. */
  readonly sharing: 'on request' | 'withdrawn';
  readonly isPaused?: boolean | undefined;
  /** What it showed when the user last paused it. */
  readonly shown?: { readonly size: number | undefined; readonly bytesDone: number } | undefined;
  /** From this request, or from an earlier one for the same path. */
  readonly file?: VerifiedFile | undefined;
}

export interface StoredUrlJob extends UrlJob {
  /** See `UrlDownload.id`. */
  readonly id: string;
}

export type UrlPlace = Pick<UrlJob, 'folder' | 'name'>;

/** The list of entries, as the downloads from URLs see it. */
export interface UrlEntries {
  jobs(): StoredUrlJob[];
  /** See `Entry`. */
  at(place: UrlPlace): {
    readonly sha1s: readonly string[];
    readonly contents: readonly PeerContent[];
    readonly saved: { readonly url?: StoredUrlJob | undefined } | undefined;
  };
  /** Gives a download to the entry of a place. */
  join(id: string, place: UrlPlace): void;
  /** Adds the present networks to those of a shared download. Its next `save` makes that durable. */
  allowHere(id: string): void;
  /** Returns the networks in which a shared download may meet its neighbours. */
  audienceOf(id: string): Audience;
  /** @param job undefined deletes it @throws {StoreError} */
  save(id: string, job: UrlJob | undefined): Promise<void>;
  /** Takes a download out of its entry, which ends unless it has more. */
  end(id: string): void;
}

/** The parts of a peer that downloads from URLs need. */
export interface UrlParts {
  readonly scope: Scope;
  readonly manager: DownloadManager;
  readonly contents: ContentList;
  readonly entries: UrlEntries;
  readonly meetings: UrlMeetings;
  readonly web: Web;
  readonly slots: ConnectionSlots;
}
