import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  announceQuery,
  bencodedBody,
  failureReason,
  readAnnounceReply,
  scrapeQuery,
} from '../../../test/harness/http-tracker.ts';
import { MemoryLog } from '../../../test/harness/memory-log.ts';
import { newInfoHash } from '../../../test/harness/udp-client.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { NotMasterError, RemovalError, UncertainError } from '../../cluster/replicated-log.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { COUNTER } from '../base/counters.ts';
import { ADMISSION_ALLOW, ADMISSION_DENY } from '../base/log/operations.ts';
import { decodeRequest, encodeRequest, type Outcome } from '../base/messages/forward-messages.ts';
import { TestInstance } from '../testing/test-cluster.ts';

const IP = [127, 0, 0, 7];

/** An instance that is asked by HTTP. */
class Instance extends TestInstance {
  readonly admin = this.service.admin;

  async announce(infoHash: Uint8Array, port: number): Promise<Outcome> {
    return this.service.http.reply({ type: 'http', path: '/announce', query: announceQuery(infoHash, port), ip: IP });
  }

  async scrape(infoHash: Uint8Array): Promise<Outcome> {
    return this.service.http.reply({ type: 'http', path: '/scrape', query: scrapeQuery([infoHash]), ip: IP });
  }
}

/** Returns a cluster whose instances apply everything the master proposes, unless the test delays one of them. */
function cluster(): {
  instances: readonly [Instance, Instance, Instance];
  elect: (master: Instance | undefined) => void;
} {
  const [one, two, three] = MemoryLog.cluster('one', 'two', 'three');
  const instances = [new Instance(one), new Instance(two), new Instance(three)] as const;
  let index = 0;
  for (const { log } of instances) {
    log.decide = async () => {
      index++;
      for (const each of instances) each.apply(index, log.proposed[log.proposed.length - 1]);
    };
  }
  return {
    instances,
    elect: (master) => {
      for (const { log } of instances) log.setMaster(master?.log.self);
    },
  };
}

/** Requests are held for two seconds. The clock stands still, so that none becomes late unless a test wants that. */
const clock = { now: 0 };
performance.now = () => clock.now;

const asReply = ({ status, body }: Outcome) => ({
  status,
  headers: new Map<string, string>(),
  body: Buffer.from(body),
});
const problem = ({ body }: Outcome): { code: string; message: string } => JSON.parse(Buffer.from(body).toString());

