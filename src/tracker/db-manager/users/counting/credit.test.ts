import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EVENT_COMPLETED, EVENT_STARTED, EVENT_STOPPED } from '../../../../bittorrent/bep15.ts';
import type { Report } from '../../../base/log/reports.ts';
import {
  type Baseline,
  LATE_SECONDS,
  MAX_BASELINES,
  packBaselines,
  unpackBaselines,
} from '../../../state/users/baseline.ts';
import { clientDigest } from '../../../state/users/peer-ids.ts';
import { reportOf, UNIX_START } from '../../../testing/memory-users.ts';
import { creditAtLevel3 } from '../level-3/credit.ts';
import { credit } from './credit.ts';
import type { Gap } from './first-report.ts';

type Fields = Partial<Report>;
const up = (uploaded: number, more: Fields = {}): Fields => ({ uploaded, ...more });
const started = (uploaded = 0, more: Fields = {}) => up(uploaded, { event: EVENT_STARTED, ...more });
const stopped = (uploaded: number, more: Fields = {}) => up(uploaded, { event: EVENT_STOPPED, ...more });
const v6 = { isIpv6: true };
const second = { secondHash: 'b'.repeat(20) };
const later = { time: LATE_SECONDS + 1 };

/** Applies reports, and packs the baselines after each one, as the tables do. */
function earned(reports: readonly Fields[], gap?: Gap) {
  let baselines: Baseline[] = [];
  const sums = { uploaded: 0, downloaded: 0, completions: 0, seconds: 0, implausible: 0 };
  for (const report of reports.map(reportOf)) {
    const lost = gap !== undefined && report.time >= gap.to ? gap : undefined;
    const each = report.peerId === '' ? creditAtLevel3(baselines, report) : credit(baselines, report, lost);
    baselines = unpackBaselines(packBaselines(baselines));
    sums.uploaded += each.uploaded;
    sums.downloaded += each.downloaded;
    sums.completions += each.completions;
    sums.seconds += report.time - each.seedingSince + each.outageSeconds;
    sums.implausible += each.implausibleUpload + each.implausibleDownload;
  }
  return { ...sums, baselines };
}

/** Checks each case with its numbers as uploads, and as downloads. */
function countsBytes(cases: Record<string, [bytes: number, reports: Fields[]]>, gap?: Gap): void {
  for (const [name, [bytes, reports]] of Object.entries(cases)) {
    it(name, () => {
      assert.equal(earned(reports, gap).uploaded, bytes);
      const downloads = reports.map((report) => ({ ...report, uploaded: 0, downloaded: report.uploaded as number }));
      assert.equal(earned(downloads, gap).downloaded, bytes);
    });
  }
}

