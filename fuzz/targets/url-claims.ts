import assert from 'node:assert/strict';
import { MAX_INTRODUCED, MAX_NAME_BYTES } from '../../src/sharing/machines/members/member-messages.ts';
import { Election } from '../../src/sharing/urls/election.ts';
import { type FetchStatus, MAX_PASSED_ON, STATUS_FORMAT } from '../../src/sharing/urls/fetch-status.ts';
import { anyList, anyText, exactBytes } from '../odd-values.ts';
import { assertSameAgain } from '../round-trip.ts';
import type { Target } from '../target.ts';

const SIZE = 1_000_000;
const OWN: FetchStatus = { id: '80'.repeat(8), name: 'own', beat: 0, phase: 'waiting', bytes: 0 };

/** What the machines that want the file of a URL tell each other. */
export const urlClaims: Target = {
  name: 'url-claims',
  covers: ['sharing/urls/fetch-status.ts'],
  refusals: [],
  tokens: ['i-1e', 'i3e', 'i4e', 'i5e', 'i9007199254740992e', '1:bl', '1:od', '1:h20:', 'le', 'de'],
  sample(random) {
    const hex = (length: number) => Buffer.from(exactBytes(random, length)).toString('hex');
    const claim = (): FetchStatus => ({
      id: hex(8),
      name: anyText(random).toWellFormed(),
      beat: random.integer(0, 2 ** 31),
      phase: random.pick(['waiting', 'fetching', 'copying', 'complete', 'refused'] as const),
      bytes: random.integer(0, 2 * SIZE),
      sha1: random.pick([undefined, hex(20)]),
    });
    const port = random.integer(0, 65_535);
    return STATUS_FORMAT.encode({
      state: {
        port,
        isAlone: random.chance(0.5),
        own: claim(),
        best: anyList(random, 5, claim),
        refused: anyList(random, 2, claim),
      },
      members: anyList(random, 6, () => ({ host: random.pick(['192.0.2.1', 'fd00::1']), port })),
    });
  },
  check(input) {
    const message = STATUS_FORMAT.parse(input);
    if (!message) return;
    assertSameAgain(STATUS_FORMAT.parse(STATUS_FORMAT.encode(message)), message);
    const { state, members = [] } = message;
    assert.ok(members.length <= MAX_INTRODUCED);
    if (!state) return;
    assert.ok(state.best.length <= MAX_PASSED_ON);
    const election = new Election(SIZE, 0);
    for (const claim of [state.own, ...state.best, ...(state.refused ?? [])]) {
      assert.ok(claim.name.isWellFormed() && Buffer.byteLength(claim.name) <= MAX_NAME_BYTES);
      assert.ok(Number.isSafeInteger(claim.bytes) && claim.bytes >= 0);
      election.receive(claim, 0);
    }
    const decision = election.decide(OWN, 0);
    if (decision.action === 'copy') assert.match(decision.leader.sha1!, /^[0-9a-f]{40}$/);
  },
};