describe('an HTTP request', () => {
  test('gets the same answer at the master and at a slave', async () => {
    const { instances, elect } = cluster();
    const [master, slave] = instances;
    elect(master);
    const infoHash = newInfoHash();
    const first = readAnnounceReply(asReply(await slave.announce(infoHash, 1)), 4);
    assert.deepEqual([first.leechers, first.peers], [1, []]);
    const expected = await master.announce(infoHash, 2);
    assert.deepEqual(readAnnounceReply(asReply(expected), 4).peers, [{ host: '127.0.0.7', port: 1 }]);
    assert.deepEqual(await slave.announce(infoHash, 2), expected);
    assert.deepEqual(await slave.scrape(infoHash), await master.scrape(infoHash));
    assert.equal(slave.counters[COUNTER.httpForwarded], 3);
    assert.equal(slave.counters[COUNTER.httpAnnounces], 0);
    assert.equal(master.counters[COUNTER.httpForwarded], 0);
  });

  test('is held while there is no master, and answered by the next one', async () => {
    const { instances, elect } = cluster();
    const infoHash = newInfoHash();
    const asked = instances.map((instance, at) => instance.announce(infoHash, at + 1));
    elect(instances[1]);
    const replies = (await Promise.all(asked)).map((outcome) => readAnnounceReply(asReply(outcome), 4));
    assert.equal(Math.max(...replies.map(({ leechers }) => leechers)), instances.length);
  });

  test('that the master did not answer before it was replaced is sent to the next one', async () => {
    const { instances, elect } = cluster();
    const [master, slave, next] = instances;
    elect(master);
    master.log.connected = false;
    const asked = slave.announce(newInfoHash(), 1);
    elect(undefined);
    elect(next);
    assert.equal(readAnnounceReply(asReply(await asked), 4).leechers, 1);
    assert.equal(next.log.proposed.length, 1);
  });

  test('that reached a master after its lease ended is answered when it has a lease again', async () => {
    const { instances, elect } = cluster();
    const [master, slave] = instances;
    elect(master);
    master.log.setMayAnswer(false);
    const infoHash = newInfoHash();
    const asked = [slave.announce(infoHash, 1), master.announce(infoHash, 2)];
    await waitFor('the slave to have asked', () => slave.counters[COUNTER.httpForwarded] > 0);
    await waitFor('the answer that there is no master', () => master.log.sent.length > 0);
    master.log.setMayAnswer(true);
    for (const outcome of asked) assert.equal((await outcome).status, 200);
  });

  test('that arrives while the master hands over is answered by the next one', async () => {
    const { instances, elect } = cluster();
    const [master, slave, next] = instances;
    elect(master);
    // The master may still answer, but accepts no more changes.
    let refused = 0;
    master.log.decide = () => {
      refused++;
      return Promise.reject(new NotMasterError(undefined));
    };
    const infoHash = newInfoHash();
    const asked = [master.announce(infoHash, 1), slave.announce(infoHash, 2)];
    await waitFor('both to be refused', () => refused >= 2);
    elect(next);
    for (const outcome of asked) assert.equal((await outcome).status, 200);
    assert.equal(next.state.table.peers, 2);
  });

  test('is refused with a retry time if there is no master for long', async () => {
    const { instances } = cluster();
    const asked = [instances[0].announce(newInfoHash(), 1), instances[0].scrape(newInfoHash())];
    clock.now += 10_000;
    for (const outcome of await Promise.all(asked)) {
      assert.equal(outcome.status, 503);
      assert.match(failureReason(asReply(outcome)) ?? '', /no master/);
      assert.equal(bencodedBody(asReply(outcome)).get('retry in'), 1);
    }
  });

  test('is refused immediately if too many are already held', async () => {
    const { instances, elect } = cluster();
    const [instance] = instances;
    const held: Promise<Outcome>[] = [];
    for (let i = 0; i < 4_096; i++) held.push(instance.scrape(newInfoHash()));
    assert.equal((await instance.scrape(newInfoHash())).status, 503);
    elect(instance);
    for (const outcome of held) assert.equal((await outcome).status, 200);
  });

  test('that is invalid gets the same reason from a slave and from the master', async () => {
    const { instances, elect } = cluster();
    const [master, slave] = instances;
    elect(master);
    const ask = ({ service }: Instance) =>
      service.http.reply({ type: 'http', path: '/announce', query: 'info_hash=x', ip: IP });
    const outcome = await ask(slave);
    assert.equal(outcome.status, 200);
    assert.ok(failureReason(asReply(outcome)));
    assert.deepEqual(outcome, await ask(master));
  });
});

describe('a read barrier', () => {
  const barrier = { type: 'read-barrier' } as const;

  test('holds a slave until it has applied what the master has committed, and logs nothing', async () => {
    const { instances, elect } = cluster();
    const [master, slave] = instances;
    elect(master);
    Object.defineProperty(master.log, 'status', { value: { ...master.log.status, commitIndex: 7n } });
    let isDone = false;
    const asked = slave.admin.ask(barrier).finally(() => {
      isDone = true;
    });
    await waitFor('the outcome at the master', () => master.log.sent.length > 0);
    slave.applied.advance(6n);
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(isDone, false);
    slave.applied.advance(7n);
    assert.equal((await asked).status, 200);
    assert.equal((await master.admin.ask(barrier)).status, 200);
    assert.deepEqual(master.log.proposed, []);
  });

  test('is refused while the master has no lease', async () => {
    const { instances, elect } = cluster();
    const [master, slave] = instances;
    elect(master);
    master.log.setMayAnswer(false);
    for (const { admin } of [master, slave]) assert.equal(problem(await admin.ask(barrier)).code, 'NOT_MASTER');
  });

  test('travels as an empty change', () => {
    const sent = decodeRequest(encodeRequest(1, barrier));
    assert.deepEqual(sent.request, { type: 'change-admission', change: { list: 'allow' } });
  });
});

