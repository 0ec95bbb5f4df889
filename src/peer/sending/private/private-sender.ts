import { randomBytes } from 'node:crypto';
import { INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import { SilentConnections } from '../../../net/tcp/silent-connections.ts';
import type { Peer } from '../../peer.ts';
import { decodeMessage, encodeMessage, type Offer } from '../offer-messages.ts';
import type { PrivateCarrier } from '../private-way.ts';
import { sentAs } from '../targets.ts';
import { Channel, channelKey } from './channel.ts';
import { MAX_PEERS_TOLD } from './channel-messages.ts';
import { Pairings, pairAsSender } from './short-code.ts';

/** Channels for one content. One more closes the oldest of the address that has the most. */
const MAX_CHANNELS = boundByDescriptors(1_000, 1 / 4);
/** A recipient with too many undecided offers does not answer for a while. */
const SILENCE_MS = 60_000;
/** Recipients hear of each other this often, so that their firewalls stay open for each other. */
const INTRODUCE_MS = 10_000;

/** A machine whose code the sender's user compares. */
export interface CodeQuestion {
  /** As it claims. */
  readonly name: string;
  readonly host: string;
  readonly code: string;
}

export interface PrivateSenderOptions {
  readonly peer: Pick<Peer, 'doors' | 'admit'>;
  /** The key for sending. Without one, each channel has a short code. */
  readonly key: MemberKey | null;
  /** The secret of the content. */
  readonly secret: Uint8Array;
  /** Its signed version. A machine that has an earlier one from the same place updates that. */
  readonly version?: Uint8Array | undefined;
  /** The machines and labels that the user named. */
  readonly to: readonly string[];
  /** Without a key: a machine gets the secret only when this has resolved. By default it gets it when it accepts. */
  readonly confirm?: ((question: CodeQuestion) => Promise<void>) | undefined;
}

interface Guest {
  readonly channel: Channel;
  readonly calledAs: string;
  /** Where its peer listens. */
  readonly endpoint: PeerEndpoint;
  /** True once it has the content's torrent, and can be introduced to the others. */
  hasJoined: boolean;
  isDone: boolean;
}

/**
 * Carries the offer of a sent content to the machines that follow its invitation, and their reports back. Those that accept get the
 * content's secret and each other's addresses.
 */
export class PrivateSender implements PrivateCarrier {
  readonly id: Uint8Array = randomBytes(INFO_HASH_BYTES);
  onReport: PrivateCarrier['onReport'];
  readonly #options: PrivateSenderOptions;
  readonly #channels = new SilentConnections<Channel>({ total: MAX_CHANNELS, perSource: MAX_CHANNELS }, (channel) =>
    channel.close(),
  );
  /** In the order of their arrival. */
  readonly #guests = new Set<Guest>();
  readonly #pairings = new Pairings();
  readonly #closeDoor: () => void;
  readonly #timer: NodeJS.Timeout;
  #offerFor: ((calledAs: string, host: string) => Offer) | undefined;

  constructor(options: PrivateSenderOptions) {
    this.#options = options;
    this.#closeDoor = options.peer.doors.open(channelKey(options.key, this.id), (link) => {
      const channel = new Channel(link, SILENCE_MS);
      this.#channels.enter(channel, channel.host);
      void channel.talk(() => this.#greet(channel)).finally(() => this.#channels.leave(channel));
    });
    this.#timer = setInterval(() => this.#introduceAll(), INTRODUCE_MS);
  }

  invited(peer: PeerEndpoint): void {
    this.#options.peer.admit(peer);
  }

  ask(offerFor: (calledAs: string, host: string) => Offer): void {
    this.#offerFor = offerFor;
    for (const { channel, calledAs } of this.#guests) sendOffer(channel, offerFor(calledAs, channel.host));
  }

  /** Recipients that have the secret continue. */
  close(): void {
    clearInterval(this.#timer);
    this.#closeDoor();
    for (const channel of this.#channels.all) channel.close();
  }

  async #greet(channel: Channel): Promise<void> {
    const { key, to, secret, version } = this.#options;
    const { calledAs, port } = await channel.expect('hello');
    if (!to.some((target) => sentAs(target) === calledAs)) return;
    if (key === null && !this.#pairings.take(performance.now())) return;
    const code = key === null ? await pairAsSender(channel) : undefined;
    const guest = { channel, calledAs, endpoint: { host: channel.host, port }, hasJoined: false, isDone: false };
    this.#guests.add(guest);
    channel.send({ kind: 'proof', bytes: channel.proofOf(secret) });
    if (version) channel.send({ kind: 'version', bytes: version });
    if (this.#offerFor) sendOffer(channel, this.#offerFor(calledAs, channel.host));
    await this.#serve(guest, code).finally(() => this.#guests.delete(guest));
  }

  async #serve(guest: Guest, code: string | undefined): Promise<never> {
    const { channel } = guest;
    const { confirm, secret } = this.#options;
    let name = guest.calledAs;
    let confirmed: Promise<void> | undefined;
    const confirmation = () => {
      confirmed ??= confirm && code !== undefined ? confirm({ name, host: channel.host, code }) : Promise.resolve();
      return confirmed;
    };
    let hasAccepted = false;
    for (;;) {
      const message = await channel.next();
      if (message.kind === 'report') {
        const report = decodeMessage(message.bytes);
        if (report?.kind !== 'report') continue;
        name = report.name;
        // Both users have the code on their screens now.
        if (report.state === 'asked') void confirmation();
        guest.isDone = report.state === 'done';
        this.onReport?.(report, channel.host, code, (offer) => sendOffer(channel, offer));
      } else if (message.kind === 'accept' && !hasAccepted) {
        hasAccepted = true;
        void confirmation().then(() => channel.send({ kind: 'secret', bytes: secret }));
      } else if (message.kind === 'joined' && !guest.hasJoined) {
        guest.hasJoined = true;
        const others = this.#neighboursOf(guest);
        introduce(guest, others);
        for (const other of others) introduce(other, [guest]);
      }
    }
  }

  #introduceAll(): void {
    for (const guest of this.#guests) if (guest.hasJoined) introduce(guest, this.#neighboursOf(guest));
  }

  /** Returns those that arrived shortly before or after it. The relation is mutual, as two firewalls need it. */
  #neighboursOf(guest: Guest): Guest[] {
    const joined = [...this.#guests].filter(({ hasJoined }) => hasJoined);
    const at = joined.indexOf(guest);
    const near = joined.slice(Math.max(0, at - MAX_PEERS_TOLD / 2), at + MAX_PEERS_TOLD / 2 + 1);
    return near.filter((other) => other !== guest && !(other.isDone && guest.isDone));
  }
}

function sendOffer(channel: Channel, offer: Offer): void {
  channel.send({ kind: 'offer', bytes: encodeMessage(offer) });
}

function introduce({ channel }: Guest, others: readonly Guest[]): void {
  if (others.length > 0) channel.send({ kind: 'peers', peers: others.map(({ endpoint }) => endpoint) });
}
