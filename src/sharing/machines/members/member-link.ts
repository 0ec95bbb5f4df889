import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { encodeHandshake, HANDSHAKE_BYTES, mayBeHandshake, readHandshake } from '../../../bittorrent/peer-wire.ts';
import type { PeerLink, PeerLinkEvents } from '../../../peer/base/transport/peer-transport.ts';
import { Allowance } from '../../../peer/discovery/local/allowance.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { type ForeignState, MAX_MESSAGE_BYTES, type MemberMessage, type SwarmFormat } from './member-messages.ts';

/** An idle link gets four bytes this often. */
export const KEEP_ALIVE_MS = 60_000;
/** A member that is silent for this time is gone. */
export const SILENCE_MS = 150_000;
/** These replace the two times above if both members promise heartbeats (`LinkState.beats`). */
const BEAT_MS = 2_500;
const MISSED_BEATS_MS = 6_000;
/** The time for its handshake and its first state. */
const GREETING_MS = 10_000;
/** A member that sends faster, or leaves more unread, is disconnected. Each message may cost two signature checks. */
const MESSAGES = { burst: 200, perSecond: 50 };
const MAX_UNSENT_BYTES = 256 * 1024;
const LENGTH_BYTES = 4;

export interface MemberLinkOwner<Message extends MemberMessage> {
  readonly format: SwarmFormat<Message>;
  readonly clock: Clock;
  readonly infoHash: Uint8Array;
  readonly peerId: Uint8Array;
  /** `member.state` is up to date already. */
  received(member: MemberLink<Message>, message: Message): void;
  closed(member: MemberLink<Message>, reason: string): void;
}

/** The connection to one other member of a swarm. */
export class MemberLink<Message extends MemberMessage> implements PeerLinkEvents {
  readonly link: PeerLink;
  /** The other member's peer ID in hex; undefined before its handshake. */
  id: string | undefined;
  /** Its latest state; undefined before its first message. */
  state: Message['state'] | undefined;
  /** Set if the link was closed because the member speaks another protocol. */
  foreign: ForeignState | undefined;
  /** True if the link was closed from the other side, or broke. */
  hasHungUp = false;
  /** True if we closed it because the member had stopped sending. */
  hasTimedOut = false;
  readonly #owner: MemberLinkOwner<Message>;
  readonly #messages: Allowance;
  /** Received bytes that do not form a whole message yet. */
  #buffered: Buffer = Buffer.alloc(0);
  /** The last state that was sent, encoded. */
  #sentState: Uint8Array | undefined;
  #sentMs: number;
  #receivedMs: number;
  /** Whether our last state promised heartbeats. */
  #beats = false;
  #isClosed = false;

  /** Sends our handshake. The caller passes the link's events to this. */
  constructor(link: PeerLink, owner: MemberLinkOwner<Message>) {
    this.link = link;
    this.#owner = owner;
    this.#messages = new Allowance(MESSAGES, owner.clock);
    this.#sentMs = owner.clock.now();
    this.#receivedMs = this.#sentMs;
    const features = { extended: false, fast: false, dht: false };
    link.write([encodeHandshake({ infoHash: owner.infoHash, peerId: owner.peerId, features })]);
  }

  /** Where the member accepts connections, as far as that is known. */
  get endpoint(): PeerEndpoint | undefined {
    const { incoming, remote } = this.link;
    if (!incoming) return remote;
    return this.state?.port ? { host: remote.host, port: this.state.port } : undefined;
  }

  /** Sends our state, unless the member has it already. */
  sendState(state: NonNullable<Message['state']>): void {
    const bytes = this.#owner.format.encode({ state });
    if (this.#sentState && Buffer.compare(bytes, this.#sentState) === 0) return;
    this.#sentState = bytes;
    // The member must send heartbeats only from now on, so restart its timeout.
    if (state.beats && !this.#beats) this.#receivedMs = this.#owner.clock.now();
    this.#beats = state.beats === true;
    this.#send(bytes);
  }

  send(message: Parameters<SwarmFormat<Message>['encode']>[0]): void {
    this.#send(this.#owner.format.encode(message));
  }

  tick(nowMs: number): void {
    const isBeating = this.#beats && this.state?.beats;
    const timeoutMs = isBeating ? MISSED_BEATS_MS : this.state ? SILENCE_MS : GREETING_MS;
    this.hasTimedOut = nowMs - this.#receivedMs >= timeoutMs;
    // All links send their heartbeats in the same tick, so that an idle machine rarely wakes its network.
    const everyMs = isBeating ? BEAT_MS : KEEP_ALIVE_MS;
    if (this.hasTimedOut) this.close('it stopped responding');
    else if (Math.floor(nowMs / everyMs) > Math.floor(this.#sentMs / everyMs)) this.#send(new Uint8Array(0));
  }

  chunk(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.#buffered = Buffer.concat([this.#buffered, bytes]);
    if (this.id === undefined && !this.#takeHandshake()) return;
    while (!this.#isClosed && this.#buffered.length >= LENGTH_BYTES) {
      const end = LENGTH_BYTES + this.#buffered.readUInt32BE(0);
      if (end > LENGTH_BYTES + MAX_MESSAGE_BYTES) this.close('its message is too long');
      if (this.#isClosed || this.#buffered.length < end) return;
      const payload = this.#buffered.subarray(LENGTH_BYTES, end);
      this.#buffered = this.#buffered.subarray(end);
      this.#take(payload);
    }
  }

  drained(): void {}

  closed(): void {
    this.hasHungUp ||= !this.#isClosed;
    this.close('it hung up');
  }

  /** Can be called twice. */
  close(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.link.close();
    this.#owner.closed(this, reason);
  }

  #takeHandshake(): boolean {
    if (!mayBeHandshake(this.#buffered, 0, this.#buffered.length)) this.close('it sent no handshake');
    if (this.#isClosed || this.#buffered.length < HANDSHAKE_BYTES) return false;
    const { infoHash, peerId } = readHandshake(this.#buffered, 0);
    this.#buffered = this.#buffered.subarray(HANDSHAKE_BYTES);
    this.id = formatInfoHash(peerId);
    if (Buffer.compare(infoHash, this.#owner.infoHash) !== 0) this.close('it named another swarm');
    return !this.#isClosed;
  }

  #take(payload: Uint8Array): void {
    const message = payload.length === 0 ? ({} as Message) : this.#owner.format.parse(payload);
    if (message?.foreign) {
      this.foreign = message.foreign;
      this.close('it speaks another protocol');
      return;
    }
    this.state = message?.state ?? this.state;
    if (!message || !this.state || !this.#messages.take()) {
      this.close(message && this.state ? 'it sent too many messages' : 'it sent an invalid message');
      return;
    }
    this.#receivedMs = this.#owner.clock.now();
    this.#owner.received(this, message);
  }

  #send(payload: Uint8Array): void {
    if (this.link.unsentBytes > MAX_UNSENT_BYTES) this.close('it reads too slowly');
    if (this.#isClosed) return;
    const bytes = Buffer.alloc(LENGTH_BYTES + payload.length);
    bytes.writeUInt32BE(payload.length);
    bytes.set(payload, LENGTH_BYTES);
    this.#sentMs = this.#owner.clock.now();
    this.link.write([bytes]);
  }
}
