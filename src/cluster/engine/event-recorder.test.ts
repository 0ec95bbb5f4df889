import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type ClusterEvent, eventText } from '../cluster-event.ts';
import type { Effect, Role } from '../consensus/effects.ts';
import { membershipOf } from '../consensus/membership.ts';
import { EventRecorder } from './event-recorder.ts';

const UNIX = 1_700_000_000_000;
const b = { member: 'b', boot: 1 };

/** A recorder at `a`, one of three voters, that knows `b` as the master of term 1. */
function recorder({ silentMs = 0 } = {}) {
  const events: ClusterEvent[] = [];
  const recorder = new EventRecorder({
    self: 'a',
    nameOf: (member) => member.replace('new-', '').toUpperCase(),
    silentMs: () => silentMs,
    emit: (event) => events.push(event),
    unixTime: () => UNIX,
  });
  recorder.belongs(membershipOf(['a', 'b', 'c']));
  recorder.alive(b, 0);
  const core = { term: 1, byOrder: false, commitIndex: 5, lastIndex: 5 };
  const role = (now: number, master: string | null, change: Partial<typeof core> = {}) => {
    Object.assign(core, change);
    const effect: Effect = { type: 'role', role: roleOf(master), term: core.term, master };
    recorder.stepped([effect], core, now);
  };
  role(0, 'b');
  return {
    recorder,
    core,
    role,
    /** Returns the events since the last call. */
    news: () => events.splice(0),
  };
}

function roleOf(master: string | null): Role {
  return master === null ? 'candidate' : master === 'a' ? 'master' : 'slave';
}

const kinds = (events: readonly ClusterEvent[]) => events.map(({ kind }) => kind);

