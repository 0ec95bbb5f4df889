import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RECHECK_WAIT, Sparing, TRIAL_WAIT } from './sparing.ts';

const MB = 1_000_000;
const STEP_MS = 50;

/** Bytes per second that each side could send, and the link or rate that both share. */
interface Speeds {
  readonly web: number;
  readonly neighbours: number;
  readonly link?: number;
  readonly rate?: number;
}

/** A download whose web seeds send nothing while they are spared. Otherwise they get most of a shared bottleneck. */
function download(size = 100_000 * MB) {
  let nowMs = 0;
  let webBytes = 0;
  let neighbourBytes = 0;
  let isRateLimited = false;
  const sparing = new Sparing(nowMs, {
    webBytes: () => webBytes,
    neighbourBytes: () => neighbourBytes,
    bytesLeft: () => size - webBytes - neighbourBytes,
    isRateLimited: () => isRateLimited,
  });
  /** Lets time pass. @returns when the web seeds were spared and used again, counted from this call */
  return (ms: number, { web, neighbours, link = Infinity, rate = Infinity }: Speeds) => {
    const changes = { spared: [] as number[], used: [] as number[] };
    for (let passedMs = STEP_MS; passedMs <= ms; passedMs += STEP_MS) {
      nowMs += STEP_MS;
      const fromWeb = sparing.isSpared ? 0 : Math.min(web, link * 0.8, rate * 0.95);
      const fromNeighbours = Math.min(neighbours, link - fromWeb, rate - fromWeb);
      webBytes += (fromWeb * STEP_MS) / 1_000;
      neighbourBytes += (fromNeighbours * STEP_MS) / 1_000;
      isRateLimited = fromWeb + fromNeighbours >= rate;
      // Without blocks, only the tick calls it.
      const isCalled = fromWeb + fromNeighbours > 0 || nowMs % 1_000 === 0;
      if (isCalled && sparing.update(nowMs)) changes[sparing.isSpared ? 'spared' : 'used'].push(passedMs);
    }
    return changes;
  };
}

const NO_CHANGE = { spared: [], used: [] };
const SPARED_AT_ONCE = { spared: [500], used: [] };
const FASTER = { web: 5 * MB, neighbours: 12 * MB };

describe('Web seeds are spared', () => {
  it('within half a second if neighbours are faster', () => {
    assert.deepEqual(download()(20_000, FASTER), SPARED_AT_ONCE);
  });

  it('as soon as a faster neighbour arrives', () => {
    const pass = download();
    pass(10_000, { ...FASTER, neighbours: 0 });
    assert.deepEqual(pass(10_000, FASTER), { spared: [250], used: [] });
  });

  it('after a few seconds if they send too little for an earlier measurement', () => {
    assert.deepEqual(download()(10_000, { web: 20_000, neighbours: MB }), { spared: [3_250], used: [] });
  });

  it('if neighbours only look slow because both share our link', () => {
    assert.deepEqual(download()(20_000, { web: 50 * MB, neighbours: 50 * MB, link: 6 * MB }), SPARED_AT_ONCE);
  });

  it('while neighbours fill the download rate, even after it was lowered', () => {
    const pass = download();
    assert.deepEqual(pass(5_000, { ...FASTER, rate: 4 * MB }), SPARED_AT_ONCE);
    assert.deepEqual(pass(100_000, { ...FASTER, rate: MB }), NO_CHANGE);
  });

  it('while neighbours fill the download rate, wherever a short gap of theirs falls', () => {
    for (let beforeMs = STEP_MS; beforeMs <= 1_000; beforeMs += STEP_MS) {
      const pass = download();
      pass(5_000, FASTER);
      pass(beforeMs, { ...FASTER, rate: MB });
      assert.deepEqual(pass(100, { ...FASTER, rate: MB, neighbours: MB / 2 }), NO_CHANGE);
      assert.deepEqual(pass(2_000, { ...FASTER, rate: MB }), NO_CHANGE);
    }
  });

  it('if neighbours overtake them before the next trial is due', () => {
    const pass = download();
    pass(2_000, { ...FASTER, neighbours: MB });
    assert.equal(pass(2_000, FASTER).spared.length, 1);
  });
});

describe('Web seeds stay in use', () => {
  it('without neighbours', () => {
    assert.deepEqual(download()(100_000, { web: 5 * MB, neighbours: 0 }), NO_CHANGE);
  });

  it('beside a trickling neighbour, even if they begin late or pause', () => {
    const pass = download();
    for (const web of [0, 5 * MB, 0, 5 * MB]) assert.deepEqual(pass(10_000, { web, neighbours: 50_000 }), NO_CHANGE);
  });

  it('while their speed still grows', () => {
    const pass = download(50 * MB);
    for (const web of [1, 2, 4, 8, 16, 32, 32]) {
      assert.deepEqual(pass(250, { web: web * MB, neighbours: 10 * MB }), NO_CHANGE);
    }
  });

  it('beside slower neighbours in a short download', () => {
    assert.deepEqual(download(300 * MB)(2_000, { web: 100 * MB, neighbours: 40 * MB }), NO_CHANGE);
  });

  it('beside slower neighbours in a long download, except for short trials that become rare', () => {
    const { spared, used } = download()(60_000, { web: 100 * MB, neighbours: 40 * MB });
    assert.deepEqual(
      used.map((ms, i) => ms - spared[i]),
      [750, 750, 750, 750],
    );
    assert.deepEqual(
      spared.slice(1).map((ms, i) => (ms - used[i]) / TRIAL_WAIT.firstMs),
      [1, 2, 4],
    );
  });
});

describe('Spared web seeds are used again', () => {
  for (const [what, neighbours] of Object.entries({ stall: 0, trickle: 50_000 })) {
    it(`within two ticks if the neighbours ${what}`, () => {
      const pass = download();
      pass(5_500, FASTER);
      assert.equal(pass(2_000, { ...FASTER, neighbours }).used.length, 1);
      assert.deepEqual(pass(60_000, { ...FASTER, neighbours }), NO_CHANGE);
    });
  }

  it('within three ticks if the neighbours stall after they have filled the download rate', () => {
    const pass = download();
    pass(5_500, { ...FASTER, rate: MB });
    assert.equal(pass(3_000, { ...FASTER, rate: MB, neighbours: 0 }).used.length, 1);
  });

  it('not for a short gap, nor if the neighbours are only a little slower', () => {
    const pass = download();
    pass(5_000, FASTER);
    assert.deepEqual(pass(300, { ...FASTER, neighbours: 0 }), NO_CHANGE);
    assert.deepEqual(pass(1_200, FASTER), NO_CHANGE);
    assert.deepEqual(pass(10_000, { ...FASTER, neighbours: 4 * MB }), NO_CHANGE);
  });

  it('for a short measurement, less and less often', () => {
    const { spared, used } = download()(240_000, FASTER);
    assert.deepEqual(
      used.map((ms, i) => [(ms - spared[i]) / RECHECK_WAIT.firstMs, spared[i + 1] - ms]),
      [1, 2, 4].map((waits) => [waits, 500]),
    );
  });

  it('permanently if that measurement shows that they have become much faster', () => {
    const pass = download();
    pass(1_000, FASTER);
    assert.deepEqual(pass(60_000, { ...FASTER, web: 120 * MB }), { spared: [], used: [RECHECK_WAIT.firstMs - 500] });
  });
});
