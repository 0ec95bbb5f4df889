import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  Genesis,
  type GenesisEffect,
  type GenesisEvent,
  type GenesisMessage,
  type GenesisRecord,
  type GenesisStored,
  genesisMembership,
  NO_GENESIS,
} from './genesis.ts';
import { membershipOf } from './membership.ts';

/** Instances on a perfect network. Every write is durable immediately. */
class Founders {
  readonly geneses = new Map<string, Genesis>();
  readonly stored = new Map<string, GenesisStored>();
  readonly outcomes = new Map<string, GenesisEffect>();
  wire: GenesisMessage[] = [];
  now = 0;
  private readonly expect: number;

  constructor(expect: number, ...members: string[]) {
    this.expect = expect;
    for (const member of members) this.start(member);
  }

  start(member: string, expect = this.expect, mayPropose = true): void {
    const stored = this.stored.get(member) ?? NO_GENESIS;
    const { now } = this;
    this.geneses.set(
      member,
      new Genesis({ self: member, stored, expect, mayPropose, now, newCluster: () => `of ${member}` }),
    );
  }

  take(member: string, event: GenesisEvent): void {
    for (const effect of this.geneses.get(member)?.step(event, this.now) ?? []) {
      if (effect.type === 'send') this.wire.push(effect.message);
      else if (effect.type === 'persist') {
        this.stored.set(member, effect.stored);
        this.take(member, { type: 'persisted' });
      } else this.outcomes.set(member, effect);
    }
  }

  /** @param lost returns true for messages that do not arrive */
  live(ms: number, lost: (message: GenesisMessage) => boolean = () => false): void {
    for (const end = this.now + ms; this.now < end; this.now += 50) {
      for (const member of this.geneses.keys()) {
        for (const other of this.geneses.keys())
          if (other !== member) this.take(member, { type: 'unformed', member: other });
        this.take(member, { type: 'tick' });
      }
      for (let due = this.wire; due.length > 0; due = this.wire) {
        this.wire = [];
        for (const message of due) if (!lost(message)) this.take(message.to, { type: 'message', message });
      }
    }
  }
}

const record = (members: string[]): GenesisRecord => ({ cluster: 'x', proposer: members[0], attempt: 1, members });

