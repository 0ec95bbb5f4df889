import { getHeapStatistics } from 'node:v8';
import { Random } from '../src/runtime/testing/random.ts';
import { MAX_INPUT_BYTES, mutate } from './mutate.ts';
import { exactBytes } from './odd-values.ts';
import type { Target } from './target.ts';

/** Limits for one input: a fixed part plus a part per byte. They are generous, because real faults exceed them by far. */
const CPU_MS = { all: 200, perByte: 0.02 };
const MEMORY_BYTES = { all: 64 * 1024 * 1024, perByte: 2_048 };
/** The garbage collector may distort one measurement, but not all of them. */
const MEASUREMENTS = 4;

/** Returns the input for a seed: a valid input, a damaged one, or random bytes. */
export async function inputOf(target: Target, seed: number): Promise<Uint8Array> {
  const random = new Random(seed);
  if (random.chance(0.03)) return exactBytes(random, random.integer(0, random.chance(0.1) ? MAX_INPUT_BYTES : 200));
  const sample = await target.sample(random);
  if (random.chance(0.2)) return sample;
  return mutate(sample, await target.sample(random), target.tokens ?? [], random);
}

/**
 * Parses one input.
 * @returns whether the parser accepted it
 * @throws any error that the parser should not throw, a failed assertion about its result, or a cost above the limits
 */
export async function tryInput(target: Target, input: Uint8Array, seed: number): Promise<boolean> {
  let leastMs = Number.POSITIVE_INFINITY;
  let leastBytes = Number.POSITIVE_INFINITY;
  for (let measurement = 0; measurement < MEASUREMENTS; measurement++) {
    const startBytes = memory();
    const startCpu = process.threadCpuUsage();
    const accepted = await isAccepted(target, input, new Random(seed));
    const { user, system } = process.threadCpuUsage(startCpu);
    leastMs = Math.min(leastMs, (user + system) / 1_000);
    leastBytes = Math.min(leastBytes, memory() - startBytes);
    const isCheap = leastMs <= CPU_MS.all + CPU_MS.perByte * input.length;
    if (isCheap && leastBytes <= MEMORY_BYTES.all + MEMORY_BYTES.perByte * input.length) return accepted;
  }
  throw new Error(
    `${input.length} bytes cost ${Math.round(leastMs)} ms and ${Math.round(leastBytes / 2 ** 20)} MiB at every attempt`,
  );
}

async function isAccepted(target: Target, input: Uint8Array, random: Random): Promise<boolean> {
  try {
    await target.check(input, random);
    return true;
  } catch (error) {
    if (target.refusals.some((refusal) => error instanceof refusal)) return false;
    throw error;
  }
}

function memory(): number {
  const { used_heap_size, external_memory } = getHeapStatistics();
  return used_heap_size + external_memory;
}
