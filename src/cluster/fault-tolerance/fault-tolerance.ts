import { Alarm } from '../alarm.ts';
import { CHORES_MS, chores } from '../chores.ts';
import {
  type MemberTransport,
  type Peer,
  suspectsProcess,
  type TransportListener,
} from '../transport/member-transport.ts';
import { MalformedError } from '../transport/wire.ts';
import { FailureDetector, type MemberState, type Verdict } from './failure-detector.ts';
import { decodeKeepalive, encodeKeepalive, type Keepalive } from './keepalive.ts';

export interface FaultToleranceOptions {
  readonly transport: MemberTransport;
  /** Returns this instance's current state. Called for every keepalive, so it must be cheap. */
  readonly describe: () => Keepalive;
  readonly onVerdict: (verdict: Verdict) => void;
  /** A member may be silent for this much longer before it is suspected. Default: 0. */
  readonly graceMs?: number;
}

/** An instance as `status` shows it. */
export interface MemberView {
  readonly peer: Peer;
  readonly state: MemberState;
  /** Time since its last sign of life. */
  readonly silentMs: number;
  /** True if it stopped in an orderly way. */
  readonly left: boolean;
  /** See `MemberStatus.connectionNumber`. */
  readonly connectionNumber: number | undefined;
  /** Its last keepalive; null before the first. */
  readonly keepalive: Keepalive | null;
}

/**
 * The Cluster Fault Tolerance System: sends this instance's keepalives, receives those of the others, and decides who is alive.
 *
 * It sees the transport's events before the transport's owner does:
 * ```ts
 * const faultTolerance = new FaultTolerance({ transport, describe, onVerdict });
 * transport.start(faultTolerance.listening(listener));
 * ```
 * Run it on a thread that never waits for a disk.
 */
export class FaultTolerance {
  readonly #transport: MemberTransport;
  readonly #describe: () => Keepalive;
  readonly #onVerdict: (verdict: Verdict) => void;
  readonly #detector: FailureDetector;
  /** The last keepalive of each member that the detector knows, by peer object. */
  readonly #keepalives = new Map<Peer, Keepalive | null>();
  /** The bytes of those keepalives. A transport may hand over the same object again if nothing has changed. */
  readonly #bodies = new WeakMap<Peer, Uint8Array>();
  readonly #left = new WeakSet<Peer>();
  readonly #connectionNumbers = new WeakMap<Peer, number>();
  #connectionCount = 0;
  readonly #alarm = new Alarm(() => this.#judge());
  readonly #stopChores: () => void;

  constructor({ transport, describe, onVerdict, graceMs = 0 }: FaultToleranceOptions) {
    this.#transport = transport;
    this.#describe = describe;
    this.#onVerdict = onVerdict;
    const now = performance.now();
    this.#detector = new FailureDetector({ now, tickMs: CHORES_MS, graceMs });
    this.#stopChores = chores.add(() => {
      this.#judge();
      this.#send();
      this.#forget();
    });
  }

  /** Wraps a listener. Every event except keepalives is passed on, after the verdicts that follow from it. */
  listening(listener: Omit<TransportListener, 'datagram'>): TransportListener {
    return {
      connected: (peer) => {
        this.#keepalives.set(peer, null);
        this.#bodies.delete(peer);
        this.#left.delete(peer);
        this.#connectionNumbers.set(peer, ++this.#connectionCount);
        this.#say(this.#detector.connected(peer.incarnation, performance.now()));
        listener.connected(peer);
        // Send a keepalive now, so that the new peer learns immediately who this is.
        this.#send();
      },
      disconnected: (peer, reason) => {
        this.#say(this.#detector.disconnected(peer.incarnation, suspectsProcess(reason), performance.now()));
        listener.disconnected(peer, reason);
      },
      died: (peer, proof) => {
        if (proof === 'stopped') this.#left.add(peer);
        this.#say(this.#detector.died(peer.incarnation, performance.now()));
        listener.died(peer, proof);
      },
      message: (from, kind, body) => {
        this.#say(this.#detector.signed(from.incarnation, performance.now()));
        listener.message(from, kind, body);
      },
      pulse: (from) => {
        this.#say(this.#detector.signed(from.incarnation, performance.now()));
        listener.pulse(from);
      },
      datagram: (from, body) => this.#hear(from, body),
      foreign: (cluster, host, port) => listener.foreign(cluster, host, port),
    };
  }

  /** Returns every instance heard of in the last minute, except this one. */
  view(): MemberView[] {
    const lives = new Map(this.#detector.view(performance.now()).map((life) => [life.member, life]));
    const views: MemberView[] = [];
    for (const [peer, keepalive] of this.#keepalives) {
      const life = lives.get(peer.incarnation);
      if (life === undefined) continue;
      const { state, silentMs } = life;
      const connectionNumber = this.#connectionNumbers.get(peer);
      views.push({ peer, state, silentMs, left: this.#left.has(peer), connectionNumber, keepalive });
    }
    return views;
  }

  /** Stops sending keepalives. The transport stays open; its owner closes it. */
  close(): void {
    this.#stopChores();
    this.#alarm.close();
  }

  #hear(from: Peer, body: Uint8Array): void {
    const now = performance.now();
    try {
      if (body !== this.#bodies.get(from)) this.#keepalives.set(from, decodeKeepalive(body));
      this.#bodies.set(from, body);
      this.#say(this.#detector.heard(from.incarnation, now));
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      // The sender may run another version, but it is alive.
      this.#say(this.#detector.signed(from.incarnation, now));
    }
  }

  #judge(): void {
    const now = performance.now();
    this.#say(this.#detector.tick(now));
    this.#alarm.setFor(this.#detector.nextSuspicionAt, now);
  }

  #send(): void {
    this.#transport.broadcast(encodeKeepalive(this.#describe()));
  }

  #say(verdicts: readonly Verdict[]): void {
    for (const verdict of verdicts) this.#onVerdict(verdict);
  }

  #forget(): void {
    if (this.#keepalives.size <= this.#detector.size) return;
    const watched = new Set(this.#detector.view(performance.now()).map(({ member }) => member));
    for (const peer of this.#keepalives.keys()) if (!watched.has(peer.incarnation)) this.#keepalives.delete(peer);
  }
}
