import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  AFTER_USE_MS,
  Candidates,
  LONGEST_RETRY_MS,
  MAX_ALTERNATIVES,
  MAX_CANDIDATES,
  MAX_EARLY_TRIES,
  MAX_FAILURES,
  MAX_FROM_PEERS,
  RETRY_MS,
} from './candidates.ts';

const at = (host: string, port = 1) => ({ host, port });

describe('Candidates', () => {
  it('are tried once each, in the order in which they were added', () => {
    const candidates = new Candidates();
    for (const host of ['a', 'b', 'a']) candidates.add(at(host));
    assert.deepEqual([candidates.next(0), candidates.next(0), candidates.next(0)], [at('a'), at('b'), undefined]);
  });

  it('wait longer after each failure and are finally forgotten', () => {
    const candidates = new Candidates();
    candidates.add(at('a'));
    let now = 0;
    for (let failure = 1; failure <= MAX_FAILURES; failure++) {
      assert.deepEqual(candidates.next(now), at('a'));
      candidates.ended(now, at('a'), false);
      const wait = Math.min(LONGEST_RETRY_MS, RETRY_MS * 2 ** (failure - 1));
      assert.equal(candidates.next(now + wait - 1), undefined);
      now += wait;
    }
    assert.equal(candidates.size, 0);
  });

  it('are retried forever, at least once a minute, if the user named them', () => {
    const candidates = new Candidates();
    candidates.add(at('a'));
    candidates.add({ ...at('a'), isNamed: true });
    const copy = new Candidates();
    for (const peer of candidates.endpoints) copy.add(peer);
    for (let now = 0; now < 100 * LONGEST_RETRY_MS; now += LONGEST_RETRY_MS) {
      assert.deepEqual(copy.next(now), at('a'));
      copy.ended(now, at('a'), false);
    }
  });

  it('are never forgotten after a useful connection, and can all be retried immediately', () => {
    const candidates = new Candidates();
    candidates.add(at('a'));
    for (let i = 0; i < 2 * MAX_FAILURES; i++) {
      assert.deepEqual(candidates.next(0), at('a'));
      candidates.ended(0, at('a'), true);
      assert.equal(candidates.next(AFTER_USE_MS - 1), undefined);
      candidates.retryAll();
    }
    candidates.forget(at('a'));
    assert.equal(candidates.next(0), undefined);
  });

  it('are all listed, including busy and failed ones', () => {
    const candidates = new Candidates();
    for (const host of ['a', 'b', 'c', 'd']) candidates.add(at(host));
    candidates.next(0);
    candidates.next(0);
    candidates.ended(0, at('b'), false);
    assert.deepEqual(new Set(candidates.endpoints), new Set([at('a'), at('b'), at('c'), at('d')]));
  });

  it('are tried in turns with those that peers told us of, which cannot fill the table', () => {
    const candidates = new Candidates();
    for (let i = 0; i < MAX_CANDIDATES; i++) candidates.add({ ...at(`told-${i}`), isFromPeer: true });
    assert.equal(candidates.size, MAX_FROM_PEERS);
    for (const host of ['a', 'b', 'told-9']) assert.equal(candidates.add(at(host)), host !== 'told-9');
    const tried = Array.from({ length: 7 }, () => candidates.next(0)?.host);
    assert.deepEqual(tried, ['told-9', 'told-0', 'a', 'told-1', 'b', 'told-2', 'told-3']);
    candidates.forget(at('told-0'));
    assert.equal(candidates.add({ ...at('new'), isFromPeer: true }), true);
    assert.equal(candidates.add({ ...at('newer'), isFromPeer: true }), true, 'told-9 no longer counts');
    assert.equal(candidates.add({ ...at('newest'), isFromPeer: true }), false);
  });

  it('are limited in number', () => {
    const candidates = new Candidates();
    for (let i = 0; i < MAX_CANDIDATES + 10; i++) candidates.add(at(`h${i}`));
    assert.equal(candidates.size, MAX_CANDIDATES);
  });
});

it('A failing connection makes only a few likely addresses due', () => {
  const candidates = new Candidates();
  for (let i = 1; i <= 100; i++) {
    for (const host of [`192.0.2.${i}`, `10.0.0.${i}`]) {
      candidates.add({ host, port: 6881 });
      candidates.failed(0, candidates.next(0)!, new Error('gone'));
    }
  }
  candidates.retryAlternatives(0, { host: '10.0.0.100', port: 6881 });
  const due: string[] = [];
  for (let next = candidates.next(0); next; next = candidates.next(0)) due.push(next.host);
  assert.equal(due.length, MAX_ALTERNATIVES);
  assert.ok(due.includes('10.0.0.100') && due.every((host) => host.startsWith('10.')));
});

it('A peer that fakes failures does not get us to connect again and again', () => {
  const candidates = new Candidates();
  const endpoint = { host: '10.0.0.1', port: 6881 };
  candidates.add(endpoint);
  let tries = 0;
  for (let nowMs = 0; nowMs < 10_000; nowMs += 100) {
    if (candidates.next(nowMs)) {
      tries++;
      candidates.ended(nowMs, endpoint, true);
    }
    candidates.retryAlternatives(nowMs, endpoint);
  }
  assert.equal(tries, 1 + MAX_EARLY_TRIES);
});
