import { formatEndpoint } from '../../bittorrent/magnet.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { BlockSource } from './block-source.ts';
import { LOCAL, type PeerNumber } from './picking/active-piece.ts';
import { Blame } from './picking/blame.ts';
import { type Fault, type JudgedPeer, Trust } from './picking/trust.ts';
import type { PeerSession } from './session/peer-session.ts';

/** Sessions whose peers are remembered, even after they end, because their blocks may prove corrupt later. */
const MAX_REMEMBERED_SESSIONS = 1000;

/** Stands in for the peer of a session that is no longer remembered, and for this machine. */
const FORGOTTEN = blameless();

/** Decides how far to trust the peers of a download, based on the pieces that they sent. */
export class Judge {
  /** Corrupt pieces, which were downloaded again. */
  wrongPieces = 0;
  /** The last proven case of a peer that sent a corrupt piece. */
  lastFault: Fault | undefined;
  readonly #now: () => number;
  readonly #trust = new Trust();
  readonly #blame = new Blame<JudgedPeer>();
  /** The peer of each session, most recent last. */
  readonly #peers = new RecentMap<PeerNumber, JudgedPeer>(MAX_REMEMBERED_SESSIONS);
  /** See `enterWatched`. */
  #watched: { number: PeerNumber; peer: JudgedPeer; wrong: (piece: number) => void }[] | undefined;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Registers a peer after its handshake. @param peerId 20 bytes */
  enter({ number, link: { remote, incoming } }: PeerSession, peerId: Uint8Array): JudgedPeer {
    // A peer that connects to us uses a different port each time.
    const key = incoming ? `${remote.host} ${Buffer.from(peerId).toString('hex')}` : formatEndpoint(remote);
    const peer = this.#trust.enter(key, remote);
    this.#peers.set(number, peer);
    return peer;
  }

  /**
   * Registers a source that is never banned, but told of each wrong piece that it certainly sent. A web seed with one stale file still has
   * all the others.
   */
  enterWatched(number: PeerNumber, wrong: (piece: number) => void): JudgedPeer {
    const peer = blameless();
    this.#watched = [...(this.#watched ?? []), { number, peer, wrong }];
    return peer;
  }

  /**
   * Returns how many pieces may be requested from a peer at the same time; Infinity for a peer without faults.
   * @param sessions all sources of the download: a banned peer is asked again if no other peer helps
   */
  allowance({ judged }: BlockSource, sessions: ReadonlyMap<PeerNumber, BlockSource>): number {
    return judged ? this.#trust.allowance(judged, this.#now(), () => !this.#isHelpedWithout(judged, sessions)) : 0;
  }

  isBanned({ judged }: BlockSource): boolean {
    return judged !== undefined && this.#trust.isBanned(judged);
  }

  /**
   * Judges the senders of a complete piece.
   * @param senders the session that sent each 16 KiB block
   * @returns the faults that the piece proves, in this attempt or an earlier one
   */
  judge(piece: number, bytes: Uint8Array, isRight: boolean, senders: readonly PeerNumber[]): Fault[] {
    const peers = senders.map(
      (number) => this.#peers.get(number) ?? this.#watched?.find((each) => each.number === number)?.peer ?? FORGOTTEN,
    );
    const guilty = new Set(isRight ? this.#blame.right(piece, bytes) : this.#blame.wrong(piece, bytes, peers));
    guilty.delete(FORGOTTEN);
    for (const { peer, wrong } of this.#watched ?? []) if (guilty.delete(peer)) wrong(piece);
    // A piece with local bytes is wrong mostly because a file was edited.
    if (!isRight && !senders.includes(LOCAL)) this.wrongPieces++;
    if (isRight)
      for (const peer of new Set(peers)) if (peer !== FORGOTTEN && !guilty.has(peer)) this.#trust.right(peer);
    const faults = [...guilty]
      .map((peer) => this.#trust.wrong(peer, this.#now()))
      .filter((fault) => fault !== undefined);
    this.lastFault = faults.at(-1) ?? this.lastFault;
    return faults;
  }

  /** Counts a block that cannot be unpacked like a corrupt piece. */
  badBlock({ judged }: BlockSource): void {
    this.wrongPieces++;
    this.lastFault = (judged && this.#trust.wrong(judged, this.#now())) ?? this.lastFault;
  }

  /** True if another peer has pieces that we need and sends them. */
  #isHelpedWithout(peer: JudgedPeer, sessions: ReadonlyMap<PeerNumber, BlockSource>): boolean {
    for (const session of sessions.values()) {
      const { judged, pieces, requests } = session;
      const helps = pieces.isInteresting && !requests.isChoking && !requests.isSnubbing && !this.isBanned(session);
      if (judged !== peer && helps) return true;
    }
    return false;
  }
}

/** Returns the record of a peer without faults that no `Trust` knows. */
function blameless(): JudgedPeer {
  return new Trust().enter('', { host: '', port: 0 });
}
