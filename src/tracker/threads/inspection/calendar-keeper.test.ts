import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Logger, SILENT } from '../../../runtime/logger.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { Calendar } from '../../base/calendar.ts';
import { ClusterClock } from '../../state/cluster-clock.ts';
import { CalendarKeeper } from './calendar-keeper.ts';

const HOUR_MS = 3_600_000;

test('a wall clock that keeps drifting is followed immediately, but stored only once a minute or with a new term', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-calendar-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const time = { wall: 0, monotonic: 0 };
  t.mock.method(Date, 'now', () => time.wall);
  t.mock.method(performance, 'now', () => time.monotonic);
  const status = { term: 1n, clusterId: 'cluster' };
  let shown: Calendar;
  const keeper = new CalendarKeeper({
    log: { status, mayAnswer: () => true, onMessage() {} },
    clock: new ClusterClock(),
    folder,
    logger: new Logger(SILENT),
    onChange: (calendar) => {
      shown = calendar;
    },
  });
  const stored = () => readFileSync(join(folder, 'calendar.json'), 'utf8');
  const isStored = () => waitFor('the calendar on disk', () => stored() === JSON.stringify(shown));
  const drift = () => {
    time.wall += HOUR_MS;
    keeper.turn();
    assert.equal(shown.starts.at(-1).unixMs, time.wall - time.monotonic);
  };

  keeper.turn();
  await isStored();
  drift();
  await isStored();

  const firstCorrection = stored();
  for (let i = 0; i < 20; i++) {
    drift();
    await sleep(1);
  }
  assert.equal(stored(), firstCorrection);
  time.wall += 60_000;
  time.monotonic += 60_000;
  keeper.turn();
  await isStored();

  drift();
  status.term = 2n;
  keeper.turn();
  await isStored();
});
