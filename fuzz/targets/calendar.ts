import assert from 'node:assert/strict';
import { MalformedError } from '../../src/cluster/transport/wire.ts';
import { dateOf, parseCalendar } from '../../src/tracker/base/calendar.ts';
import { anyList, anyUuid, spoil } from '../odd-values.ts';
import { assertSameAgain } from '../round-trip.ts';
import type { Target } from '../target.ts';

/** The dates of the masters' terms, in a message and in a file. */
export const calendar: Target = {
  name: 'calendar',
  covers: ['tracker/base/calendar.ts'],
  refusals: [MalformedError],
  sample(random) {
    const starts = anyList(random, 3, () => {
      const start = { term: 3, seconds: random.pick([1, 60, 86_400]), unixMs: 1_800_000_000_000 };
      return random.chance(0.2) ? spoil(start, random) : start;
    });
    return Buffer.from(JSON.stringify({ clusterId: anyUuid(random), starts }));
  },
  check(input) {
    const parsed = parseCalendar(Buffer.from(input).toString());
    assertSameAgain(parseCalendar(JSON.stringify(parsed)), parsed);
    assert.ok(Number.isFinite(dateOf(parsed.starts, 60) ?? 0));
  },
};
