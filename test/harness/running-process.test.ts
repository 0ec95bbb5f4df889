import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RunningProcess } from './running-process.ts';

const FOR_EVER = Number.POSITIVE_INFINITY;
const CONDITIONS = {
  'is false': () => false,
  throws: () => Promise.reject(new Error('connection refused')),
};

for (const [how, condition] of Object.entries(CONDITIONS)) {
  test(`a crash ends the wait for a condition that ${how}, and the error has the signal and the output`, async () => {
    const script = 'process.stdout.write("last words", () => process.kill(process.pid, "SIGKILL"))';
    await using running = new RunningProcess(process.execPath, ['--eval', script]);
    await assert.rejects(running.until('it answers', condition, FOR_EVER), {
      message: 'the process ended with SIGKILL before it answers:\nlast words',
    });
  });
}

test('what a process printed just before its end counts', async () => {
  await using running = new RunningProcess(process.execPath, ['--eval', 'console.log("ready")']);
  await running.ended();
  assert.equal(await running.until('it is ready', () => running.stdout.trim()), 'ready');
});

test('the wait for a line ends with that line, with the process, or at the deadline', async () => {
  const script = 'console.log(\'{"n":1}\'); process.stdin.resume()';
  await using running = new RunningProcess(process.execPath, ['--eval', script], { stdin: 'pipe' });
  const line = (wanted: number, ms?: number) => running.printed(`line ${wanted}`, ({ n }) => n === wanted, ms);
  assert.deepEqual(await line(1), { n: 1 });
  await assert.rejects(line(2, 1), /1 ms passed before line 2/);
  running.kill('SIGKILL');
  await assert.rejects(line(2), /ended with SIGKILL before line 2/);
  assert.deepEqual(await line(1), { n: 1 });
});
