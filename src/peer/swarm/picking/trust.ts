import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { sourceNetwork } from '../../../net/source-network.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';

/** A peer with this many wrong pieces is banned. */
export const MAX_FAULTS = 3;
/** Each correct piece cancels this much of a wrong one, so a peer may send one wrong piece in five indefinitely. */
export const CREDIT = 0.25;
/** After a fault, a peer gets one piece at a time, and twice as many after each correct one. The limit ends after this many. */
export const PROBATION_PIECES = 5;
/** Length of the first ban. It doubles each time, until the peer sends correct pieces again. */
export const FIRST_BAN_MS = 5_000;
export const LONGEST_BAN_MS = 10 * 60 * 1_000;
/** Once a network has a banned peer, its new peers are tried at most this often, and half as often after each further ban. */
export const FIRST_NEWCOMER_WAIT_MS = 1_000;
export const LONGEST_NEWCOMER_WAIT_MS = 60_000;
/** Maximum number of peers, and of networks, to remember. The one that connected or was banned longest ago is forgotten first. */
export const MAX_REMEMBERED = 1_000;

/** The record of one peer. Only `Trust` changes it. */
export interface JudgedPeer {
  readonly endpoint: PeerEndpoint;
  readonly network: string;
  /** Number of wrong pieces, minus the part cancelled by correct ones. */
  score: number;
  wrongPieces: number;
  /** Correct pieces since the last wrong one; Infinity for no limit. */
  streak: number;
  /** Whether it has sent a correct piece or is being tried. */
  isKnown: boolean;
  bannedUntilMs: number;
  nextBanMs: number;
}

interface NetworkRecord {
  nextNewcomerMs: number;
  waitMs: number;
}

/** A wrong piece and the peer that certainly sent it. */
export interface Fault {
  readonly peer: PeerEndpoint;
  /** Number of wrong pieces from this peer so far. */
  readonly pieces: number;
  /** Whether the peer is banned, so that it gets no requests for a while. */
  readonly isBanned: boolean;
}

/**
 * Decides how much to request from peers that sent wrong pieces. It judges a peer and not its address, which several peers may
 * share. A single fault may come from bad memory or a bad disk, so a peer is banned only after several faults, and tried again
 * later if no other peer helps. A peer that sends only garbage then costs one piece per trial, at growing intervals.
 *
 * An attacker can return as another peer. So once a network has a banned peer, its new peers are tried one at a time.
 */
export class Trust {
  /** By key, the latest to connect last. */
  readonly #peers = new RecentMap<string, JudgedPeer>(MAX_REMEMBERED);
  readonly #networks = new RecentMap<string, NetworkRecord>(MAX_REMEMBERED);

  /** Records that a peer has connected. @param key identifies it beyond this connection */
  enter(key: string, endpoint: PeerEndpoint): JudgedPeer {
    const peer = this.#peers.get(key) ?? {
      endpoint,
      network: sourceNetwork(endpoint.host),
      score: 0,
      wrongPieces: 0,
      streak: Number.POSITIVE_INFINITY,
      isKnown: false,
      bannedUntilMs: 0,
      nextBanMs: FIRST_BAN_MS,
    };
    this.#peers.set(key, peer);
    return peer;
  }

  /**
   * Returns how many pieces may be requested from a peer at the same time: 0 while it is banned, Infinity if it has no faults.
   * @param isNeeded returns true if no other peer helps
   */
  allowance(peer: JudgedPeer, nowMs: number, isNeeded: () => boolean): number {
    if (this.isBanned(peer)) return nowMs >= peer.bannedUntilMs && isNeeded() ? 1 : 0;
    if (!peer.isKnown && !this.#mayTry(peer, nowMs)) return 0;
    return 2 ** peer.streak;
  }

  /** Returns whether the peer gets no requests while others help. */
  isBanned(peer: JudgedPeer): boolean {
    return peer.score >= MAX_FAULTS;
  }

  /** Records that the peer sent a correct piece, or part of one. */
  right(peer: JudgedPeer): void {
    peer.isKnown = true;
    peer.score = Math.max(0, peer.score - CREDIT);
    peer.streak = peer.streak + 1 < PROBATION_PIECES ? peer.streak + 1 : Number.POSITIVE_INFINITY;
    peer.nextBanMs = Math.max(FIRST_BAN_MS, peer.nextBanMs / 2);
  }

  /** Records that the peer sent a wrong piece. @returns undefined if it is banned already */
  wrong(peer: JudgedPeer, nowMs: number): Fault | undefined {
    // Ignore pieces that were in flight when it was banned.
    if (nowMs < peer.bannedUntilMs) return undefined;
    peer.wrongPieces++;
    peer.streak = 0;
    peer.score = Math.min(MAX_FAULTS, peer.score + 1);
    const isBanned = this.isBanned(peer);
    if (isBanned) this.#ban(peer, nowMs);
    return { peer: peer.endpoint, pieces: peer.wrongPieces, isBanned };
  }

  #ban(peer: JudgedPeer, nowMs: number): void {
    const wasBanned = peer.bannedUntilMs > 0;
    peer.bannedUntilMs = nowMs + peer.nextBanMs;
    peer.nextBanMs = Math.min(2 * peer.nextBanMs, LONGEST_BAN_MS);
    // Count each peer only once against its network.
    if (wasBanned) return;
    const lastMs = this.#networks.get(peer.network)?.waitMs ?? FIRST_NEWCOMER_WAIT_MS / 2;
    const waitMs = Math.min(2 * lastMs, LONGEST_NEWCOMER_WAIT_MS);
    this.#networks.set(peer.network, { nextNewcomerMs: nowMs + waitMs, waitMs });
  }

  /** Returns whether a new peer may be tried now. In a network with a banned peer, its first fault gets it banned too. */
  #mayTry(peer: JudgedPeer, nowMs: number): boolean {
    const network = this.#networks.get(peer.network);
    if (!network || nowMs - network.nextNewcomerMs >= LONGEST_BAN_MS) return true;
    if (nowMs < network.nextNewcomerMs) return false;
    network.nextNewcomerMs = nowMs + network.waitMs;
    peer.isKnown = true;
    peer.streak = 0;
    peer.score = MAX_FAULTS - 1;
    return true;
  }
}
