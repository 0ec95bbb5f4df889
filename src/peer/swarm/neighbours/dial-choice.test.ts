import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Candidates, EXPECTED_MS, type KnownPeer } from '../connecting/candidates.ts';
import { DIALING_MS, type DialLimits, nextToDial } from './dial-choice.ts';

const at = (host: string, flags: Partial<KnownPeer> = {}) => ({ host, port: 6881, ...flags });
const many = (prefix: string) => Array.from({ length: 30 }, (_, i) => at(`${prefix}.${i + 1}`));

function knowing(peers: readonly KnownPeer[]) {
  const candidates = new Candidates();
  for (const peer of peers) candidates.add(peer);
  const dial = (nowMs: number, limits: Partial<DialLimits> = {}): string[] => {
    const next = nextToDial(nowMs, candidates, { neighbours: [], wanted: 3, ...limits }, () => true);
    return next ? [next.host, ...dial(nowMs, limits)] : [];
  };
  return { candidates, dial };
}

describe('A content connects', () => {
  it('to a few nearby peers, and to others if none of those answers', () => {
    const { dial } = knowing(many('10.0.0'));
    const [first, ...silent] = dial(0);
    assert.deepEqual([silent.length, dial(DIALING_MS - 1)], [2, []]);
    assert.deepEqual(dial(DIALING_MS, { neighbours: [at(first)] }), []);
    assert.equal(dial(DIALING_MS).length, 3);
  });

  it('to all distant peers, and to all that the user has named', () => {
    const named = many('10.0.0').map((peer) => ({ ...peer, isNamed: true }));
    assert.equal(knowing([...many('198.51.100'), ...named]).dial(0).length, 60);
  });

  it('in a second address family only if the first does not help', () => {
    const both = [at('10.0.0.1'), at('fd00::1')];
    const silent = knowing(both);
    assert.deepEqual([silent.dial(0), silent.dial(DIALING_MS)], [['10.0.0.1'], ['fd00::1']]);
    const { dial } = knowing(both);
    const neighbours = dial(0).map((host) => at(host));
    assert.deepEqual(dial(DIALING_MS, { neighbours }), []);
    assert.deepEqual(dial(DIALING_MS, { neighbours, extra: { untried: 1, any: 0 } }), ['fd00::1']);
  });

  it('to a peer that should connect itself only after a wait, however often it is named', () => {
    const peer = at('10.0.0.1', { isWaiting: true, isDialing: true });
    const { candidates, dial } = knowing([peer]);
    assert.deepEqual(dial(0), []);
    candidates.add(peer);
    candidates.retryAll();
    assert.deepEqual([dial(EXPECTED_MS - 1), dial(EXPECTED_MS)], [[], [peer.host]]);
  });

  it('to a full peer again only as the last resort', () => {
    const full = at('10.0.0.1', { isNamed: true });
    const { candidates, dial } = knowing([full]);
    candidates.turnedAway(full);
    assert.deepEqual([dial(0, { neighbours: [at('10.0.0.2')] }), dial(0)], [[], [full.host]]);
  });

  it('only to a few newly found peers once it has finished, and forgets the others', () => {
    const { candidates, dial } = knowing(many('10.0.0'));
    candidates.markStale();
    for (const peer of [at('10.0.2.1', { isFromPeer: true }), ...many('10.0.1')]) candidates.add(peer);
    assert.deepEqual(dial(0, { isFinished: true }), ['10.0.1.1', '10.0.1.2', '10.0.1.3']);
    assert.equal(candidates.size, 3);
  });
});
