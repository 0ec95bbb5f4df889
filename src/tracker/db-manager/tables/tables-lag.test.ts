import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memoryOf, TablesLag } from './tables-lag.ts';

const LIMIT_BYTES = 48 << 20;

for (const bytes of [60, 256 << 10]) {
  test(`the lag of entries with ${bytes} bytes is too large by their memory, until the tables catch up`, () => {
    const tables = { appliedIndex: 0n, lagLimitBytes: LIMIT_BYTES };
    const lag = new TablesLag(tables);
    const batch = new Uint8Array(bytes);
    let entries = 0;
    while (!lag.isTooLarge) lag.add(BigInt(++entries), batch);
    const share = (entries * memoryOf(batch)) / LIMIT_BYTES;
    assert.ok(share > 1 && share < 1.01, `${share}`);
    tables.appliedIndex = BigInt(Math.ceil(entries / 50));
    assert.equal(lag.isTooLarge, false);
  });
}