describe('a change of the admission lists', () => {
  const denied = newInfoHash();
  const change = { type: 'change-admission', change: { list: 'deny', add: [formatInfoHash(denied)] } } as const;
  const mode = { type: 'change-admission', change: { mode: 'deny' } } as const;

  test('is visible on the slave that received it before it is confirmed', async () => {
    const { instances, elect } = cluster();
    const [master, slave] = instances;
    elect(master);
    // This slave applies committed entries later than the others.
    const late: (() => void)[] = [];
    const apply = slave.apply.bind(slave);
    slave.apply = (index, batch) => late.push(() => apply(index, batch));
    let isDone = false;
    const asked = slave.admin.ask(mode).then((outcome) => {
      isDone = true;
      return outcome;
    });
    await waitFor('the outcome at the master', () => master.log.sent.length > 0);
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(isDone, false);
    for (const each of late) each();
    assert.equal((await asked).status, 200);
    assert.equal(slave.state.admission.mode, ADMISSION_DENY);
  });

  test('takes effect on every instance', async () => {
    const { instances, elect } = cluster();
    const [master, slave] = instances;
    elect(master);
    assert.equal((await slave.admin.ask(change)).status, 200);
    assert.equal((await slave.admin.ask(mode)).status, 200);
    for (const instance of instances) {
      assert.match(failureReason(asReply(await instance.announce(denied, 1))) ?? '', /does not serve that content/);
    }
  });

  test('also applies to announces that wait for the log', async () => {
    const { instances, elect } = cluster();
    const [master] = instances;
    elect(master);
    const infoHash = newInfoHash();
    await master.announce(infoHash, 1);
    const { decide } = master.log;
    master.log.decide = async () => {
      await decide();
      master.state.admission.mode = ADMISSION_ALLOW;
    };
    const { seeders, leechers, peers } = readAnnounceReply(asReply(await master.announce(infoHash, 2)), 4);
    assert.deepEqual([seeders, leechers, peers], [0, 0, []]);
  });

  test('is refused if there is no master, and uncertain if the master is lost', async () => {
    const { instances, elect } = cluster();
    const [master, slave] = instances;
    slave.log.decide = () => Promise.reject(new NotMasterError(undefined));
    assert.equal(problem(await slave.admin.ask(change)).code, 'NOT_MASTER');
    elect(master);
    master.log.decide = () => new Promise(() => {});
    const asked = slave.admin.ask(change);
    elect(undefined);
    assert.deepEqual([(await asked).status, problem(await asked).code], [409, 'UNCERTAIN']);
  });

  test('fails with the reason of the log if the log refuses it, also through a slave', async () => {
    const { instances, elect } = cluster();
    const [master, slave] = instances;
    elect(master);
    master.log.decide = () => Promise.reject(new UncertainError('the disk is slow'));
    for (const { admin } of [master, slave]) {
      const outcome = await admin.ask(change);
      assert.equal(outcome.status, 409);
      assert.deepEqual(problem(outcome), {
        code: 'UNCERTAIN',
        message: 'the outcome of the change is unknown: the disk is slow',
      });
    }
  });
});

describe('the removal of a member', () => {
  test('is done by the master, whichever instance receives the request', async () => {
    for (const asked of [0, 1]) {
      const { instances, elect } = cluster();
      elect(instances[0]);
      assert.equal((await instances[asked].admin.ask({ type: 'remove-member', member: 'gone' })).status, 200);
      assert.deepEqual(instances[0].log.removals, ['gone']);
    }
  });

  test('fails with the reason if the log refuses it, also through a slave', async () => {
    const { instances, elect } = cluster();
    elect(instances[0]);
    instances[0].log.remove = (member) => Promise.reject(new RemovalError('MEMBER_ALIVE', member));
    for (const { admin } of instances.slice(0, 2)) {
      const outcome = await admin.ask({ type: 'remove-member', member: 'b' });
      assert.equal(outcome.status, 409);
      assert.equal(problem(outcome).code, 'MEMBER_ALIVE');
      assert.match(problem(outcome).message, /^b is alive .*: stop it first$/);
    }
  });
});

describe('a handover', () => {
  test('is done by the master, whichever instance receives the request', async () => {
    for (const asked of [0, 1, 2]) {
      const { instances, elect } = cluster();
      const [master, , next] = instances;
      elect(master);
      let handovers = 0;
      master.log.handOver = async () => {
        handovers++;
        elect(next);
      };
      assert.equal((await instances[asked].admin.ask({ type: 'step-down' })).status, 200);
      assert.equal(handovers, 1);
    }
  });

  test('is refused if there is no master', async () => {
    const { instances } = cluster();
    const outcome = await instances[0].admin.ask({ type: 'step-down' });
    assert.deepEqual([outcome.status, problem(outcome).code], [409, 'NOT_MASTER']);
  });

  test('fails with the reason if no member can take over', async () => {
    const { instances, elect } = cluster();
    const [master, slave] = instances;
    elect(master);
    master.log.handOver = () => Promise.reject(new Error('nobody has caught up'));
    for (const { admin } of [master, slave]) {
      const outcome = await admin.ask({ type: 'step-down' });
      assert.deepEqual(problem(outcome), { code: 'HANDOVER_FAILED', message: 'nobody has caught up' });
    }
  });
});
