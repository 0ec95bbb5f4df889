import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EVENT_COMPLETED, EVENT_STARTED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { type Baseline, credit, LATE_SECONDS, MAX_BASELINES, packBaselines, unpackBaselines } from './baselines.ts';
import type { Report } from './private-operations.ts';
import { reportOf } from './testing/memory-users.ts';

type Fields = Partial<Report>;
const up = (uploaded: number, more: Fields = {}): Fields => ({ uploaded, ...more });
const started = (uploaded = 0, more: Fields = {}) => up(uploaded, { event: EVENT_STARTED, ...more });
const stopped = (uploaded: number, more: Fields = {}) => up(uploaded, { event: EVENT_STOPPED, ...more });
const v6 = { isIpv6: true };
const later = { time: LATE_SECONDS + 1 };

/** Applies reports, and packs the baselines after each one, as the tables do. */
function earned(reports: readonly Fields[]) {
  let baselines: Baseline[] = [];
  const sums = { uploaded: 0, downloaded: 0, completions: 0, seconds: 0 };
  for (const report of reports.map(reportOf)) {
    const { uploaded, downloaded, completions, seedingSince } = credit(baselines, report);
    baselines = unpackBaselines(packBaselines(baselines));
    sums.uploaded += uploaded;
    sums.downloaded += downloaded;
    sums.completions += completions;
    sums.seconds += report.time - seedingSince;
  }
  return { ...sums, baselines };
}

describe('bytes count once', () => {
  const cases: Record<string, [bytes: number, reports: Fields[]]> = {
    'in an ordinary run': [250, [started(), up(100), up(200), stopped(250)]],
    'if every report is repeated': [250, [started(), started(), up(100), up(100), stopped(250), stopped(250)]],
    'if reports are reordered': [110, [started(), up(100), up(90), up(110)]],
    'from the first report of a client that comes from another tracker': [10, [up(100), up(90), up(110)]],
    'if the client announces by both IP versions': [
      200,
      [started(), started(0, v6), up(100), up(100, v6), up(200, v6)],
    ],
    'if the twin of `started` is late': [110, [started(), up(100), started(0, v6), up(90, v6), up(110)]],
    'if the twin of `started` is retried with current counters': [
      520,
      [started(), up(510, later), started(500, { ...v6, ...later }), up(520, later)],
    ],
    'if a copy of `started` is late': [110, [started(), up(100), started(), up(110), up(100)]],
    'if a whole short run is repeated': [100, [started(), stopped(100), started(), stopped(100), started()]],
    'if the client returns with another peer ID or key': [
      160,
      [started(), up(100), started(0, { client: 1 }), up(50, { client: 1 }), up(100), up(60, { client: 1 })],
    ],
    'if it stops and starts': [400, [started(), stopped(100), started(), up(50), up(300)]],
    'if it starts again soon, without `stopped`': [300, [started(), up(100), started(), up(50), up(200)]],
    'if it starts again later, without `stopped`': [400, [started(), up(100), started(0, later), up(300, later)]],
    'if `started` overtakes the twin of `stopped`': [
      150,
      [started(), started(0, v6), stopped(100), started(), stopped(100, v6), started(0, v6), up(50)],
    ],
    'if `started` overtakes `stopped` soon': [170, [started(), up(100), started(), stopped(120), up(50)]],
    'if `started` overtakes `stopped` later': [
      170,
      [started(), up(100), started(0, later), stopped(120, later), stopped(120, later), up(50, later)],
    ],
    'if the counters of a client continue after `stopped`': [130, [started(), stopped(100), started(100), up(130)]],
    'if the client was silent for a week': [300, [started(), up(100), up(300, { time: 7 * 86_400 })]],
    'up to 2^53': [Number.MAX_SAFE_INTEGER, [started(), up(2 ** 52 + 1), up(Number.MAX_SAFE_INTEGER)]],
  };
  for (const [name, [bytes, reports]] of Object.entries(cases)) {
    it(name, () => {
      assert.equal(earned(reports).uploaded, bytes);
      const downloads = reports.map((report) => ({ ...report, uploaded: 0, downloaded: report.uploaded as number }));
      assert.equal(earned(downloads).downloaded, bytes);
    });
  }

  it('if one counter falls while the other grows', () => {
    const { uploaded, downloaded } = earned([started(), up(5, { downloaded: 100 }), up(9, { downloaded: 80 })]);
    assert.deepEqual([uploaded, downloaded], [9, 100]);
  });
});

describe('a completion counts', () => {
  const completed = { event: EVENT_COMPLETED, isSeeder: true, downloaded: 9 };
  it('once, however it is repeated', () => {
    const again = [completed, { ...completed, ...v6 }, { downloaded: 5 }, completed];
    assert.equal(earned([started(), ...again]).completions, 1);
  });
  it('if a leecher becomes a seeder without saying so, but not if it only checked its files', () => {
    assert.equal(earned([started(), stopped(0, { isSeeder: true, downloaded: 9 }), completed]).completions, 1);
    assert.equal(earned([started(), { isSeeder: true }]).completions, 0);
  });
  it('again if the client downloads the content again', () => {
    const run = [
      started(0, later),
      { ...completed, ...later },
      stopped(1, { isSeeder: true, downloaded: 9, ...later }),
    ];
    assert.equal(earned([...run, ...run]).completions, 2);
  });
});

it('seeding counts between the reports of a seeder that was neither stopped nor silent for too long', () => {
  const seeds = (time: number, more: Fields = {}) => ({ time, isSeeder: true, ...more });
  const reports = [
    started(),
    seeds(100),
    seeds(160),
    seeds(160, v6),
    seeds(200, stopped(0)),
    seeds(1_000, started()),
    seeds(1_007),
    seeds(9_000),
  ];
  assert.equal(earned(reports).seconds, 107);
});

it('baselines are bounded in number and age, and those in use stay', () => {
  const others = Array.from({ length: 100 }, (_, at) => [started(0, { client: at + 1 }), up(at)]).flat();
  const { baselines, uploaded } = earned([started(), ...others]);
  assert.deepEqual([baselines.length, uploaded], [MAX_BASELINES, 99]);
  assert.equal(earned([started(), stopped(1), { client: 1, time: 86_400 }]).baselines.length, 1);
});
