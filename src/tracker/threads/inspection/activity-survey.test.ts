import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryLog } from '../../../../test/harness/memory-log.ts';
import { KIND_ACTIVITY_REPORT } from '../../base/messages/forward-messages.ts';
import { decodeReport, encodeReport } from './activity-messages.ts';
import { ActivitySurvey, ROUND_MS } from './activity-survey.ts';

const ACTIVITY = { multicastRequests: 2 ** 40, multicastReplies: 1, prepareIndex: 9, readyIndex: 8, commitIndex: 7 };

function livingLogs(...ids) {
  const logs = MemoryLog.cluster(...ids);
  for (const log of logs) log.members = ids.map((id) => ({ id, alive: true }));
  return logs;
}

test('many callers cause one question per round', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const [one, two] = livingLogs('one', 'two');
  const asked = t.mock.fn(() => ACTIVITY);
  const survey = new ActivitySurvey(one, () => ACTIVITY);
  new ActivitySurvey(two, asked);
  const expected = ['one', 'two'].map((id) => ({ id, ...ACTIVITY }));
  for (let i = 0; i < 5; i++) assert.deepEqual(await survey.ask(), expected);
  assert.equal(asked.mock.callCount(), 1);
  t.mock.timers.tick(ROUND_MS);
  await survey.ask();
  assert.equal(asked.mock.callCount(), 2);
});

test('a member that is silent, or sends a damaged report, is left out', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const [one, faulty] = livingLogs('one', 'faulty', 'silent');
  const asking = new ActivitySurvey(one, () => ACTIVITY).ask();
  faulty.send('one', Uint8Array.of(KIND_ACTIVITY_REPORT, 1, 2));
  await nextTurn();
  t.mock.timers.tick(ROUND_MS);
  assert.deepEqual(await asking, [{ id: 'one', ...ACTIVITY }]);
});

test('a later release may append fields to a report', () => {
  assert.deepEqual(decodeReport(Uint8Array.of(...encodeReport(ACTIVITY), 1, 2)), ACTIVITY);
});
