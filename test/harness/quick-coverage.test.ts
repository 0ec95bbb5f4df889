// A costly test may move to the system tier. If it is named here, another quick test must take its place.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT, testFiles } from '../tiers.ts';

const TRANSCRIPTS = 'src/cluster/consensus/transcripts.test.ts';
const SIMULATION = 'sim/sim.test.ts';
const REAL_PROCESSES = 'test/smoke/failover.test.ts';

const COMPONENTS = {
  'Peer Info Sender': ['src/tracker/answering/peer-info-sender.test.ts'],
  'DB Manager (tracker)': [
    'src/tracker/db-manager/tables/database-writer.test.ts',
    'src/tracker/db-manager/tables/tables-answers.test.ts',
  ],
  'Master Consensus System': [TRANSCRIPTS],
  'Slave Consensus System': [TRANSCRIPTS],
  'DB Fault Tolerance System (master and slave)': ['src/tracker/db-manager/tables/database-follower.test.ts'],
  'Master Election System': [TRANSCRIPTS],
  'Cluster Fault Tolerance System': ['src/cluster/fault-tolerance/failure-detector.test.ts'],
  'Peer Info Requester': ['src/peer/discovery/content-presence.test.ts', REAL_PROCESSES],
  'Download Manager': ['src/peer/content/download-manager.test.ts'],
  'DB Manager (peer)': ['src/peer/store/database/database.test.ts'],
  'Graphical interface': ['web/src/live/cluster-state.test.ts', 'web/src/peer/live/peer-state.test.ts'],
};
const WHOLE_SYSTEM = {
  'seeds of the consensus simulation': [SIMULATION],
  'a real failover and a real download': [REAL_PROCESSES],
};

test('the components here are those of the architecture', () => {
  const page = readFileSync(join(ROOT, 'docs/ARCHITECTURE.md'), 'utf8');
  const [, rows] = /^\| component \|.*\n.*\n((?:\|.*\n)+)/m.exec(page)!;
  assert.deepEqual(Object.keys(COMPONENTS), rows.match(/(?<=^\| ).+?(?= \|)/gm));
});

test('the quick tier covers each component, the simulation, a failover and a download', () => {
  const quick = testFiles('quick');
  for (const [subject, files] of Object.entries({ ...COMPONENTS, ...WHOLE_SYSTEM })) {
    for (const file of files) assert.ok(quick.includes(file), `${file} is no quick test; name one for: ${subject}`);
  }
});