describe('the recorder of events', () => {
  it('speaks of a handover only if the master hangs', () => {
    const { recorder: events, news } = recorder();
    news();
    for (const member of ['a', 'b', 'c']) events.problems(member, ['not-serving'], 1);
    assert.deepEqual(
      news().map((event) => /hands over|master/.test(eventText(event))),
      [false, true, false],
    );
  });

  it('tells a replaced member from its successor with the same name', () => {
    const { recorder: events, news } = recorder();
    events.committed(membershipOf(['a', 'b', 'c'], ['new-c', 'd']), 1);
    news();
    events.committed(membershipOf(['a', 'b', 'c', 'new-c'], ['d']), 2);
    events.committed(membershipOf(['a', 'b', 'new-c'], ['d']), 3);
    events.committed(membershipOf(['a', 'b', 'new-c']), 4);
    assert.deepEqual(news().map(eventText), [
      'C has caught up and now votes',
      'the earlier C (c) was removed from the cluster',
      'D was removed from the cluster',
    ]);
  });

  it('does not report the members in a snapshot as new ones', () => {
    const { recorder: events, core, news } = recorder();
    events.belongs(membershipOf([]));
    news();
    const meta = { index: 5, term: 1, membership: membershipOf(['b', 'c', 'd'], ['a']) };
    events.stepped([{ type: 'restore', meta }], core, 1);
    events.committed(membershipOf(['a', 'b', 'c', 'd']), 2);
    assert.deepEqual(news().map(eventText), [
      'A has received a copy of all data',
      'A has joined and is copying the data',
      'A has caught up and now votes',
    ]);
  });

  it('names a stall of this instance only with the election that follows it', () => {
    const { recorder: events, role, news } = recorder();
    news();
    events.stalled(1_500, 2_000);
    role(2_010, 'c', { term: 2 });
    role(2_500, 'b', { term: 3 });
    events.stalled(1_500, 10_000);
    role(20_000, 'c', { term: 4 });
    assert.deepEqual(news().map(eventText), [
      'C became the master (election term 2); this instance was stalled for 1500 ms',
      'B became the master (election term 3)',
      'C became the master (election term 4)',
    ]);
  });

  it('measures each step of a failover from the loss of the master', () => {
    const { recorder: events, core, role, news } = recorder();
    assert.deepEqual(news().map(eventText), ['B is the master (election term 1)']);
    events.suspected(b, 'closed', 1_000);
    events.died(b, 'refused', 1_002);
    role(1_003, null);
    role(1_020, 'a', { term: 2, lastIndex: 6 });
    core.commitIndex = 6;
    events.stepped([], core, 1_031);
    events.serving(1_032.25);
    events.serving(1_033);
    const told = news();
    assert.deepEqual(kinds(told), ['suspected', 'died', 'master', 'committed', 'serving']);
    assert.deepEqual(
      told.map((event) => ('ms' in event ? event.ms : undefined)),
      [undefined, undefined, 20, 31, 32.3],
    );
    assert.equal(eventText(told[4]), 'A answers clients after 32 ms without a master');
    assert.equal((told[4].at - told[0].at).toFixed(1), '32.3', 'in the same burst');
  });

  it('counts the silence of the master as time without a master', () => {
    const { recorder: events, role, news } = recorder();
    news();
    events.suspected(b, 'silent', 1_000, 300);
    role(1_100, 'c', { term: 2 });
    const [suspected, master] = news();
    assert.equal(eventText(suspected), 'B no longer responds: it has been silent for 300 ms');
    assert.equal(eventText(master), 'C became the master (election term 2) after 400 ms without a master');
  });

  it('does so too if the election begins before the master is suspected', () => {
    const { recorder: events, role, news } = recorder({ silentMs: 200 });
    news();
    role(1_000, null);
    events.suspected(b, 'silent', 1_050, 250);
    role(1_100, 'a', { term: 2 });
    assert.equal(eventText(news()[1]), 'A became the master (election term 2) after 300 ms without a master');
  });

  it('forgets a false alarm', () => {
    const { recorder: events, role, news } = recorder();
    events.suspected(b, 'silent', 1_000, 300);
    events.alive(b, 1_100);
    news();
    role(5_000, null);
    role(5_010, 'c', { term: 2 });
    assert.deepEqual(news().map(eventText), ['C became the master (election term 2) after 10 ms without a master']);
  });

  it('does not report the death of an earlier run of a member', () => {
    const { recorder: events, news } = recorder();
    news();
    events.suspected(b, 'closed', 1_000);
    events.alive({ member: 'b', boot: 2 }, 1_500);
    events.died(b, 'superseded', 1_501);
    assert.deepEqual(kinds(news()), ['suspected', 'returned']);
  });

  it('reports a handover before the new master', () => {
    const { role, news } = recorder();
    news();
    role(1_000, 'c', { term: 2, byOrder: true });
    assert.deepEqual(kinds(news()), ['handed-over', 'master']);
  });

  it('reports that a master cannot hand over, but not each time it tries again', () => {
    const { recorder: events, core, role, news } = recorder();
    role(1_000, 'a', { term: 2 });
    news();
    const failed: Effect = { type: 'transfer-ended', outcome: 'failed' };
    for (const now of [2_000, 5_000, 70_000]) events.stepped([failed], core, now);
    const told = news();
    assert.deepEqual(kinds(told), ['handover-failed', 'handover-failed']);
    assert.equal(
      eventText(told[0]),
      'A cannot hand over and remains the master: no other voting instance has caught up',
    );
  });

  it('reports a successor that did not take over', () => {
    const { recorder: events, core, role, news } = recorder();
    role(1_000, 'a', { term: 2 });
    news();
    const ended: Effect = { type: 'transfer-ended', outcome: 'handed-over' };
    const deposed: Effect = { type: 'role', role: 'slave', term: 2, master: null };
    events.stepped([ended, deposed], core, 2_000);
    assert.match(news().map(eventText).join(), /^A wanted to hand over, but its successor did not take over/);
    role(2_100, 'a', { term: 3 });
    news();
    core.term = 4;
    events.stepped([ended, { ...deposed, term: 4 }], core, 90_000);
    assert.deepEqual(news(), [], 'a voter has begun term 4');
  });

  it('reports a lost quorum, and when it returns', () => {
    const { recorder: events, news } = recorder();
    news();
    events.died(b, 'stopped', 1_000);
    events.died({ member: 'c', boot: 1 }, 'refused', 1_001);
    events.alive({ member: 'c', boot: 2 }, 2_000);
    const told = news();
    assert.deepEqual(kinds(told), ['left', 'died', 'no-quorum', 'returned', 'quorum']);
    assert.match(eventText(told[2]), /^1 of 3 voting instances are alive: too few to elect a master/);
  });

  it('reports changes of the members, but not the history that a new member receives', () => {
    const { recorder: events, news } = recorder();
    news();
    events.committed(membershipOf(['a', 'b', 'c'], ['d']), 1_000);
    events.committed(membershipOf(['a', 'b', 'c', 'd']), 1_001);
    events.committed(membershipOf(['a', 'c', 'd']), 1_002);
    assert.deepEqual(kinds(news()), ['joined', 'promoted', 'removed']);
    events.belongs(membershipOf([]));
    events.committed(membershipOf(['x', 'y']), 1_003);
    assert.deepEqual(news(), []);
  });

  it('reports each problem of a member once, and how long it lasted', () => {
    const { recorder: events, news } = recorder();
    news();
    events.problems('c', [], 1_000);
    events.problems('c', ['disk-hangs'], 1_000);
    events.problems('c', ['disk-hangs'], 2_000);
    events.problems('c', [], 3_000);
    const [problem, recovered, ...others] = news();
    assert.match(eventText(problem), /^C is waiting for its disk/);
    assert.equal(eventText(recovered), 'C can write to its disk again after 2000 ms');
    assert.deepEqual(others, []);
  });

  it('follows the wall clock from one burst to the next', () => {
    const { recorder: events, news } = recorder();
    news();
    events.suspected(b, 'closed', 100_000);
    assert.equal(news()[0].at, UNIX);
  });
});