describe('the founding of a cluster', () => {
  it('waits for the expected number of instances, and then all of them are in the same cluster', () => {
    const two = new Founders(3, 'a', 'b');
    two.live(5_000);
    assert.equal(two.outcomes.size, 0);
    const three = new Founders(3, 'a', 'b', 'c');
    three.live(1_000);
    for (const member of ['a', 'b', 'c']) {
      const outcome = three.outcomes.get(member);
      assert.ok(outcome?.type === 'formed');
      assert.deepEqual(outcome.record, { cluster: 'of a', proposer: 'a', attempt: 1, members: ['a', 'b', 'c'] });
    }
  });

  it('needs only one instance if one is expected', () => {
    const founders = new Founders(1, 'a');
    founders.live(500);
    assert.equal(founders.outcomes.get('a')?.type, 'formed');
  });

  it('does not wait for an instance that expects more', () => {
    const founders = new Founders(3, 'a');
    founders.start('b', 1);
    founders.live(2_000);
    const outcome = founders.outcomes.get('b');
    assert.ok(outcome?.type === 'formed');
    assert.deepEqual(outcome.record.members, ['b']);
  });

  it('joins an instance that was just founding a cluster alone when they met, whichever of them comes first by its ID', () => {
    for (const [waiting, founding] of ['ab', 'ba']) {
      const founders = new Founders(1, waiting);
      // It was told of the other instance, so it gets no ticks until it has reached that one.
      founders.now = 5_000;
      for (const end = founders.now + 250; founders.now < end; founders.now += 10) {
        founders.take(waiting, { type: 'unformed', member: founding });
        founders.take(waiting, { type: 'tick' });
      }
      founders.take(waiting, { type: 'cluster', cluster: 'there' });
      assert.deepEqual(founders.outcomes.get(waiting), { type: 'join', cluster: 'there' });
    }
  });

  it('is left to one of two instances that start together and each expect only themselves', () => {
    const founders = new Founders(1, 'a', 'b');
    founders.live(1_000);
    assert.deepEqual([...founders.outcomes.keys()], ['a']);
  });

  it('does not happen among instances that may not propose', () => {
    const founders = new Founders(1);
    for (const member of 'abc') founders.start(member, 1, false);
    founders.live(60_000);
    assert.equal(founders.outcomes.size, 0);
  });

  it('includes instances that may not propose, whichever ID the proposer has', () => {
    for (const proposer of 'abc') {
      const founders = new Founders(3, proposer);
      for (const member of 'abc'.replace(proposer, '')) founders.start(member, 1, false);
      founders.live(4_000);
      const formed = { cluster: `of ${proposer}`, proposer, attempt: 1, members: ['a', 'b', 'c'] };
      assert.deepEqual([...founders.outcomes.values()], Array(3).fill({ type: 'formed', record: formed }));
    }
  });

  it('joins an existing cluster', () => {
    const founders = new Founders(1, 'a');
    founders.take('a', { type: 'cluster', cluster: 'there' });
    founders.live(1_000);
    assert.deepEqual(founders.outcomes.get('a'), { type: 'join', cluster: 'there' });
  });

  it('does not happen unless all founders endorse it', () => {
    const founders = new Founders(3, 'a', 'b', 'c');
    founders.live(10_000, ({ from, type }) => from === 'c' && type === 'endorse');
    assert.equal(founders.outcomes.size, 0);
    founders.live(5_000);
    assert.equal(founders.outcomes.size, 3);
  });

  it('informs founders that missed the message', () => {
    const founders = new Founders(3, 'a', 'b', 'c');
    founders.live(1_000, ({ to, type }) => to === 'c' && type === 'formed');
    assert.deepEqual([...founders.outcomes.keys()].sort(), ['a', 'b']);
    founders.start('a'); // even after a restart
    founders.live(1_000);
    assert.equal(founders.outcomes.get('c')?.type, 'formed');
  });

  it('gives an endorser a new identity when its proposer does not return', () => {
    const founders = new Founders(3, 'a', 'b', 'c');
    founders.live(1_000, ({ type }) => type === 'formed');
    founders.geneses.delete('a');
    founders.live(20_000);
    assert.equal(founders.outcomes.get('b')?.type, 'renew');
    assert.equal(founders.outcomes.get('c')?.type, 'renew');
  });

  it('releases the endorsers that missed it, even if the proposer has joined another cluster', () => {
    const founders = new Founders(3, 'a', 'b', 'c');
    founders.live(1_000, ({ type }) => type === 'endorse');
    assert.equal(founders.stored.get('b')?.endorsed?.proposer, 'a');
    const sight = () => {
      for (const member of ['a', 'b', 'c']) founders.take(member, { type: 'cluster', cluster: 'there' });
    };
    sight();
    sight();
    assert.equal(founders.outcomes.get('a')?.type, 'join');
    founders.live(100, ({ type }) => type === 'release');
    founders.live(1_000);
    sight();
    for (const member of ['a', 'b', 'c']) {
      assert.deepEqual(founders.outcomes.get(member), { type: 'join', cluster: 'there' });
    }
  });

  it('starts with an odd number of voters', () => {
    assert.deepEqual(genesisMembership(record(['a'])), membershipOf(['a']));
    assert.deepEqual(genesisMembership(record(['a', 'b'])), membershipOf(['a'], ['b']));
    assert.deepEqual(genesisMembership(record(['a', 'b', 'c'])), membershipOf(['a', 'b', 'c']));
    assert.deepEqual(genesisMembership(record(['a', 'b', 'c', 'd'])), membershipOf(['a', 'b', 'c'], ['d']));
  });
});
