import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AnnouncedTestContent, COMPLETE } from '../testing/test-content.ts';
import { AwaitingCluster } from './awaiting-cluster.ts';

function open() {
  const calls: string[] = [];
  const announce = () => {
    calls.push('announce');
    return {
      changed: () => calls.push('changed'),
      morePeers: () => calls.push('morePeers'),
      stop: async () => calls.push('stop') < 0,
    };
  };
  const content = new AnnouncedTestContent(6_881, { current: COMPLETE });
  const room = { waiting: new Set<AwaitingCluster>(), announce };
  return { calls, content, room, awaiting: new AwaitingCluster(content, content, room) };
}

test('is announced once when a cluster is found, and passes on what follows', async () => {
  const { calls, room, awaiting } = open();
  awaiting.changed();
  awaiting.morePeers();
  assert.deepEqual([calls, awaiting.status.state], [[], 'asking']);
  awaiting.begin();
  awaiting.begin();
  awaiting.changed();
  awaiting.morePeers();
  assert.equal(await awaiting.stop(), false);
  assert.deepEqual([calls, room.waiting.size], [['announce', 'changed', 'morePeers', 'stop'], 0]);
});

test('a content that has stopped is forgotten, and never announced', async () => {
  const { calls, room, awaiting } = open();
  assert.equal(await awaiting.stop(), true);
  awaiting.begin();
  assert.deepEqual([calls, room.waiting.size, awaiting.status.state], [[], 0, 'stopped']);
});

test('a content that becomes incomplete waits no longer, so that its download is counted', () => {
  const { calls, content, awaiting } = open();
  content.current = { ...COMPLETE, left: 1 };
  awaiting.changed();
  assert.deepEqual(calls, ['announce']);
});
