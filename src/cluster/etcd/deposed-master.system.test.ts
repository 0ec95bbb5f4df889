import assert from 'node:assert/strict';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { join as pathOf } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { EtcdNodes } from '../../../test/harness/etcd-nodes.ts';
import { missingPrograms } from '../../../test/harness/programs.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { DEADLINE_MS, waitFor } from '../../runtime/testing/wait-for.ts';
import { SnapshotFiles } from '../engine/snapshot-files.ts';
import { until } from '../raft/testing/test-cluster.ts';
import { Contact } from './contact.ts';
import { EtcdClient, now } from './etcd-client.ts';
import { Housekeeping } from './housekeeping.ts';
import { put, read, transaction } from './key-value.ts';
import { Keys } from './keys.ts';
import { ANSWER_MS, type LogEnd, Mastership } from './mastership.ts';
import { formatHead, lastOf, NO_LOG } from './records.ts';

const logger = new Logger(SILENT, 'test');

describe('a master on etcd that was replaced', { skip: missingPrograms('etcd') }, () => {
  let etcd: EtcdNodes;
  let client: EtcdClient;
  let count = 0;
  before(async () => {
    etcd = await EtcdNodes.start();
    client = new EtcdClient({ urls: etcd.urls }, new Contact(logger, now));
  });
  after(async () => {
    client.close();
    await etcd.close();
  });

  /** Returns the master of a new cluster and another instance. Both know the whole log. */
  async function pair(t: TestContext) {
    const keys = new Keys(`cluster-${count++}`);
    const end: LogEnd = { head: { ...NO_LOG, bytes: 1_000 } };
    const { revision } = await transaction(client, [], [put(keys.head, formatHead(end.head))]);
    const join = async (member: string) => {
      const { reply } = await client.call<{ ID: string }>('lease/grant', { TTL: '60' });
      const self = { member, boot: 1, nonce: 1 };
      let answersUntil = 0;
      const mastership = new Mastership({
        client,
        keys,
        self,
        end,
        lease: () => reply.ID,
        isFit: () => true,
        mayChallenge: () => true,
        answerUntil: (until) => {
          answersUntil = until;
        },
        onChange: () => {},
        onTerm: (record) => {
          end.head = { index: lastOf(record), term: record.term, bytes: record.logBytes };
        },
        onBehind: () => {},
      });
      t.after(() => mastership.close());
      mastership.heard(undefined, revision);
      await until(() => {
        mastership.tick();
        return mastership.master !== undefined;
      }, 'there is a master');
      const mayAnswer = () => {
        mastership.tick();
        return now() < answersUntil;
      };
      return { mastership, self, lease: reply.ID, mayAnswer };
    };
    return { keys, end, join, first: await join('a'), second: await join('b') };
  }

  it('does not finish its snapshot in the name of the next one', async (t) => {
    const { keys, end, first, second } = await pair(t);
    const log = pathOf(temporaryFolder(), 'log');
    let wasReplaced = false;
    const housekeeping = new Housekeeping({
      client,
      keys,
      end,
      mastership: first.mastership,
      files: new SnapshotFiles(temporaryFolder(), 0),
      make: async (path) => {
        writeFileSync(path, 'tables');
        wasReplaced = await first.mastership.handOver(second.self, second.lease);
        return end.head.index;
      },
      newest: () => undefined,
      keepLogBytes: 0,
      logger: new Logger({ level: 'info', format: 'text', fd: openSync(log, 'a') }, 'cluster'),
    });
    housekeeping.tick();
    await until(() => readFileSync(log, 'utf8') !== '', 'it has ended');
    assert.ok(wasReplaced);
    assert.match(readFileSync(log, 'utf8'), /another instance is the master now/);
    const { from, to } = keys.snapshots;
    const { read: found } = await transaction(client, [], [read(keys.snapshot), read(from, to)]);
    assert.deepEqual(found, [[], []]);
  });

  it('answers alone until its time is over, even if several others follow it before it hears of its end', async (t) => {
    let clockMs = Math.ceil(now());
    t.mock.method(process.hrtime, 'bigint', () => BigInt(clockMs) * 1_000_000n);
    const { keys, join, first, second } = await pair(t);
    const third = await join('c');
    const tell = async (...members: (typeof first)[]) => {
      const { read: found, revision } = await transaction(client, [], [read(keys.master)]);
      for (const { mastership } of members) mastership.heard(found[0][0]?.value.toString(), revision);
    };
    const answering = () =>
      [first, second, third].filter(({ mayAnswer }) => mayAnswer()).map(({ self }) => self.member);
    // By now, all have waited for any master before the first one.
    clockMs += 2 * ANSWER_MS;
    await first.mastership.confirm(DEADLINE_MS);
    assert.deepEqual(answering(), ['a']);

    await client.call('lease/revoke', { ID: first.lease }, DEADLINE_MS);
    await tell(second);
    await until(() => second.mastership.isMaster, 'the second one is the master');
    await tell(third);
    assert.deepEqual(answering(), ['a']);
    assert.ok(await second.mastership.handOver(third.self, third.lease));
    await tell(third);
    clockMs += ANSWER_MS - 1;
    await third.mastership.confirm(DEADLINE_MS);
    assert.deepEqual(answering(), ['a']);
    clockMs += 1;
    assert.deepEqual(answering(), []);
    clockMs += ANSWER_MS / 10;
    assert.deepEqual(answering(), ['c']);
  });

  describe('by a challenge', () => {
    /** Returns a pair whose master answers and is challenged. The clock stands still until `decide` is called. */
    async function challenged(t: TestContext) {
      let clockMs = Math.ceil(now());
      t.mock.method(process.hrtime, 'bigint', () => BigInt(clockMs) * 1_000_000n);
      const both = await pair(t);
      const { keys, first, second } = both;
      await first.mastership.confirm(DEADLINE_MS);
      assert.equal(first.mayAnswer(), true);
      const ended = second.mastership.challenge();
      await waitFor('the challenge', async () => {
        const { read: found } = await transaction(client, [], [read(keys.challenge)]);
        return found[0].length > 0;
      });
      const decide = async (...others: Promise<void>[]) => {
        const clock = setInterval(() => (clockMs += 10), 5);
        await Promise.all([ended, ...others]);
        clearInterval(clock);
      };
      return { ...both, decide };
    }

    it('has stopped answering when the challenger wins, which waits no further', async (t) => {
      const { first, second, decide } = await challenged(t);
      await decide();
      assert.equal(first.mayAnswer(), false);
      await second.mastership.confirm(DEADLINE_MS);
      assert.equal(second.mayAnswer(), true);
    });

    it('is replaced by one of several challengers', async (t) => {
      const { join, second, decide } = await challenged(t);
      const third = await join('c');
      await decide(third.mastership.challenge());
      assert.notEqual(second.mastership.isMaster, third.mastership.isMaster);
    });

    it('stays if it asks for a confirmation in time, even if another challenge follows', async (t) => {
      const { keys, first, second, decide } = await challenged(t);
      await first.mastership.confirm(DEADLINE_MS);
      await transaction(client, [], [put(keys.challenge, 'c')]);
      await decide();
      assert.equal(second.mastership.master, 'a');
    });

    it('stays if it writes to the log in time', async (t) => {
      const { keys, end, second, decide } = await challenged(t);
      end.head = { ...end.head, index: end.head.index + 1 };
      await transaction(client, [], [put(keys.head, formatHead(end.head))]);
      await decide();
      assert.equal(second.mastership.master, 'a');
    });
  });

  it('cannot hand over any more', async (t) => {
    const { keys, first, second } = await pair(t);
    assert.ok(await first.mastership.handOver(second.self, second.lease));
    assert.equal(await first.mastership.handOver(first.self, first.lease), false);
    const { read: found } = await transaction(client, [], [read(keys.master)]);
    assert.equal(JSON.parse(found[0][0].value.toString()).member, second.self.member);
  });
});
