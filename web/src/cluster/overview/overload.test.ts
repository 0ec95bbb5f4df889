import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Sample } from '../../../../src/api/event-schemas.ts';
import { peakOfKernelDrops, peakOfRefusedHttps } from './overload.ts';

const sample = (seconds: number, droppedByKernel = 0) =>
  ({ at: seconds * 1_000, droppedByKernel, httpsRefused: 0 }) as Sample;

test('warns for a minute after the kernel has dropped requests', () => {
  assert.equal(peakOfKernelDrops([sample(1, 900), sample(2, 40), sample(60, 0)]), 900);
  assert.equal(peakOfKernelDrops([sample(1, 900), sample(61, 0)]), undefined);
});

test('does not warn about a single datagram, or without samples', () => {
  for (const samples of [[sample(1, 1)], []]) assert.equal(peakOfKernelDrops(samples), undefined);
});

test('warns for a minute after a single refused HTTPS connection', () => {
  const refusing = { at: 1_000, httpsRefused: 1 } as Sample;
  assert.equal(peakOfRefusedHttps([refusing, sample(60)]), 1);
  assert.equal(peakOfRefusedHttps([refusing, sample(61)]), undefined);
});
