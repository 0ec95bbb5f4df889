import type { Incarnation } from '../consensus/identity.ts';
import { FIRST_LEVEL, type Membership, membershipOf } from '../consensus/membership.ts';
import type { MemberId } from '../replicated-log.ts';
import { type EtcdClient, now } from './etcd-client.ts';
import { equals, put, remove, transaction, unchanged } from './key-value.ts';
import type { Keys } from './keys.ts';
import type { Mastership } from './mastership.ts';

/** What a member says about itself in etcd. */
export interface Registration extends Incarnation {
  readonly name: string;
  /** Where the other members reach it. */
  readonly host: string;
  readonly port: number;
  /** The highest feature level that its program supports. */
  readonly level: number;
  /** Its lease, for a master that hands over to it. */
  readonly lease: string | undefined;
  /** See `MemberFile.lock`. A stored registration may lack it. */
  readonly lock?: string;
  /** As the master, it deletes challenges; see `Mastership`. During a rolling upgrade, some instances lack this. */
  readonly deletesChallenges?: true;
}

export interface RosterOptions {
  readonly client: EtcdClient;
  readonly keys: Keys;
  readonly mastership: Mastership;
  readonly describe: () => Registration;
  readonly isAlive: (member: MemberId) => boolean;
  /** Returns the latest revision of etcd that this instance knows. */
  readonly revision: () => number;
  /** A member that has been dead for this long is removed if enough others remain, in milliseconds. */
  readonly replaceAfterMs: number;
  /** See `LogOptions.leastLevel`. */
  readonly leastLevel: number;
}

/** The members of the cluster and its feature level, as etcd has them. All instances follow them, and each registers itself. */
export class Roster {
  readonly #options: RosterOptions;
  #members: ReadonlyMap<MemberId, Registration> = new Map();
  #level: string | undefined;
  /** When each other member was last alive, as far as this instance knows. */
  readonly #aliveAt = new Map<MemberId, number>();
  #isRegistering = false;
  #isChanging = false;

  constructor(options: RosterOptions) {
    this.#options = options;
  }

  get members(): ReadonlyMap<MemberId, Registration> {
    return this.#members;
  }

  get level(): number {
    return this.#level === undefined ? FIRST_LEVEL : Number(this.#level);
  }

  /** While this is true, this instance must neither write to the log nor answer clients. */
  get isBelowLeastLevel(): boolean {
    return this.level < this.#options.leastLevel;
  }

  /** Without elections among the members, all have the same part: etcd's nodes vote. */
  get membership(): Membership {
    return membershipOf([...this.#members.keys()], [], this.level);
  }

  /** All members, as etcd has them now. */
  synced(state: ReadonlyMap<string, string>): void {
    const { keys } = this.#options;
    this.#level = state.get(keys.level);
    const registrations = [...state].filter(([key]) => key.startsWith(keys.members.from));
    this.#members = new Map(registrations.map(([key, value]) => [key.slice(keys.members.from.length), parse(value)]));
  }

  /** @returns true if the key concerns the members or the level */
  changed(key: string, value: string | undefined): boolean {
    const { keys } = this.#options;
    if (key === keys.level) this.#level = value;
    else if (key.startsWith(keys.members.from)) {
      const members = new Map(this.#members);
      const id = key.slice(keys.members.from.length);
      if (value === undefined) members.delete(id);
      else members.set(id, parse(value));
      this.#members = members;
    } else return false;
    return true;
  }

  /** Call it about once a second. */
  tick(): void {
    const { mastership } = this.#options;
    void this.#register();
    const at = now();
    for (const id of this.#members.keys()) {
      if (!this.#aliveAt.has(id) || this.#options.isAlive(id)) this.#aliveAt.set(id, at);
    }
    for (const id of this.#aliveAt.keys()) if (!this.#members.has(id)) this.#aliveAt.delete(id);
    if (mastership.isMaster) void this.#improve(at);
  }

  /** Deletes a member as the master. @returns false if this instance is not the master @throws as `EtcdClient.call` */
  async remove(member: MemberId): Promise<boolean> {
    const { client, keys, mastership } = this.#options;
    const { succeeded } = await transaction(client, [mastership.condition], [remove(keys.member(member))]);
    if (succeeded) this.changed(keys.member(member), undefined);
    return succeeded;
  }

  /** Registers this instance if etcd has something else. Requires the level that is known, so the level cannot rise at the same moment. */
  async #register(): Promise<void> {
    const { client, keys, describe } = this.#options;
    const own = describe();
    const value = JSON.stringify(own);
    const known = this.#members.get(own.member);
    if (this.#isRegistering || (known !== undefined && JSON.stringify(known) === value)) return;
    this.#isRegistering = true;
    try {
      const { succeeded } = await transaction(
        client,
        [equals(keys.level, this.#level)],
        [put(keys.member(own.member), value)],
      );
      if (succeeded) this.changed(keys.member(own.member), value);
    } catch {
      // The next turn tries again.
    } finally {
      this.#isRegistering = false;
    }
  }

  /**
   * Raises the level when all members support a higher one, and removes members that have been dead for long. Members below the least
   * level do not hold it back: they are dead, or this instance would have stopped.
   */
  async #improve(at: number): Promise<void> {
    const { client, keys, mastership, revision, replaceAfterMs, leastLevel } = this.#options;
    const common = Math.min(...[...this.#members.values()].map((member) => member.level));
    const level = Math.max(common, leastLevel);
    const gone = [...this.#aliveAt].find(([, seenAt]) => at > seenAt + replaceAfterMs)?.[0];
    const mayRaise = Number.isFinite(level) && level > this.level;
    const mayRemove = gone !== undefined && this.#members.size > LEAST_MEMBERS;
    if (this.#isChanging || !(mayRaise || mayRemove)) return;
    this.#isChanging = true;
    try {
      if (mayRemove) await this.remove(gone);
      else {
        const { from, to } = keys.members;
        const conditions = [mastership.condition, unchanged(from, to, revision())];
        await transaction(client, conditions, [put(keys.level, String(level))]);
      }
    } catch {
      // The next turn tries again.
    } finally {
      this.#isChanging = false;
    }
  }
}

/** Dead members stay in the list while there are no more than this, so that the operator sees what is missing. */
const LEAST_MEMBERS = 3;

function parse(value: string): Registration {
  return JSON.parse(value) as Registration;
}
