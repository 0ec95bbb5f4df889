import type { MemberId } from '../consensus/identity.ts';
import type { MemberView } from '../fault-tolerance/fault-tolerance.ts';
import type { MemberTransport, Peer } from '../transport/member-transport.ts';
import { KIND_PROFILES } from './message-kinds.ts';
import { decodeProfiles, encodeProfiles, MAX_PROFILES, type MemberProfile } from './profile-codec.ts';
import type { ProfileFile } from './profile-file.ts';

/**
 * Remembers the name and address of each member, how it was started, and its rules of access. Each instance stores all the profiles that it knows, and sends
 * them to the others. So a dead member is still known after a restart, and on machines that joined after its death.
 *
 * Profiles are not in the log: they are needed most when there is no majority.
 */
export class MemberProfiles {
  readonly #transport: Pick<MemberTransport, 'peers' | 'send'>;
  readonly #file: Pick<ProfileFile, 'stored' | 'save'>;
  /** May have instances that are no members yet: a new instance hears profiles before it has the log. */
  readonly #known: Map<MemberId, MemberProfile>;
  /** What each peer was last told over its present connection. */
  readonly #told = new WeakMap<Peer, string>();

  constructor(transport: Pick<MemberTransport, 'peers' | 'send'>, file: Pick<ProfileFile, 'stored' | 'save'>) {
    this.#transport = transport;
    this.#file = file;
    this.#known = new Map(file.stored.map((profile) => [profile.id, profile]));
  }

  of(member: MemberId): MemberProfile | undefined {
    return this.#known.get(member);
  }

  /** The last message may have been lost with the earlier connection. */
  connected(peer: Peer): void {
    this.#told.delete(peer);
  }

  /** @throws {MalformedError} */
  heard(from: Peer, body: Uint8Array): void {
    for (const profile of decodeProfiles(Buffer.from(body).toString()) ?? []) {
      const isFirstHand = profile.id === from.incarnation.member;
      if (isFirstHand || this.#isNews(profile)) this.#known.set(profile.id, profile);
    }
  }

  /**
   * Takes in the latest keepalives, then sends and stores what has changed.
   * @param members empty while this instance belongs to no cluster
   */
  update(own: MemberProfile, members: readonly MemberId[], views: readonly MemberView[]): void {
    for (const view of views) this.#see(view);
    this.#known.set(own.id, own);
    this.#forgetStrangers([own.id, ...members]);
    const others = members.filter((id) => id !== own.id).flatMap((id) => this.#known.get(id) ?? []);
    const text = encodeProfiles([own, ...others]);
    // A folder whose instance never joined must not look as if it had.
    if (members.length > 0) this.#file.save(text);
    for (const peer of this.#transport.peers()) {
      if (this.#told.get(peer) === text) continue;
      this.#told.set(peer, text);
      this.#transport.send(peer.incarnation, KIND_PROFILES, new TextEncoder().encode(text));
    }
  }

  #isNews({ id, boot, launch, rules }: MemberProfile): boolean {
    // A connected member speaks for itself. Its count of runs may even have fallen, if its disk was restored.
    if (this.#transport.peers().some(({ incarnation }) => incarnation.member === id)) return false;
    const known = this.#known.get(id);
    if (known === undefined || boot > known.boot) return true;
    const bringsLaunch = known.launch === undefined && launch !== undefined;
    const bringsRules = known.rules === undefined && rules !== undefined;
    return boot === known.boot && (bringsLaunch || bringsRules);
  }

  /** Keepalives have the member's current address, and may arrive before its profile. */
  #see({ peer, state, keepalive }: MemberView): void {
    if (keepalive === null) return;
    const { member: id, boot } = peer.incarnation;
    const known = this.#known.get(id);
    if (state !== 'alive' && known !== undefined) return;
    // Another run may have been started in another way.
    const launch = known?.boot === boot ? known.launch : undefined;
    // The rules stay in force until the new run has sent its own.
    const rules = known?.rules;
    const { name, clientPort } = keepalive;
    this.#known.set(id, { id, boot, name, address: peer.host, clientPort, memberPort: peer.port, launch, rules });
  }

  /** Forgets the oldest first. */
  #forgetStrangers(members: readonly MemberId[]): void {
    for (const id of this.#known.keys()) {
      if (this.#known.size > MAX_PROFILES && !members.includes(id)) this.#known.delete(id);
    }
  }
}
