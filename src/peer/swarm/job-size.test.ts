import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { SpeedMeter } from './exchange/speed-meter.ts';
import { ASSUMED_BYTES_PER_SECOND, type JobOwner, JobSize } from './job-size.ts';

const SIZE = ASSUMED_BYTES_PER_SECOND / 10;
const PIECES = 100;

function seeder(bytesPerSecond = Number.POSITIVE_INFINITY) {
  const download = { have: { isFull: true }, info: { size: SIZE, pieceLength: SIZE / PIECES } };
  const owner = { download, sessions: new Map(), uploadLimiter: { bytesPerSecond } };
  const provedLarge = mock.fn();
  const job = new JobSize(owner as unknown as JobOwner, provedLarge);
  const enter = (count = 0) => {
    const upMeter = new SpeedMeter(0);
    owner.sessions.set(upMeter, { upMeter, pieces: { bits: { count } } });
    job.entered();
  };
  return { job, enter, provedLarge };
}

describe('A job needs a swarm', () => {
  it('if the connected and the expected receivers lack more than a second of the link', () => {
    const { job, enter } = seeder();
    job.expect(10);
    for (let i = 0; i < 10; i++) enter();
    assert.equal(job.needsSwarm, false);
    job.expect(11);
    assert.equal(job.needsSwarm, true);
  });

  it('not for pieces that the receivers have already', () => {
    const { job, enter } = seeder();
    for (let i = 0; i < 50; i++) enter(PIECES - 1);
    assert.equal(job.needsSwarm, false);
  });

  it('sooner with a limit on uploads', () => {
    const { job } = seeder(SIZE);
    job.expect(2);
    assert.equal(job.needsSwarm, true);
  });

  it('as soon as the link turns out to be slow', () => {
    const { job, enter, provedLarge } = seeder();
    for (let i = 0; i < 3; i++) enter();
    job.measured(3 * SIZE);
    assert.equal(job.needsSwarm, false);
    job.measured(2 * SIZE);
    job.measured(SIZE);
    assert.equal(provedLarge.mock.callCount(), 1);
    assert.equal(job.needsSwarm, true);
  });
});
