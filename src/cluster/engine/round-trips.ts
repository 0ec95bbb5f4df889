import type { MemberTransport, Peer } from '../transport/member-transport.ts';
import { WireReader, WireWriter } from '../transport/wire.ts';
import { KIND_ECHO } from './message-kinds.ts';

/**
 * Measures how long a message to each connected instance and its reply take.
 *
 * The shortest of the last few round trips counts. The others include the time that a busy processor or a full queue added.
 */
export class RoundTrips {
  readonly #transport: MemberTransport;
  readonly #onChange: () => void;
  readonly #measured = new WeakMap<Peer, Measured>();

  /** @param onChange is called whenever a result of `of` has changed */
  constructor(transport: MemberTransport, onChange: () => void) {
    this.#transport = transport;
    this.#onChange = onChange;
  }

  /** Starts due measurements. Call it in each round of chores. @param now monotonic time, in milliseconds */
  measure(now: number): void {
    for (const peer of this.#transport.peers()) {
      const measured = this.#of(peer);
      if (now < measured.askAt) continue;
      // Measure often at first, because the first result may have been delayed.
      measured.askAt = now + (++measured.asked < KEPT ? FIRST_PAUSE_MS : PAUSE_MS);
      // The message would wait behind others.
      if (this.#transport.queuedBytes(peer.incarnation) > MOST_QUEUED_BYTES) continue;
      this.#transport.send(peer.incarnation, KIND_ECHO, encodeEcho(ASK, now));
    }
  }

  /** @throws {MalformedError} */
  heard(from: Peer, body: Uint8Array, now: number): void {
    const reader = new WireReader(body);
    const type = reader.u8();
    const sentAt = reader.integer() / PER_MS;
    if (type === ASK) {
      this.#transport.send(from.incarnation, KIND_ECHO, encodeEcho(REPLY, sentAt));
      return;
    }
    const { samples } = this.#of(from);
    if (type !== REPLY || sentAt > now) return;
    const before = this.of(from);
    samples.push(now - sentAt);
    if (samples.length > KEPT) samples.shift();
    if (this.of(from) !== before) this.#onChange();
  }

  /** Returns the time of a round trip in milliseconds; undefined while it is unknown. */
  of(peer: Peer): number | undefined {
    const { samples } = this.#of(peer);
    return samples.length === 0 ? undefined : Math.min(...samples);
  }

  #of(peer: Peer): Measured {
    let measured = this.#measured.get(peer);
    if (measured === undefined) {
      measured = { askAt: 0, asked: 0, samples: [] };
      this.#measured.set(peer, measured);
    }
    return measured;
  }
}

interface Measured {
  askAt: number;
  asked: number;
  /** The latest round trips, in milliseconds. At most KEPT. */
  readonly samples: number[];
}

/** Encodes a measurement: type u8, time of the asking instance u64. Later releases may append fields. */
function encodeEcho(type: number, sentAt: number): Uint8Array {
  return new WireWriter(9).u8(type).integer(Math.round(sentAt * PER_MS)).written;
}

/** With TLS, the small messages of the same round of chores still count as queued. They delay nothing. */
const MOST_QUEUED_BYTES = 16 << 10;
const ASK = 0;
const REPLY = 1;
/** Times are sent in microseconds. */
const PER_MS = 1_000;
/** How many round trips are remembered. */
const KEPT = 8;
const FIRST_PAUSE_MS = 50;
const PAUSE_MS = 1_000;
