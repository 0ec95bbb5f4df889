import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ExchangeLimit, MAX_EXCHANGES, MAX_EXCHANGES_PER_SOURCE } from './exchange-limit.ts';

it('Key exchanges are limited, and one source cannot use them all', () => {
  let nowMs = 0;
  const limit = new ExchangeLimit(() => nowMs);
  const taken = (host: (i: number) => string) =>
    Array.from({ length: 1_000 }, (_, i) => limit.take(host(i))).filter(Boolean);
  assert.equal(taken((i) => `2001:db8::${i + 1}`).length, MAX_EXCHANGES_PER_SOURCE);
  assert.equal(taken((i) => `198.51.100.${i % 250}`).length, MAX_EXCHANGES - MAX_EXCHANGES_PER_SOURCE);
  nowMs = 5_000;
  assert.equal(limit.take('2001:db8::1'), true);
});
