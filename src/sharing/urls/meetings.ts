import { hash } from 'node:crypto';
import { formatInfoHash, parseInfoHash } from '../../bittorrent/info-hash.ts';
import { versionSwarmOf } from '../../bittorrent/version-swarm.ts';
import { boundByDescriptors } from '../../net/descriptor-limit.ts';
import { hiddenInfoHash } from '../../peer/base/encryption/mse-keys.ts';
import type { PeerLink, PeerLinkEvents } from '../../peer/base/transport/peer-transport.ts';
import type { OtherSwarms } from '../../peer/content/download-manager.ts';
import type { Scope } from '../../runtime/scope.ts';
import { swarmHost } from '../machines/members/members.ts';
import { type Held, type MeetingHost, type Seeker, UrlMeeting } from './meeting.ts';

/** Connections that others have opened, for all files together. */
const MAX_INCOMING = boundByDescriptors(200, 1 / 10);

export type UrlMeetingsOptions = Omit<MeetingHost, 'incoming' | 'admit' | 'audience' | 'isTrackerNamed'>;

/** Returns the info-hash of the swarm in which the machines that want a file meet. It does not reveal the digest. */
export function swarmOf(sha256: string): string {
  return versionSwarmOf(hash('sha256', `swarmkeeper url ${sha256}`));
}

/** The swarms of the files that this peer wants or has. */
export class UrlMeetings implements OtherSwarms {
  readonly #host: MeetingHost;
  /** By their info-hashes, plain and hidden. */
  readonly #plain = new Map<string, UrlMeeting>();
  readonly #hidden = new Map<string, UrlMeeting>();

  constructor(options: UrlMeetingsOptions) {
    const host = swarmHost({ ...options, admit: (endpoint) => options.neighbours?.admit(endpoint) }, MAX_INCOMING);
    this.#host = { ...options, ...host, isTrackerNamed: options.cluster?.isNamed };
  }

  /**
   * @param scope the membership ends with it
   * @returns undefined if another download of this peer has the same digest. A peer is a member only once
   */
  join(sha256: string, role: Seeker | Held, scope: Scope, audience?: MeetingHost['audience']): UrlMeeting | undefined {
    const id = swarmOf(sha256);
    if (this.#plain.has(id) || scope.isClosed) return undefined;
    const infoHash = parseInfoHash(id);
    const hidden = formatInfoHash(hiddenInfoHash(infoHash));
    const meeting = new UrlMeeting(infoHash, { ...this.#host, audience }, role, scope);
    this.#plain.set(id, meeting);
    this.#hidden.set(hidden, meeting);
    scope.signal.addEventListener('abort', () => {
      this.#plain.delete(id);
      this.#hidden.delete(hidden);
    });
    return meeting;
  }

  accept(infoHash: Uint8Array, link: PeerLink): PeerLinkEvents | undefined {
    const members = this.#plain.get(formatInfoHash(infoHash))?.members;
    return members?.allowsLink(link.remote.host, true) ? members.accept(link) : undefined;
  }

  findInfoHash(hidden: Uint8Array): Uint8Array | undefined {
    return this.#hidden.get(formatInfoHash(hidden))?.members.infoHash;
  }

  /** Call this when the networks of the machine or of an item have changed. */
  audiencesChanged(): void {
    for (const meeting of this.#plain.values()) meeting.followAudience();
  }

  moved(): void {
    for (const meeting of this.#plain.values()) meeting.moved();
  }
}
