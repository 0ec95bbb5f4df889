import { Backoff } from '../../../runtime/backoff.ts';
import { MAX_MESSAGE_BYTES } from '../member-transport.ts';
import {
  ACK_BYTES,
  ACK_CHUNKS,
  ASK_MS,
  CHUNK_BYTES,
  GREET_MS,
  MAX_GREET_MS,
  WINDOW_BYTES,
  WINDOW_CHUNKS,
} from './bounds.ts';
import type { Publisher } from './broker-connection.ts';
import { type Frame, IncomingFrames, OutgoingFrames } from './frame-queue.ts';
import type { LinkSeal, Part } from './link-seal.ts';
import { decodeChunk, encodeChunk, type SessionName } from './messages.ts';

/**
 * The link between this instance's session and one session of a peer.
 *
 * It is up between two *greetings* and a fault. Every time it goes down, a new *round* begins, in which both ends count
 * their chunks from 1 again. So a receiver notices every chunk that the broker lost, repeated or reordered.
 */
export class MemberLink {
  readonly session: SessionName;
  readonly seal: LinkSeal;
  /** True between `connected` and `disconnected`. */
  up = false;
  /** Both ends use the greater of their rounds. Never decreases. */
  round = 0;
  /** The counter of the last greeting received. Never decreases. */
  greeted = 0;
  readonly #publisher: Pick<Publisher, 'ready' | 'publish' | 'close'>;
  #greetings = 0;
  #greetAt = 0;
  readonly #greetPause = new Backoff({ firstMs: GREET_MS, longestMs: MAX_GREET_MS });
  #outgoing = new OutgoingFrames();
  #incoming = new IncomingFrames(MAX_MESSAGE_BYTES);
  /** Chunks of this round in each direction. */
  #sent = 0;
  #received = 0;
  /** Chunks with frames that the peer has not acknowledged, oldest first. */
  #underWay: { readonly counter: number; readonly bytes: number }[] = [];
  #bytesUnderWay = 0;
  /** When the oldest of them was sent, an acknowledgement arrived, or one was last asked for. */
  #waitingSince = 0;
  /** Received since the last acknowledgement. */
  #owedChunks = 0;
  #owedBytes = 0;

  constructor(session: SessionName, seal: LinkSeal, publisher: Pick<Publisher, 'ready' | 'publish' | 'close'>) {
    this.session = session;
    this.seal = seal;
    this.#publisher = publisher;
  }

  get queuedBytes(): number {
    return this.#outgoing.bytes;
  }

  /** Returns whether to greet a peer that was just heard. */
  mayGreet(now: number): boolean {
    return !this.up && now >= this.#greetAt;
  }

  /** @param pauseMs until `mayGreet` allows the next one; by default it grows with every greeting without a reply */
  greet(content: Uint8Array, now: number, pauseMs?: number): void {
    this.#publisher.publish(this.seal.seal({ greeting: true, round: this.round, counter: ++this.#greetings }, content));
    const grownMs = this.#greetPause.next();
    this.#greetAt = now + (pauseMs ?? grownMs);
  }

  /** Allows a greeting immediately. */
  greetSoon(): void {
    this.#greetAt = 0;
    this.#greetPause.reset();
  }

  /** Allows no greeting for MAX_GREET_MS. */
  greetLater(now: number): void {
    this.#greetAt = now + MAX_GREET_MS;
  }

  /** Takes the link down, and forgets everything that was under way. */
  restart(round = this.round + 1): void {
    this.up = false;
    this.round = round;
    this.#outgoing = new OutgoingFrames();
    this.#incoming = new IncomingFrames(MAX_MESSAGE_BYTES);
    this.#sent = this.#received = 0;
    this.#underWay = [];
    this.#bytesUnderWay = this.#owedChunks = this.#owedBytes = 0;
    this.greetSoon();
  }

  /** Queues a frame. `flush` sends it. */
  queue(kind: number, body: Uint8Array): void {
    this.#outgoing.push(kind, body);
  }

  /** Sends what the peer's window and the broker allow. */
  flush(): void {
    while (
      this.#outgoing.bytes > 0 &&
      this.#underWay.length < WINDOW_CHUNKS &&
      this.#bytesUnderWay < WINDOW_BYTES &&
      this.#publisher.ready
    ) {
      const frames = this.#outgoing.take(CHUNK_BYTES);
      this.#send(frames, false);
      if (this.#underWay.length === 0) this.#waitingSince = performance.now();
      this.#underWay.push({ counter: this.#sent, bytes: frames.length });
      this.#bytesUnderWay += frames.length;
    }
  }

  /**
   * Takes the content of a chunk of this round.
   * @returns its frames; `repeated` if it came before; `lost` if one before it is missing
   * @throws {MalformedError}
   */
  receive({ counter }: Part, content: Uint8Array): readonly Frame[] | 'repeated' | 'lost' {
    if (counter <= this.#received) return 'repeated';
    if (counter > this.#received + 1) return 'lost';
    this.#received = counter;
    const { received, asks, frames } = decodeChunk(content);
    this.#acknowledged(received);
    if (frames.length === 0 && !asks) return [];
    this.#owedChunks++;
    this.#owedBytes += frames.length;
    if (this.#owedChunks >= ACK_CHUNKS || this.#owedBytes >= ACK_BYTES) this.acknowledge();
    return this.#incoming.push(frames);
  }

  /** Tells the peer what has arrived, unless it knows. */
  acknowledge(): void {
    if (this.#owedChunks > 0) this.#send(NO_FRAMES, false);
  }

  /** Acknowledges what is left, and asks the peer for an overdue acknowledgement. Call it every few milliseconds. */
  tick(now: number): void {
    this.acknowledge();
    if (this.#underWay.length === 0 || now - this.#waitingSince < ASK_MS) return;
    this.#waitingSince = now;
    this.#send(NO_FRAMES, true);
  }

  close(): void {
    this.up = false;
    this.#publisher.close();
  }

  #acknowledged(counter: number): void {
    let done = 0;
    while (done < this.#underWay.length && this.#underWay[done].counter <= counter) {
      this.#bytesUnderWay -= this.#underWay[done++].bytes;
    }
    if (done === 0) return;
    this.#underWay.splice(0, done);
    this.#waitingSince = performance.now();
    this.flush();
  }

  #send(frames: Uint8Array, asks: boolean): void {
    const content = encodeChunk({ received: this.#received, asks, frames });
    this.#publisher.publish(this.seal.seal({ greeting: false, round: this.round, counter: ++this.#sent }, content));
    this.#owedChunks = this.#owedBytes = 0;
  }
}

const NO_FRAMES = new Uint8Array(0);
