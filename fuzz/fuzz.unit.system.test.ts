import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Random } from '../src/runtime/testing/random.ts';
import { runTarget } from './run-target.ts';
import { shrink } from './shrink.ts';
import type { Target } from './target.ts';
import { TARGETS } from './targets.ts';
import { inputOf, tryInput } from './try-input.ts';
import { Watchdog } from './watchdog.ts';

const QUICK_INPUTS = 300;
/** Samples to try until the parser accepts one. Some samples contain values that it may refuse. */
const MAX_SAMPLES = 200;

/** The same inputs each time, so that a fault nobody has found yet does not fail an unrelated change. `npm run fuzz` tries new ones. */
const SEED = 1;
const watchdog = await Watchdog.start(TARGETS.map(({ name }) => name));
after(() => watchdog[Symbol.asyncDispose]());

for (const target of TARGETS) {
  const { name, quickInputs = QUICK_INPUTS, known = [] } = target;
  test(`${name} accepts or refuses damaged input without any other failure`, async (t) => {
    t.diagnostic(`${quickInputs} inputs`);
    for (const text of known) await tryInput(target, Buffer.from(text, 'latin1'), SEED);
    await runTarget(target, SEED, watchdog, (inputs) => inputs === quickInputs);
    assert.ok(await hasValidSamples(target), 'the parser refuses every sample, so it is hardly tested');
  });
}

async function hasValidSamples(target: Target): Promise<boolean> {
  const random = new Random(SEED);
  for (let left = MAX_SAMPLES; left > 0; left--) {
    if (await tryInput(target, await target.sample(random), SEED)) return true;
  }
  return false;
}

/** Matches an exported parser by its name. */
const PARSER = /^export (?:async )?function (?:parse|decode)[A-Z]\w*\(|^export class \w*Parser\b/m;
test('every parser has a target', () => {
  const src = join(import.meta.dirname, '../src');
  const covered = new Set(TARGETS.flatMap(({ covers }) => covers));
  for (const file of covered) assert.ok(readFileSync(join(src, file)).length > 0);
  const parsers = globSync('**/*.ts', { cwd: src })
    .filter((file) => !/\.(?:test|conformance)\.ts$|(?:^|\/)test-/.test(file))
    .filter((file) => PARSER.test(readFileSync(join(src, file), 'utf8')));
  const missing = parsers.filter((file) => !covered.has(file));
  assert.deepEqual(missing, [], 'name them in `covers` of a target in fuzz/targets/');
});

/** A target whose parser has a fault. */
function faulty(check: Target['check']): Target {
  return { name: 'faulty', covers: [], refusals: [SyntaxError], sample: () => Buffer.from('{"a":[1,2]}'), check };
}

test('faults are found, shortened and repeatable', async () => {
  const throws = faulty((input) => {
    if (input.includes(0x7f)) throw new TypeError('no such byte');
  });
  const isFaulty = (input: Uint8Array) =>
    tryInput(throws, input, 1).then(
      () => false,
      () => true,
    );
  assert.deepEqual(await shrink(Buffer.from('some \x7f text'), isFaulty), Buffer.from('\x7f'));
  assert.deepEqual(await inputOf(throws, 5), await inputOf(throws, 5));

  const refuses = faulty((input) => void JSON.parse(Buffer.from(input).toString()));
  assert.deepEqual(await Promise.all(['{', '{}'].map((text) => tryInput(refuses, Buffer.from(text), 1))), [
    false,
    true,
  ]);

  // Keeps everything, because the garbage collector would hide the cost if it freed memory during a measurement.
  const kept: Buffer[] = [];
  const allocates = faulty(() => void kept.push(Buffer.alloc(2 ** 30)));
  await assert.rejects(tryInput(allocates, Buffer.alloc(1), 1), /1 bytes cost/);
});

test('an endless loop ends the run and names the input', () => {
  const loop = `
    const { Watchdog } = await import(${JSON.stringify(join(import.meta.dirname, 'watchdog.ts'))});
    (await Watchdog.start(['one', 'two'], 100)).begin('two', 7);
    for (;;);`;
  const { signal, stderr } = spawnSync(process.execPath, ['--input-type=module', '--eval', loop], {
    encoding: 'utf8',
    timeout: 120_000,
  });
  assert.equal(signal, 'SIGKILL');
  assert.match(stderr, /^two: endless loop; .* --only two --seed 7 --inputs 1$/m);
});
