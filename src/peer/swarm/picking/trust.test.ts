import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  FIRST_BAN_MS,
  FIRST_NEWCOMER_WAIT_MS,
  LONGEST_BAN_MS,
  LONGEST_NEWCOMER_WAIT_MS,
  MAX_FAULTS,
  MAX_REMEMBERED,
  PROBATION_PIECES,
  Trust,
} from './trust.ts';

const at = (host: string, port = 1) => ({ host, port });
const [yes, no] = [() => true, () => false];
const NO_LIMIT = Number.POSITIVE_INFINITY;

describe('Trust in a peer', () => {
  it('survives one wrong piece, after which the peer gets only a few requests at first', () => {
    const trust = new Trust();
    const a = trust.enter('a', at('192.0.2.1'));
    assert.equal(trust.allowance(a, 0, no), NO_LIMIT);
    assert.deepEqual(trust.wrong(a, 0), { peer: at('192.0.2.1'), pieces: 1, isBanned: false });
    const allowances = Array.from({ length: PROBATION_PIECES + 1 }, () => {
      const allowance = trust.allowance(a, 0, no);
      trust.right(a);
      return allowance;
    });
    assert.deepEqual(allowances, [1, 2, 4, 8, 16, NO_LIMIT]);
  });

  it('survives one wrong piece in ten indefinitely', () => {
    const trust = new Trust();
    const a = trust.enter('a', at('192.0.2.1'));
    for (let piece = 1; piece <= 1_000; piece++) {
      if (piece % 10 === 0) assert.equal(trust.wrong(a, 0)?.isBanned, false);
      else trust.right(a);
    }
    assert.ok(trust.allowance(a, 0, no) > 0);
  });

  it('is lost after several wrong pieces; the peer is then retried only if no other helps, at growing intervals', () => {
    const trust = new Trust();
    const a = trust.enter('a', at('192.0.2.1'));
    const faults = Array.from({ length: MAX_FAULTS }, () => trust.wrong(a, 0)?.isBanned);
    assert.deepEqual(faults, [false, false, true]);
    assert.equal(trust.wrong(a, 1), undefined, 'a piece in flight');
    assert.equal(trust.allowance(a, FIRST_BAN_MS - 1, yes), 0);
    assert.equal(trust.allowance(a, FIRST_BAN_MS, no), 0);
    let asked = 0;
    const day = 24 * 60 * 60 * 1_000;
    for (let ms = 0; ms < day; ms += 1_000) {
      if (trust.allowance(a, ms, yes) === 0) continue;
      asked++;
      trust.wrong(a, ms);
    }
    assert.ok(asked <= day / LONGEST_BAN_MS + 10, `it was asked ${asked} times in a day`);
    trust.right(a);
    assert.ok(trust.allowance(a, day, no) > 0, 'it has sent a right piece');
  });

  it('belongs to the peer, not to its address', () => {
    const trust = new Trust();
    const bad = trust.enter('bad', at('192.0.2.1', 1));
    const good = trust.enter('good', at('192.0.2.1', 2));
    trust.right(good);
    for (let i = 0; i < MAX_FAULTS; i++) trust.wrong(bad, 0);
    assert.equal(trust.allowance(good, 0, no), NO_LIMIT);
    const newcomer = trust.enter('new', at('192.0.2.1', 3));
    assert.equal(trust.allowance(newcomer, 0, no), 0);
    assert.equal(trust.allowance(newcomer, FIRST_NEWCOMER_WAIT_MS, no), 1);
    for (let i = 0; i < PROBATION_PIECES; i++) trust.right(newcomer);
    assert.equal(trust.allowance(newcomer, FIRST_NEWCOMER_WAIT_MS, no), NO_LIMIT);
  });

  it('is not regained by returning as another peer from the same network', () => {
    const trust = new Trust();
    let asked = 0;
    const hour = 60 * 60 * 1_000;
    for (let ms = 0; ms < hour; ms += 100) {
      const peer = trust.enter(String(ms), at(`2001:db8::${(ms % 60_000).toString(16)}`));
      for (let piece = 0; piece < 5 && trust.allowance(peer, ms, yes) > 0; piece++) {
        asked++;
        trust.wrong(peer, ms);
      }
    }
    assert.ok(asked <= hour / LONGEST_NEWCOMER_WAIT_MS + 20, `${asked} pieces were asked of an attacker in an hour`);
    const honest = trust.enter('honest', at('2001:db8:0:1::1'));
    assert.equal(trust.allowance(honest, hour, no), NO_LIMIT, 'of another network');
  });

  it('is remembered for a bounded number of peers', () => {
    const trust = new Trust();
    const old = trust.enter('old', at('192.0.2.1'));
    trust.wrong(old, 0);
    assert.equal(trust.enter('old', at('192.0.2.1')), old);
    for (let i = 0; i < MAX_REMEMBERED; i++) trust.enter(String(i), at(`host-${i}`));
    assert.notEqual(trust.enter('old', at('192.0.2.1')), old);
    assert.equal(trust.wrong(old, 0)?.pieces, 2, 'while it is connected nothing is forgotten');
  });
});
