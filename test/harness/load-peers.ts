import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import { EVENT_COMPLETED, EVENT_STARTED, EVENT_STOPPED, encodeAnnounceRequest } from '../../src/bittorrent/bep15.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceQuery } from './http-tracker.ts';
import type { TrackerApi } from './tracker-api.ts';
import { newInfoHash } from './udp-client.ts';

const SIZE = 5n;
const EVENTS = { started: EVENT_STARTED, completed: EVENT_COMPLETED, stopped: EVENT_STOPPED } as const;

/** All peers have the same address, and a tracker lists only a thousand peers of one address for each content. */
const MOST_PEERS_PER_CONTENT = 900;

type PeerState = 'leecher' | 'seeder' | 'gone';

interface LoadContent {
  readonly infoHash: Uint8Array;
  readonly name: string;
  nameAcknowledged: boolean;
  peers: number;
  completed: number;
  /** Downloads whose completion was announced but not acknowledged. */
  uncertainCompleted: number;
}

interface LoadPeer {
  readonly content: LoadContent;
  readonly port: number;
  /** The state in the last acknowledged announce. */
  acknowledged: PeerState;
  /**
   * The state in an announce that is not acknowledged. The tracker may have stored it or not, so such a peer announces nothing
   * else.
   */
  uncertain: PeerState | undefined;
}

/** The next change that a peer announces. */
export interface PeerChange {
  readonly peer: LoadPeer;
  readonly to: PeerState;
  readonly event: keyof typeof EVENTS;
  readonly left: bigint;
  /** Whether it counts as a download. */
  readonly completes: boolean;
  /** Each change has its own, because a tracker counts only one download for each peer ID. */
  readonly peerId: Uint8Array;
}

/** Peers that start, complete and stop, one announce at a time. Knows what the tracker must have stored for them. */
export class LoadPeers {
  /** Announces acknowledged so far. */
  acknowledged = 0;
  readonly #contents: LoadContent[] = [];
  /** The contents that still get new peers. A full one is replaced with a new one. */
  readonly #growing: LoadContent[];
  readonly #peers: LoadPeer[] = [];
  readonly #finishesSilently: boolean;
  /** Peers in a swarm that may still announce changes. */
  #present: LoadPeer[] = [];

  /**
   * @param contents that get new peers at the same time
   * @param finishesSilently whether some leechers finish without `completed`. Such downloads count only from the feature level `catalogue` on
   */
  constructor(contents: number, finishesSilently = true) {
    this.#finishesSilently = finishesSilently;
    this.#growing = Array.from({ length: contents }, () => this.#newContent());
  }

  get infoHashes(): readonly Uint8Array[] {
    return this.#contents.map(({ infoHash }) => infoHash);
  }

  /** Chooses the next change to announce. Until it is acknowledged, the tracker may have stored it or not. */
  choose(): PeerChange {
    const { peer, to } = this.#chooseState();
    peer.uncertain = to;
    const wasLeecher = peer.acknowledged === 'leecher';
    const mustTell = wasLeecher && !this.#finishesSilently;
    const tells = to === 'seeder' && (mustTell || randomInt(4) > 0);
    // Like aria2, a leecher may also leave as soon as it has everything.
    const leavesFinished = to === 'gone' && wasLeecher && !mustTell && randomInt(2) === 0;
    const completes = tells || leavesFinished || (to === 'seeder' && wasLeecher);
    if (completes) peer.content.uncertainCompleted++;
    const event = to === 'gone' ? 'stopped' : tells ? 'completed' : 'started';
    const left = to === 'leecher' || (wasLeecher && !completes) ? SIZE : 0n;
    return { peer, to, event, left, completes, peerId: randomBytes(20) };
  }

