import type { MemberId } from '../../../cluster/replicated-log.ts';
import type { AddressFamily } from '../../../net/address.ts';
import type { DatagramSlots } from '../../../net/udp/datagram-slots.ts';
import type { StallWatch } from '../../../runtime/threads/stall-watch.ts';
import type { Announce } from '../../answering/announce.ts';
import { ChangesUnderWay } from '../../answering/changes-under-way.ts';
import { Touches } from '../../answering/reader-touches.ts';
import { BundleWriter, bundleCount } from '../../base/messages/datagram-bundle.ts';
import { KIND_DATAGRAMS } from '../../base/messages/forward-messages.ts';
import { IS_BEHIND, type Passed, type PassedRequests, PROCESSED, type Progress } from './reader-messages.ts';

/**
 * Collects what a reader leaves to the writer, and sends it in one message for each turn of the event loop. It remembers the peers of the
 * announces until the writer has processed them, because later ones must not overtake those.
 */
export class Passing {
  readonly #progress: Progress;
  readonly #stalls: StallWatch;
  readonly #post: (passed: Passed) => void;
  /** Its groups are the messages. */
  readonly #peers = new ChangesUnderWay();
  readonly #touches = new Touches();
  readonly #bundles = { 4: new BundleWriter(KIND_DATAGRAMS, 4), 6: new BundleWriter(KIND_DATAGRAMS, 6) };
  /** The socket whose datagrams are being added to a bundle. */
  #open: { readonly id: number; readonly bundle: BundleWriter } | undefined;
  #requests: PassedRequests[] = [];
  /** The work in the messages that the writer has not processed, oldest first. A datagram counts as 1. */
  readonly #sent: { readonly number: number; readonly work: number }[] = [];
  #unsentWork = 0;
  #work = 0;
  #soon: NodeJS.Immediate | undefined;
  #later: NodeJS.Timeout | undefined;

  constructor(progress: Progress, stalls: StallWatch, post: (passed: Passed) => void) {
    this.#progress = progress;
    this.#stalls = stalls;
    this.#post = post;
  }

  /** Finds out what the writer has processed. Call this before you look at anything else that the writer has published. */
  catchUp(): void {
    const processed = Atomics.load(this.#progress, PROCESSED);
    const sent = this.#sent;
    if (sent.length === 0 || ((sent[0].number - processed) | 0) > 0) return;
    this.#peers.applied(processed);
    while (sent.length > 0 && ((sent[0].number - processed) | 0) <= 0) this.#work -= sent.shift()!.work;
  }

  /** False if the writer is so far behind that requests must be dropped. */
  get hasRoom(): boolean {
    return this.#work < MOST_WORK;
  }

  /** See `UdpSocket.isBehind`. */
  get isBehind(): boolean {
    return this.#work > MOST_WORK / 4 || this.#progress[IS_BEHIND] === 1;
  }

  /** Returns true if an announce of this peer may still be on its way to the writer. */
  hasPeer({ addressWords, family }: Announce): boolean {
    return this.#peers.hasPeer(addressWords, 0, family === 4 ? 3 : 9);
  }

  /** Call this for each announce that is passed in this turn. */
  addPeer({ addressWords, family }: Announce): void {
    this.#peers.addPeer(addressWords, 0, family === 4 ? 3 : 9);
    this.#sendSoon(0);
  }

  datagrams(id: number, family: AddressFamily, slots: DatagramSlots, count: number): void {
    if (this.#open?.id !== id) {
      this.#closeBundle();
      this.#open = { id, bundle: this.#bundles[family] };
    }
    for (let slot = 0; slot < count; slot++) this.#bundles[family].add(slots, slot, 0);
    this.#sendSoon(count);
  }

  forwarded(slave: MemberId, bundle: Uint8Array): void {
    this.#closeBundle();
    this.#requests.push({ slave, bundle });
    this.#sendSoon(bundleCount(bundle));
  }

  connection(id: number, fd: number, head: Uint8Array, endpoint: Uint8Array): void {
    this.#closeBundle();
    const bytes = new Uint8Array(endpoint.length + head.length);
    bytes.set(endpoint);
    bytes.set(head, endpoint.length);
    this.#requests.push({ id, fd, bytes });
    this.#sendSoon(CONNECTION_WORK);
  }

  /** No reply waits for a touch, so it waits for others. */
  touch(announce: Announce): void {
    this.#touches.add(announce);
    this.#unsentWork++;
    this.#work++;
    this.#later ??= setTimeout(() => this.flush(), TOUCH_MS);
  }

  flush(): void {
    clearImmediate(this.#soon);
    clearTimeout(this.#later);
    this.#soon = undefined;
    this.#later = undefined;
    this.#closeBundle();
    const number = this.#peers.nextGroup();
    this.#sent.push({ number, work: this.#unsentWork });
    this.#post({
      number,
      work: this.#unsentWork,
      stall: this.#stalls.current(),
      touches: this.#touches.take(),
      requests: this.#requests,
    });
    this.#unsentWork = 0;
    this.#requests = [];
  }

  #sendSoon(work: number): void {
    this.#unsentWork += work;
    this.#work += work;
    this.#soon ??= setImmediate(() => this.flush());
  }

  #closeBundle(): void {
    if (this.#open !== undefined) this.#requests.push({ id: this.#open.id, bundle: this.#open.bundle.take() });
    this.#open = undefined;
  }
}

/** About as many datagrams as the kernel keeps for a socket. */
const MOST_WORK = 16_384;
const CONNECTION_WORK = 4;
const TOUCH_MS = 20;
