import assert from 'node:assert/strict';
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { chooseBenchmark } from './catalog.ts';

test('--help lists every benchmark of this folder, within 80 columns', () => {
  const files = globSync('*.ts', { cwd: import.meta.dirname });
  const benchmarks = files.filter((file) => /^await runBenchmark\(/m.test(read(file)));
  const { status, stdout } = run('main.ts', '--help');
  assert.equal(status, 0);
  const listed = stdout.match(/(?<=^ {2})\S+/gm) ?? [];
  assert.deepEqual(listed.toSorted(), benchmarks.map((file) => basename(file, '.ts')).sort());
  assert.doesNotMatch(stdout, /.{81}/);
});

test('a benchmark gets the arguments after its name', () => {
  assert.deepEqual(chooseBenchmark(['cost', 'idle', '--json']), { name: 'cost', args: ['idle', '--json'] });
});

test('without a name, the benchmark of one tracker gets all arguments', () => {
  assert.deepEqual(chooseBenchmark([]), { name: 'tracker', args: [] });
  assert.deepEqual(chooseBenchmark(['--data', 'cost']), { name: 'tracker', args: ['--data', 'cost'] });
});

test('an unknown name is wrong usage, even if a helper has that name', () => {
  const { status, stderr } = run('main.ts', 'median');
  assert.equal(status, 2);
  assert.equal(stderr, "bench: no benchmark is named 'median'. List them with: npm run bench -- --help\n");
});

test('NAME --help shows the options and measures nothing, as does the file itself', () => {
  const { status, stdout } = run('main.ts', 'tracker', '--help');
  assert.equal(status, 0);
  assert.match(stdout, /^usage: npm run bench -- tracker \[options\]\n.*--rounds N/s);
  assert.doesNotMatch(stdout, /^measured:/m);
  assert.equal(run('tracker.ts', '--help').stdout, stdout);
});

test("the exit code is the benchmark's own", () => {
  const { status, stderr } = run('main.ts', '--rounds', 'many');
  assert.equal(status, 2);
  assert.match(stderr, /^bench: --rounds: 'many' is not/);
});

function read(file: string): string {
  return readFileSync(join(import.meta.dirname, file), 'utf8');
}

function run(file: string, ...args: string[]): SpawnSyncReturns<string> {
  return spawnSync(process.execPath, [join(import.meta.dirname, file), ...args], { encoding: 'utf8', timeout: 60_000 });
}