  #newContent(): LoadContent {
    const content = {
      infoHash: newInfoHash(),
      name: `content ${this.#contents.length}`,
      nameAcknowledged: false,
      peers: 0,
      completed: 0,
      uncertainCompleted: 0,
    };
    this.#contents.push(content);
    return content;
  }

  #contentWithRoom(): LoadContent {
    const at = randomInt(this.#growing.length);
    if (this.#growing[at].peers >= MOST_PEERS_PER_CONTENT) this.#growing[at] = this.#newContent();
    return this.#growing[at];
  }

  #chooseState(): { peer: LoadPeer; to: PeerState } {
    if (this.#present.length === 0 || randomInt(10) < 6) {
      const content = this.#contentWithRoom();
      const peer: LoadPeer = { content, port: ++content.peers, acknowledged: 'gone', uncertain: undefined };
      this.#peers.push(peer);
      return { peer, to: randomInt(3) === 0 ? 'seeder' : 'leecher' };
    }
    const at = randomInt(this.#present.length);
    const peer = this.#present[at];
    this.#present[at] = this.#present[this.#present.length - 1];
    this.#present.pop();
    if (randomInt(3) === 0) return { peer, to: 'gone' };
    return { peer, to: peer.acknowledged === 'leecher' ? 'seeder' : 'leecher' };
  }

  /** @param mayChange whether the peer may announce further changes */
  acknowledge({ peer, to, completes }: PeerChange, mayChange = true): void {
    this.acknowledged++;
    peer.acknowledged = to;
    peer.uncertain = undefined;
    if (to !== 'gone' && mayChange) this.#present.push(peer);
    // Every announce contains the name.
    if (to !== 'gone') peer.content.nameAcknowledged = true;
    if (!completes) return;
    peer.content.uncertainCompleted--;
    peer.content.completed++;
  }

  /** Waits until `count` more announces are acknowledged. */
  async acknowledges(count: number): Promise<void> {
    const goal = this.acknowledged + count;
    await waitFor(`${count} announces to be acknowledged`, () => this.acknowledged >= goal);
  }

  /**
   * Checks that a tracker has everything that was acknowledged, and nothing that was never announced.
   * @param where names the tracker in the message of a failed test
   * @param settle true if no announces are in flight: the tracker's state then replaces every uncertain one
   */
  async verify(api: TrackerApi, { where = 'the tracker', settle = false } = {}): Promise<void> {
    for (const content of this.#contents) {
      const listed = await api.content(content.infoHash);
      const left = new Map((listed?.peers ?? []).map((peer) => [peer.port, peer.left]));
      for (const peer of this.#peers) {
        if (peer.content !== content) continue;
        const actual = stateOf(left.get(peer.port));
        const possible = [peer.acknowledged, peer.uncertain].filter((state) => state !== undefined);
        assert.ok(
          possible.includes(actual),
          `${where}: port ${peer.port} of ${content.name} is ${actual}, expected ${possible.join(' or ')}`,
        );
        if (settle) Object.assign(peer, { acknowledged: actual, uncertain: undefined });
        left.delete(peer.port);
      }
      assert.deepEqual([...left.keys()], [], `${where}: ${content.name} has peers that never announced`);
      const completed = listed?.completed ?? 0;
      const most = content.completed + content.uncertainCompleted;
      assert.ok(
        completed >= content.completed && completed <= most,
        `${where}: ${content.name} has ${completed} completed downloads, expected ${content.completed} to ${most}`,
      );
      if (settle) Object.assign(content, { completed, uncertainCompleted: 0 });
      if (content.nameAcknowledged) assert.equal(listed?.name, content.name, where);
    }
    if (settle) this.#present = this.#peers.filter(({ acknowledged }) => acknowledged !== 'gone');
  }
}

/** The change as a UDP announce. */
export function encodeChange(change: PeerChange, connectionId: bigint, transactionId: number): Uint8Array {
  const { infoHash, name } = change.peer.content;
  return encodeAnnounceRequest({
    connectionId,
    transactionId,
    infoHash,
    peerId: change.peerId,
    port: change.peer.port,
    event: EVENTS[change.event],
    left: change.left,
    downloaded: 0n,
    uploaded: 0n,
    numWant: 10,
    urlData: `/announce?name=${encodeURIComponent(name)}`,
  });
}

/** The change as the query of an HTTP announce. */
export function changeQuery(change: PeerChange): string {
  const { content, port } = change.peer;
  return announceQuery(content.infoHash, port, {
    peer_id: change.peerId,
    event: change.event,
    left: change.left.toString(),
    name: encodeURIComponent(content.name),
  });
}

function stateOf(left: number | undefined): PeerState {
  if (left === undefined) return 'gone';
  return left === 0 ? 'seeder' : 'leecher';
}
