import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CommitReport, decodeCommitReport, encodeCommitReport } from './commit-reports.ts';

const id = '01234567-89ab-4def-8123-456789abcdef';
const report: CommitReport = { rule: 'all', leftOut: [id], unsteady: [{ id, cause: 'died', holdMs: 300_000 }] };

test('decodes a report as it was encoded', () => {
  assert.deepEqual(decodeCommitReport(encodeCommitReport(report)), report);
});
