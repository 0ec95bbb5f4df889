import { authority } from '../../net/address.ts';
import type { Logger } from '../../runtime/logger.ts';
import { chores } from '../chores.ts';
import { CodecError, decodeMessage } from '../consensus/codec.ts';
import type { Event } from '../consensus/events.ts';
import type { ClusterId, MemberId } from '../consensus/identity.ts';
import type { Membership } from '../consensus/membership.ts';
import type { Message } from '../consensus/messages.ts';
import type { Verdict } from '../fault-tolerance/failure-detector.ts';
import { FaultTolerance, type MemberView } from '../fault-tolerance/fault-tolerance.ts';
import type { Keepalive } from '../fault-tolerance/keepalive.ts';
import type { OtherCluster } from '../replicated-log.ts';
import type { DisconnectReason, MemberTransport, Peer } from '../transport/member-transport.ts';
import { MalformedError } from '../transport/wire.ts';
import type { EventRecorder } from './event-recorder.ts';
import { MemberContacts } from './member-contacts.ts';
import { MemberProfiles } from './member-profiles.ts';
import {
  KIND_CLIENT,
  KIND_COMMIT_RULE,
  KIND_CONSENSUS,
  KIND_CONTACTS,
  KIND_ECHO,
  KIND_GENESIS,
  KIND_HEALTH,
  KIND_LEVELS,
  KIND_PROFILES,
  KIND_REMINDER,
} from './message-kinds.ts';
import { OtherClusters } from './other-clusters.ts';
import { MAX_LAUNCH_LENGTH } from './profile-codec.ts';
import { ProfileFile } from './profile-file.ts';
import { Replacement } from './replacement.ts';
import { RoundTrips } from './round-trips.ts';

export interface MemberWatchOptions {
  readonly transport: MemberTransport;
  /** The data folder. */
  readonly folder: string;
  /** See `MemberStatus.launch`. */
  readonly launch: string | undefined;
  /** See `MemberStatus.rules`. */
  readonly rules: string | undefined;
  /** Returns the content of this instance's keepalives. */
  readonly describe: () => Keepalive;
  /** Passes messages of the members, and changes of their state, to the core. */
  readonly onEvent: (event: Event) => void;
  /** Called when other instances have changed, so that `status` is out of date. */
  readonly onChange: () => void;
  /** @throws {MalformedError} */
  readonly onGenesis: (from: MemberId, body: Uint8Array) => void;
  readonly onClientMessage: (from: Peer, body: Uint8Array) => void;
  /** @throws {MalformedError} */
  readonly onHealth: (from: Peer, body: Uint8Array) => void;
  readonly onConnected: (peer: Peer) => void;
  /** Called before each message of the consensus. */
  readonly onSpoke?: (from: Peer) => void;
  /** @throws {MalformedError} */
  readonly onLevels: (from: Peer, body: Uint8Array) => void;
  /** @throws {MalformedError} */
  readonly onCommitRule?: (from: Peer, body: Uint8Array) => void;
  readonly events: EventRecorder;
  /** A member may be silent for this much longer before it is suspected, see `graceOf`. Default: 0. */
  readonly graceMs?: number;
  /** Monotonic time, in milliseconds. */
  readonly now: () => number;
  readonly logger: Logger;
}

/** Receives messages from the other instances and tracks whether they are alive: the network side of the engine. */
export class MemberWatch {
  readonly contacts: MemberContacts;
  readonly profiles: MemberProfiles;
  /** How this instance was started; see `MemberStatus.launch`. */
  readonly launch: string | undefined;
  /** Those of this instance; see `MemberStatus.rules`. The next `update` sends them to the others. */
  rules: string | undefined;
  readonly #options: MemberWatchOptions;
  readonly #profileFile: ProfileFile;
  readonly #faultTolerance: FaultTolerance;
  readonly #others = new OtherClusters(() => performance.now());
  readonly #replacement = new Replacement();
  readonly #roundTrips: RoundTrips;
  #hasWarnedOfForeignMember = false;
  #over = false;