describe('bytes count once', () => {
  countsBytes({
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
    'if the client returns with another peer ID': [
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
    'if `key` changes with every report': [
      250,
      [started(), up(100), up(200), stopped(250)].map((each, tag) => ({ ...each, tag })),
    ],
    'if each IP version has its own `key`': [
      200,
      [started(), up(100), started(0, { ...v6, tag: 1 }), up(100, { ...v6, tag: 1 }), up(200)],
    ],
    'if `started` is repeated with a `key` that always changes': [
      110,
      [started(), up(100, { tag: 1 }), started(0, { tag: 2 }), up(110, { tag: 3 })],
    ],
    'if it starts again soon with a new `key`': [
      210,
      [started(), up(100), started(0, { tag: 1 }), up(110, { tag: 1 })],
    ],
    'if it announces two hashes': [
      350,
      [
        started(),
        up(100),
        started(0, second),
        up(90, second),
        stopped(200),
        stopped(200, second),
        started(0, second),
        up(50),
        started(),
        up(150, second),
      ],
    ],
    'if it moves, and sends `started` with its current counters': [
      200,
      [started(), up(100), started(150, later), up(200, later)],
    ],
    'if a few bytes arrive after `stopped`, and its counters continue': [
      130,
      [started(), stopped(100), started(103), up(130)],
    ],
  });

  it('if a whole short download is repeated, but not if the next run loads as much again', () => {
    const run = (left: number) => [started(0, { left }), stopped(0, { downloaded: 100, left: left - 100 })];
    assert.equal(earned([...run(900), ...run(900), ...run(900), ...run(800)]).downloaded, 200);
    assert.equal(earned([...run(900), ...run(800), ...run(700)]).downloaded, 300);
  });

  it('if the last report of a seeder is repeated after it has lost pieces and started again', () => {
    for (const downloaded of [0, 600]) {
      const last = stopped(100, { downloaded, left: 0 });
      const sums = earned([started(), last, started(0, { left: 20 }), last, up(5, { downloaded: 20, left: 0 })]);
      assert.deepEqual([sums.uploaded, sums.downloaded], [105, downloaded + 20]);
    }
  });

  it('if the `stopped` of a download arrives after the next run has made progress', () => {
    const down = (downloaded: number, left: number, more: Fields = {}) => ({ downloaded, left, ...more });
    const first = [down(0, 900, started()), down(500, 400)];
    const second = [down(0, 300, started()), down(100, 200), down(600, 300, stopped(0)), down(300, 0)];
    assert.equal(earned([...first, ...second]).downloaded, 900);
  });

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

describe('a new run counts from zero', () => {
  countsBytes({
    'if its `started` is late and lower': [160, [started(), stopped(100), started(40), up(60)]],
    'if its `started` is late and higher': [260, [started(), stopped(100), started(150), started(150), up(160)]],
    'if `stopped` was lost too': [260, [started(), up(100), started(40, { time: 60 }), up(160, { time: 60 })]],
    'but not again if that `started` is repeated after the run': [
      160,
      [started(), stopped(100), started(40), stopped(60), started(40)],
    ],
  });

  const down = (downloaded: number, left: number, more: Fields = {}) => ({ downloaded, left, ...more });
  const [start, stop] = [{ event: EVENT_STARTED }, { event: EVENT_STOPPED }];
  const firstRuns = { 'after `stopped`': stop, 'without `stopped`': {} };
  for (const [name, end] of Object.entries(firstRuns)) {
    it(`if \`left\` shows it, ${name}`, () => {
      for (const first of [100, 290, 300, 310, 500]) {
        const before = [down(0, 600, start), down(first, 600 - first, end)];
        const resumed = earned([...before, down(600 - first, 0, start), down(600 - first, 0, stop)]);
        const continued = earned([...before, down(600, 0, start), down(600, 0, stop)]);
        const late = earned([...before, down(0, 600 - first, start), down(600 - first, 0, stop)]);
        const totals = [resumed, continued, ...(end === stop ? [late] : [])].map(({ downloaded }) => downloaded);
        assert.deepEqual(
          totals,
          totals.map(() => 600),
          `after ${first} bytes`,
        );
      }
    });
  }

  it('if the program resumes its download with a new peer ID, but not if another one moves over', () => {
    const before = [down(0, 600, start), down(200, 400, stop)];
    assert.equal(earned([...before, down(400, 0, { ...start, client: 1 })]).downloaded, 600);
    assert.equal(earned([...before, down(400, 0, { ...start, peerId: 'z'.repeat(20) })]).downloaded, 200);
    assert.equal(earned([down(0, 600, start), down(200, 400), down(400, 0, { ...start, client: 1 })]).downloaded, 200);
    assert.equal(earned([down(0, 0, start), down(0, 0, stop), down(600, 0, { ...start, client: 1 })]).downloaded, 0);
  });

  describe('after a restore', () => {
    const after = { time: 2_000 };
    countsBytes(
      {
        'if the client is not in the backup': [150, [up(100, after), up(150, after)]],
        'if it has restarted since': [160, [started(), up(100), up(40, after), up(60, after)]],
        'if it had stopped': [250, [started(), stopped(100), up(150, after)]],
        'but not if it has kept running': [150, [started(), up(100), up(150, after), up(20, after)]],
        'but not if it appears after two intervals': [50, [up(100, { time: 9_000 }), up(150, { time: 9_000 })]],
        'but not if it cannot have got its counters since the backup': [0, [up(2 ** 46, after)]],
      },
      { from: 10, to: 1_000 },
    );
  });
});

describe('bytes count once in the sequences of real clients', () => {
  /** The tracker was dead for this long, and has a new term. */
  const after = (seconds: number, more: Fields = {}) => ({ term: 77, unixTime: UNIX_START + seconds, ...more });
  const named = (program: string, id: number, tag: number, more: Fields = {}) => ({
    peerId: `${program}${id}`.padEnd(20, '-'),
    address: 'home!!',
    tag,
    ...more,
  });
  const KEY = 7;
  const tr = (id: number, more: Fields = {}) => named('-TR3000-', id, KEY, more);
  const lt = (id: number, more: Fields = {}) => named('-LT2080-', id, id, more);
  const rt = named('-lt0D80-', 1, KEY);
  const elsewhere = { address: 'away!!' };

  countsBytes({
    'libtorrent pauses and resumes during a short outage': [
      260,
      [started(), up(100), started(40, after(3)), up(160, after(4))],
    ],
    'libtorrent opens its port again during an outage': [160, [started(), up(100), started(140, after(60)), up(160)]],
    'rTorrent replaces its failed `started` by a regular announce': [
      260,
      [started(0, rt), up(100, rt), up(40, after(60, rt)), up(160, after(60, rt))],
    ],
    'rTorrent does so after `stopped`': [250, [started(0, rt), stopped(100, rt), up(150, after(60, rt))]],
    'a failover reorders two of its reports': [
      110,
      [started(0, rt), up(100, rt), up(40, after(3, rt)), up(110, after(3, rt))],
    ],
    'an old report of another program is repeated after an outage': [
      110,
      [started(), up(100), up(40, after(60)), up(110, after(60))],
    ],
    'Transmission repeats `stopped` with its next peer ID': [
      180,
      [started(0, tr(1)), up(100, tr(1)), stopped(130, tr(2, after(9))), started(0, tr(3)), up(50, tr(3))],
    ],
    'Transmission does so, and the first `stopped` arrives too': [
      130,
      [started(0, tr(1)), up(100, tr(1)), stopped(130, tr(2)), stopped(120, tr(1))],
    ],
    'Transmission does so, because only the reply was lost': [
      100,
      [started(0, tr(1)), stopped(100, tr(1)), stopped(100, tr(2, after(9)))],
    ],
    'Transmission pauses a run whose `started` has failed': [
      290,
      [started(0, tr(1)), stopped(100, tr(1)), stopped(40, tr(2)), stopped(150, tr(3))],
    ],
    'a second Transmission moves over from another tracker': [
      100,
      [started(0, tr(1)), up(100, tr(1)), up(500, tr(2, { tag: 8, ...elsewhere }))],
    ],
    'a program is restarted during an outage': [
      140,
      [started(0, lt(1)), stopped(100, lt(1)), started(40, lt(2, after(9, elsewhere)))],
    ],
    'a program crashes during an outage, and its first report from the same place is `stopped`': [
      250,
      [started(0, tr(1)), up(100, tr(1)), stopped(150, tr(2, after(9, { tag: 8 })))],
    ],
    'a second client moves over after an outage, while the first is present': [
      100,
      [started(0, lt(1)), up(100, lt(1)), started(500, lt(2, after(9, elsewhere)))],
    ],
    'a second client moves over long after the first has left': [
      100,
      [started(0, lt(1)), stopped(100, lt(1)), started(500, lt(2, after(9_000, { time: 9_000 })))],
    ],
  });

  countsBytes(
    {
      'Transmission has resumed since a backup': [
        250,
        [started(0, tr(1)), up(100, tr(1)), up(150, tr(2, { time: 99 }))],
      ],
    },
    { from: 10, to: 20 },
  );

  it('Transmission completes a download, and says so with its next peer ID', () => {
    const [complete, repeated] = [{ event: EVENT_COMPLETED }, { event: EVENT_STOPPED }].map((each) =>
      tr(2, { ...each, downloaded: 600, left: 0, isSeeder: true }),
    );
    const before = [started(0, tr(1, { left: 600 })), tr(1, { downloaded: 200, left: 400 })];
    const { downloaded, completions } = earned([...before, complete, repeated]);
    assert.deepEqual([downloaded, completions], [600, 1]);
  });
});

describe('a counter that no link could reach', () => {
  const [ABSURD, JUMP] = [Number.MAX_SAFE_INTEGER, 2 ** 42];
  countsBytes({
    'is ignored': [300, [started(), up(100), up(ABSURD), up(ABSURD), up(300)]],
    'is ignored also after a long silence': [
      300,
      [started(), up(100), up(ABSURD, { time: 1e6 }), up(300, { time: 1e6 })],
    ],
    'is ignored in the first report': [200, [started(ABSURD), up(100), up(300)]],
    'is ignored in the first report of a later run': [
      150,
      [started(), stopped(100), started(), started(ABSURD), up(50)],
    ],
    'is left out if the client continues from it': [
      150,
      [started(), up(100), up(JUMP), up(JUMP + 50, { time: 1_800 })],
    ],
    'does not become true by waiting': [100, [started(), up(100), up(JUMP), up(JUMP, { time: 1_800 })]],
    'may be true after enough time': [JUMP, [started(), up(JUMP, { time: 1_800 })]],
  });

  it('is reported once, and the other counter still counts', () => {
    const jumped = up(JUMP, { downloaded: 7 });
    const { uploaded, downloaded, implausible } = earned([started(), up(100), jumped, jumped]);
    assert.deepEqual([uploaded, downloaded, implausible], [100, 7, JUMP - 100]);
  });
});

describe('while cluster time stands still, seeding', () => {
  const seeds = (time: number, wall: number, term: number, client = 0) => ({
    time,
    unixTime: UNIX_START + wall,
    term,
    client,
    isSeeder: true,
  });
  it('counts', () => assert.equal(earned([seeds(0, 0, 1), seeds(10, 900, 2), seeds(20, 910, 2)]).seconds, 910));
  it('counts for one client of a user', () => {
    assert.equal(earned([seeds(0, 0, 1), seeds(0, 0, 1, 1), seeds(0, 900, 2), seeds(0, 900, 2, 1)]).seconds, 900);
  });
  it('does not count beyond two intervals', () =>
    assert.equal(earned([seeds(0, 0, 1), seeds(10, 3_601, 2)]).seconds, 10));
  it('gains nothing from a wall clock that is changed, and loses nothing', () => {
    assert.equal(earned([seeds(0, 0, 1), seeds(10, 900, 1), seeds(20, -5_000, 2)]).seconds, 20);
  });
});

describe('baselines of level 3 continue', () => {
  const { peerId } = reportOf({});
  const old = (fields: Fields, key: number, id = peerId) => ({ ...fields, peerId: '', client: clientDigest(id, key) });
  countsBytes({
    'with the same `key`': [150, [old(started(), 7), old(up(100), 7), up(150, { tag: 7 })]],
    'with any other `key`': [150, [old(started(), -7), old(up(100), -7), up(150, { tag: 8 })]],
    'from the last `key`, without what level 3 missed': [
      50,
      [old(started(), 1), old(up(40), 2), old(up(100), 3), up(150)],
    ],
    'from the last run': [150, [old(started(), 1), old(up(100), 1), old(started(), 2), old(up(10), 2), up(50)]],
    'from the higher one of two IP versions': [
      110 + 100 + 10,
      [old(started(), 1), old(started(0, v6), 2), old(up(110), 1), old(up(100, v6), 2), up(120)],
    ],
    'after `stopped`': [140, [old(started(), 1), old(stopped(100), 1), started(40)]],
    'only for their own peer ID': [100, [old(started(), 1, 'z'.repeat(20)), old(up(100), 1, 'z'.repeat(20)), up(150)]],
  });

  it('with their seeding time', () => {
    assert.equal(earned([old({ isSeeder: true }, 1), { isSeeder: true, time: 60 }]).seconds, 60);
  });
});
