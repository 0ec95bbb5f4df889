import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MdnsMessage } from '../../../net/discovery/mdns-socket.ts';
import type { Roster } from '../../../peer/discovery/local/roster.ts';
import type { Network } from '../../../peer/discovery/network/network.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { MAX_MACHINES } from '../machine-ids.ts';
import { parseMachineNotice, TOPIC } from './machine-notice.ts';

/** A later first answer has passed an access point. */
const PROMPT_MS = 250;
/**
 * An access point also holds and loses the ARP requests that come before a call, and they are repeated only once a
 * second.
 */
const WIRELESS_MS = 1_500;

/**
 * `answered`: a machine whose hello is still missing.
 * `excused`: a peer that receives no offers from here, such as a `get`.
 */
type Presence = 'answered' | 'greeted' | 'excused';

/** One search for machines in this network. It compares their answers with the roster. */
export class RollCall {
  readonly #network: Network;
  readonly #roster: Roster;
  readonly #scope: Scope;
  readonly #onMachine: (mailbox: PeerEndpoint) => void;
  readonly #begunAtMs: number;
  /** By ID in the roster. */
  readonly #presences = new RecentMap<string, Presence>(MAX_MACHINES);
  /** The processes whose hellos name no ID, such as peers without local discovery. */
  readonly #anonymous = new RecentMap<string, true>(MAX_MACHINES);
  /** Those that are waited for, even if another search takes them from the roster. They may only be busy. */
  readonly #expected = new RecentMap<string, true>(MAX_MACHINES);
  #isWireless = false;

  constructor(network: Network, roster: Roster, onMachine: (mailbox: PeerEndpoint) => void) {
    this.#network = network;
    this.#roster = roster;
    this.#onMachine = onMachine;
    const scope = network.scope.child();
    this.#scope = scope;
    this.#begunAtMs = scope.clock.now();
    scope.defer(network.mdns.on(TOPIC, (notice) => this.#receive(notice)));
    scope.spawn((signal) => this.#dropSilent(signal));
  }

  /** The members that have neither sent a hello nor said that they receive no offers. */
  get missed(): string[] {
    for (const member of this.#roster.present ?? []) this.#expected.set(member, true);
    return [...this.#expected.keys()].filter((member) => (this.#presences.get(member) ?? 'answered') === 'answered');
  }

  /** True if nobody is missed. One machine that the roster does not explain suggests that there are more. */
  get isComplete(): boolean {
    if (!this.#roster.present || this.#anonymous.size > 0 || this.missed.length > 0) return false;
    return [...this.#presences.keys()].every((member) => this.#expected.has(member));
  }

  /** See `Seeking`. */
  get slownessMs(): number {
    if (this.isComplete) return 0;
    return this.#isWireless || this.missed.length > this.#anonymous.size ? WIRELESS_MS : 0;
  }

  greeted(process: string, member: string | undefined): void {
    if (member === undefined) this.#anonymous.set(process, true);
    else this.#note(member, 'greeted');
  }

  close(): void {
    void this.#scope.close();
  }

  #receive({ kind, data, host, sender }: MdnsMessage): void {
    const port = kind === 'answer' ? parseMachineNotice(data)?.port : undefined;
    if (port === undefined) return;
    // A machine ignores its own offers.
    const isOwn = this.#network.isOwnAddress(host) && !this.#network.isForThisMachine;
    if (this.#presences.get(sender) !== 'greeted') this.#note(sender, port === 0 || isOwn ? 'excused' : 'answered');
    if (port !== 0) this.#onMachine({ host, port });
  }

  #note(member: string, presence: Presence): void {
    this.#isWireless ||= !this.#presences.has(member) && this.#scope.clock.now() - this.#begunAtMs >= PROMPT_MS;
    this.#presences.set(member, presence);
  }

  /** Lets a peer that has crashed delay only this search. Any of the silent ones could be an anonymous machine. */
  async #dropSilent(signal: AbortSignal): Promise<void> {
    const answered = { has: (member: string) => this.#presences.has(member) || this.#anonymous.size > 0 };
    await this.#roster.waitFor({ answered, ageMs: 0, needsOnlyMembers: () => false }, signal);
  }
}