  constructor(options: MemberWatchOptions) {
    this.#options = options;
    const { transport, folder, launch, describe, graceMs = 0, logger } = options;
    this.launch = (launch?.length ?? 0) > MAX_LAUNCH_LENGTH ? undefined : launch;
    this.rules = options.rules;
    this.#profileFile = new ProfileFile(folder, logger);
    this.profiles = new MemberProfiles(transport, this.#profileFile);
    this.contacts = new MemberContacts(transport);
    this.#roundTrips = new RoundTrips(transport, () => this.reportRoundTrips());
    this.#faultTolerance = new FaultTolerance({
      transport,
      describe,
      graceMs,
      onVerdict: (verdict) => this.#judged(verdict),
    });
  }

  /** Starts listening. */
  start(): void {
    const listener = this.#faultTolerance.listening({
      connected: (peer) => {
        this.#options.onConnected(peer);
        this.contacts.connected(peer);
        this.profiles.connected(peer);
        this.#options.onChange();
        this.#others.left(peer.host, peer.port);
        this.meet();
      },
      disconnected: (peer, reason) => this.#disconnected(peer, reason),
      died: ({ incarnation }, proof) => {
        // Record the death first, because the election that it starts names it as the cause.
        this.#options.events.died(incarnation, proof, this.#options.now());
        this.#tell({
          type: 'died',
          member: incarnation.member,
          boot: incarnation.boot,
          hasStopped: proof === 'stopped',
        });
      },
      message: (from, kind, body) => this.#receive(from, kind, body),
      pulse: () => {},
      foreign: (cluster, host, port) => {
        this.#others.met(cluster, host, port);
        this.#options.onChange();
        const advice = 'they never merge; `swarmkeeper status` on a machine of each says what to do';
        this.#options.logger.warn(`another cluster with this name runs at ${host} (${cluster}): ${advice}`);
      },
    });
    this.#options.transport.start({
      ...listener,
      datagram: (from, body) => {
        listener.datagram(from, body);
        this.#tell({ type: 'heard', ...from.incarnation });
      },
    });
  }

  /** Tells the core and the others which members of its cluster this instance is connected to. */
  meet(): void {
    const peers = this.#options.transport.peers().filter(({ cluster }) => cluster !== null);
    const members = [...new Set(peers.map(({ incarnation }) => incarnation.member))];
    if (!this.#over) this.contacts.say(members);
    this.#tell({ type: 'contacts', members });
  }

  /** Returns the address of a cluster with the same name that was founded before `own`; undefined if none is in reach. */
  earlierCluster(own: ClusterId): string | undefined {
    return this.#others.earlierThan(own);
  }

  /** Returns another cluster with the same name; undefined if none is in reach. */
  otherCluster(own: ClusterId | undefined): OtherCluster | undefined {
    return this.#replacement.successor ?? this.#others.describe(own, this.#options.transport.foreignMember);
  }

  /** True while this instance must serve nobody; see `Replacement`. */
  get isReplaced(): boolean {
    return this.#replacement.successor !== undefined;
  }

  /** Brings `isReplaced` up to date. Call it in each round of chores. */
  lookForSuccessor(own: ClusterId | undefined): void {
    if (this.#replacement.hasStarted) return;
    const other = this.#others.describe(own, this.#options.transport.foreignMember);
    const living = this.view().filter(({ state }) => state === 'alive');
    const isMaster = this.#options.describe().role === 'master';
    const hasMaster = isMaster || living.some(({ keepalive }) => keepalive?.role === 'master');
    const hasCompany = living.some(({ keepalive }) => keepalive !== null);
    this.#replacement.look(other, { hasMaster, isMaster, hasCompany }, this.#options.now());
  }

  /** Brings the profiles of the members up to date, and looks for an instance that is in the wrong cluster. Call it before each status. */
  update({ voters, learners }: Membership): void {
    if (this.#over) return;
    const { transport, describe } = this.#options;
    const { member: id, boot } = transport.self;
    const { name, clientPort } = describe();
    const own = {
      id,
      boot,
      name,
      address: transport.host,
      clientPort,
      memberPort: transport.port,
      launch: this.launch,
      rules: this.rules,
    };
    this.profiles.update(own, [...voters, ...learners], this.view());
    this.#warnOfForeignMember();
  }

  /** Resolves when the profiles are on the disk. */
  saved(): Promise<void> {
    return this.#profileFile.saved();
  }

  /** Measures the round trips to the other instances. Call it in each round of chores. */
  measure(): void {
    this.#roundTrips.measure(this.#options.now());
  }

  /** Tells the engine the round trips to the connected members of this cluster. */
  reportRoundTrips(): void {
    const known = new Map<MemberId, number>();
    for (const peer of this.#options.transport.peers()) {
      const ms = peer.cluster === null ? undefined : this.#roundTrips.of(peer);
      if (ms !== undefined) known.set(peer.incarnation.member, ms);
    }
    this.#tell({ type: 'round-trips', roundTrips: known });
  }

  /** Returns the time of a round trip to the peer, in milliseconds; undefined while it is unknown. */
  roundTripMs(peer: Peer): number | undefined {
    return this.#roundTrips.of(peer);
  }

  view(): MemberView[] {
    return this.#faultTolerance.view();
  }

  /** Stops sending and listening. */
  close(): void {
    this.#over = true;
    this.#faultTolerance.close();
  }

  #warnOfForeignMember(): void {
    const { transport, folder, describe, logger } = this.#options;
    const foreign = transport.foreignMember;
    const { clientPort } = describe();
    if (foreign === undefined || clientPort === 0 || this.#hasWarnedOfForeignMember) return;
    this.#hasWarnedOfForeignMember = true;
    const status = `swarmkeeper status --tracker ${authority(transport.host, clientPort)}`;
    logger.warn(
      `this instance was told to join the cluster at ${authority(foreign.host, foreign.port)}, but its data folder ${folder} belongs to another cluster; \`${status}\` says what to do`,
    );
  }

  #tell(event: Event): void {
    if (!this.#over) this.#options.onEvent(event);
  }

  #judged({ member, state, because, silentMs }: Verdict): void {
    const { events, now, onChange } = this.#options;
    onChange();
    if (state === 'alive') events.alive(member, now());
    else if (because === 'silent') events.suspected(member, 'silent', now(), silentMs);
  }

  #disconnected({ incarnation }: Peer, reason: DisconnectReason): void {
    const { events, now } = this.#options;
    // A peer that stopped is reported as dead next, and one that was replaced is connected.
    if (reason === 'closed' || reason === 'reset') events.suspected(incarnation, 'closed', now());
    else if (reason === 'silent' || reason === 'unreachable') events.suspected(incarnation, 'cut', now());
    if (reason === 'protocol')
      this.#options.logger.warn('an instance violated the protocol; its connection was closed');
  }

  #receive(from: Peer, kind: number, body: Uint8Array): void {
    if (this.#over) return;
    try {
      switch (kind) {
        case KIND_CONSENSUS:
        case KIND_REMINDER:
          this.#heard(from, decodeMessage(body));
          return;
        case KIND_GENESIS:
          this.#options.onGenesis(from.incarnation.member, body);
          return;
        case KIND_CLIENT:
          this.#options.onClientMessage(from, body);
          return;
        case KIND_HEALTH:
          this.#options.onHealth(from, body);
          return;
        case KIND_LEVELS:
          this.#options.onLevels(from, body);
          return;
        case KIND_COMMIT_RULE:
          this.#options.onCommitRule?.(from, body);
          return;
        case KIND_CONTACTS:
          this.contacts.heard(from, body);
          return;
        case KIND_PROFILES:
          this.profiles.heard(from, body);
          this.#options.onChange();
          return;
        case KIND_ECHO:
          this.#roundTrips.heard(from, body, this.#options.now());
          return;
      }
    } catch (error) {
      if (!(error instanceof CodecError || error instanceof MalformedError)) throw error;
      this.#options.transport.counters.messagesRefused++;
    }
  }

  #heard(from: Peer, message: Message): void {
    if (!isSentBy(message, from)) {
      this.#options.transport.counters.messagesRefused++;
      return;
    }
    this.#options.onSpoke?.(from);
    this.#tell({ type: 'message', message: message.type === 'append' ? detached(message) : message });
    if (message.type === 'append') chores.runIfNearlyDue();
  }
}

function isSentBy({ from, boot, nonce }: Message, { incarnation }: Peer): boolean {
  return from === incarnation.member && boot === incarnation.boot && nonce === incarnation.nonce;
}

/** Copies the entries. They stay in memory for long and must not keep the network's buffers alive. */
function detached(message: Extract<Message, { type: 'append' }>): Message {
  if (message.entries.length === 0) return message;
  return { ...message, entries: message.entries.map((entry) => ({ ...entry, data: entry.data.slice() })) };
}
