import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { planContent } from '../../../bittorrent/metainfo-create.ts';
import {
  FIRST_OFFERS,
  IGNORED_MS,
  InitialSeeding,
  LATE_MS,
  LEAST_OFFERED_BYTES,
  MOST_OFFERED_COPIES,
  UNCONFIRMED_MS,
  WANTED_MS,
} from './initial-seeding.ts';

const PIECE = 512 * 1024;

const isInterested = () => true;

/** @param bytes size of the content */
function seeding({ bytes = 100 * PIECE, seen = [] as number[], pieceLength = PIECE } = {}) {
  const layout = planContent('content', [{ path: [], length: bytes }], { pieceLength });
  const holders = (piece: number) => seen.filter((each) => each === piece).length;
  const has = (peer: string, piece: number) => peer === 'holder' && seen.includes(piece);
  const decisions = new InitialSeeding<string>({ layout, holders, has });
  const offers = (nowMs: number) => {
    const made: { peer: string; piece: number }[] = [];
    for (let next = decisions.next(nowMs); next; next = decisions.next(nowMs)) made.push(next);
    return made;
  };
  return { decisions, offers };
}

describe('Initial seeding', () => {
  it('offers each piece once, in order, to the peer with the fewest offers', () => {
    const { decisions, offers } = seeding();
    for (const peer of ['a', 'b', 'c']) decisions.enter(0, peer, true);
    const all: number[] = [];
    for (let now = 0; !decisions.isOver(now); now += 2 * WANTED_MS) {
      const made = offers(now);
      assert.ok(made.length > 0);
      if (now === 0) assert.deepEqual(made.map(({ peer }) => peer).sort(), ['a', 'a', 'b', 'c']);
      for (const { peer, piece } of made) {
        all.push(piece);
        decisions.confirmed(now + 2 * WANTED_MS, peer, piece);
      }
    }
    assert.deepEqual(
      all,
      Array.from({ length: 100 }, (_, piece) => piece),
    );
  });

  it('offers more while pieces arrive quickly, and less when they do not', () => {
    const { decisions, offers } = seeding({ bytes: 1000 * PIECE });
    decisions.enter(0, 'a', true);
    const receive = (now: number, tookMs: number) => {
      const made = offers(now);
      for (const { piece } of made) decisions.confirmed(now + tookMs, 'a', piece);
      return made.length;
    };
    const counts = [0, 10, 20, 30].map((now) => receive(now, 5));
    assert.deepEqual(counts, [4, 8, 16, 32]);
    assert.equal(receive(40, 2 * WANTED_MS), 64);
    assert.equal(receive(4 * WANTED_MS, 5), FIRST_OFFERS);
  });

  it('soon offers more to a few peers that are slow to confirm short pieces', () => {
    const pieceLength = 32 * 1024;
    for (const count of [1, 2, 10]) {
      const { decisions, offers } = seeding({ pieceLength });
      for (let peer = 0; peer < count; peer++) decisions.enter(0, `${peer}`, true);
      let offered = 0;
      for (let now = 0; now < 5 * WANTED_MS; now += WANTED_MS) {
        const made = offers(now);
        offered = made.length * pieceLength;
        for (const { peer, piece } of made) decisions.confirmed(now + WANTED_MS, peer, piece);
      }
      assert.ok(offered >= LEAST_OFFERED_BYTES / 2, `${count} peers are offered ${offered} bytes`);
    }
  });

  it('skips pieces that a peer has already', () => {
    const { decisions, offers } = seeding({ bytes: 4 * PIECE, seen: [0, 2] });
    decisions.enter(0, 'a', true);
    assert.deepEqual(
      offers(0)
        .map(({ piece }) => piece)
        .sort(),
      [1, 3],
    );
    assert.ok(decisions.isOver(0));
  });

  it('repeats the oldest pieces that have not spread, to a peer that lacks them, and only a part of the content', () => {
    const seen: number[] = [];
    const { decisions, offers } = seeding({ seen });
    const deliver = () => {
      const all: { peer: string; piece: number }[] = [];
      for (let made = offers(0); made.length > 0; made = offers(0)) {
        all.push(...made);
        for (const { peer, piece } of made) decisions.confirmed(0, peer, piece);
      }
      return all;
    };
    decisions.enter(0, 'holder', true);
    seen.push(...deliver().map(({ piece }) => piece), 0, 1);
    assert.ok(decisions.isOver(0));
    decisions.enter(0, 'other', true);
    decisions.repeatRare();
    const length = 100 * (MOST_OFFERED_COPIES - 1);
    assert.deepEqual(
      deliver(),
      Array.from({ length }, (_, i) => ({ peer: 'other', piece: i + 2 })),
    );
  });

  it('offers the unfinished pieces of a peer that left to another one', () => {
    const { decisions, offers } = seeding({ bytes: 4 * PIECE });
    decisions.enter(0, 'a', true);
    const first = offers(0);
    decisions.confirmed(1, 'a', first[0].piece);
    decisions.leave('a');
    assert.equal(decisions.isOver(1), false);
    decisions.enter(2, 'b', true);
    const pieces = (made: typeof first) => made.map(({ piece }) => piece).sort();
    assert.deepEqual(pieces(offers(2)), pieces(first.slice(1)));
  });

  it('ends only when the last pieces have arrived, so that not all peers request them from us', () => {
    const { decisions, offers } = seeding({ bytes: 8 * PIECE });
    for (const peer of ['a', 'b']) decisions.enter(0, peer, true);
    for (const { peer, piece } of offers(0)) decisions.confirmed(WANTED_MS, peer, piece);
    const last = offers(WANTED_MS);
    assert.equal(last.length, 4);
    for (const { peer, piece } of last) {
      assert.equal(decisions.isOver(2 * WANTED_MS), false);
      decisions.confirmed(2 * WANTED_MS, peer, piece);
    }
    assert.equal(decisions.isOver(2 * WANTED_MS), true);
  });

  it('does not wait at the end for a peer that is much slower than the others', () => {
    const { decisions, offers } = seeding({ bytes: 8 * PIECE });
    for (const peer of ['a', 'slow']) decisions.enter(0, peer, true);
    for (let now = 0; !decisions.isOver(now); now += WANTED_MS) {
      assert.ok(now < LATE_MS, 'it still waits');
      for (const { peer, piece } of offers(now)) {
        if (peer === 'a') decisions.confirmed(now + WANTED_MS, peer, piece);
        else decisions.sent(now + WANTED_MS, peer, piece, 1);
      }
    }
  });

  it('counts a piece as received once it is sent, if the peer never confirms pieces', () => {
    const { decisions, offers } = seeding({ bytes: 99.5 * PIECE });
    decisions.enter(0, 'a', false);
    let sent = 0;
    for (let now = 0; !decisions.isOver(now); now += 10) {
      for (const { piece } of offers(now)) {
        decisions.sent(now, 'a', piece, PIECE / 2);
        if (piece < 99) decisions.sent(now, 'a', piece, PIECE / 2);
        sent++;
      }
    }
    assert.equal(sent, 100);
  });

  it('notices that a peer does not confirm pieces, although its client should', () => {
    const { decisions, offers } = seeding();
    decisions.enter(0, 'a', true);
    for (const { piece } of offers(0)) decisions.sent(0, 'a', piece, PIECE);
    assert.deepEqual(offers(1), []);
    assert.deepEqual(decisions.tick(UNCONFIRMED_MS, isInterested), []);
    assert.ok(offers(UNCONFIRMED_MS).length > 0);
  });

  it('is not held up by peers that never finish a piece, whatever they request of it', () => {
    const { decisions, offers } = seeding();
    const hostile = new Set(['begins', 'trickles', 'almost finishes']);
    for (const peer of hostile) decisions.enter(0, peer, true);
    const taken = offers(0);
    assert.deepEqual(new Set(taken.map(({ peer }) => peer)), hostile);
    const parts: Record<string, number> = { begins: 1, trickles: 1, 'almost finishes': PIECE - 1 };
    for (const { peer, piece } of taken) decisions.sent(0, peer, piece, parts[peer]);
    decisions.enter(0, 'honest', true);
    const received = new Set<number>();
    for (let now = 0; !decisions.isOver(now); now += 1_000) {
      assert.ok(now < 6 * LATE_MS, `after ${now} ms, the others have ${received.size} pieces`);
      for (const { peer, piece } of taken) if (peer === 'trickles') decisions.sent(now, peer, piece, 1);
      assert.deepEqual(decisions.tick(now, isInterested), []);
      for (let made = offers(now); made.length > 0; made = offers(now)) {
        for (const { peer, piece } of made) {
          if (peer === 'honest') {
            decisions.confirmed(now, peer, piece);
            received.add(piece);
          } else {
            decisions.sent(now, peer, piece, 1);
            taken.push({ peer, piece });
          }
        }
      }
    }
    assert.ok(received.size >= 100 - hostile.size * FIRST_OFFERS);
  });

  it('reports peers that want none of the pieces that they are offered', () => {
    const { decisions, offers } = seeding();
    for (const peer of ['a', 'b']) decisions.enter(0, peer, true);
    const wanted = offers(0).find(({ peer }) => peer === 'a')!;
    decisions.sent(IGNORED_MS - 1, 'a', wanted.piece, 1);
    const isWanted = (peer: string) => peer === 'a';
    assert.deepEqual(decisions.tick(IGNORED_MS - 1, isWanted), []);
    assert.deepEqual(decisions.tick(IGNORED_MS, isWanted), ['b']);
  });

  it('gives interested peers time while others use the link, because a slow link is busy for seconds', () => {
    const { decisions, offers } = seeding();
    for (const peer of ['a', 'b']) decisions.enter(0, peer, true);
    const wanted = offers(0).find(({ peer }) => peer === 'a')!;
    for (let now = 0; now <= 3 * IGNORED_MS; now += IGNORED_MS / 2) {
      decisions.sent(now, 'a', wanted.piece, 1);
      assert.deepEqual(decisions.tick(now, isInterested), []);
    }
    assert.deepEqual(decisions.tick(4 * IGNORED_MS, isInterested), ['b']);
  });
});
