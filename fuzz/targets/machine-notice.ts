import assert from 'node:assert/strict';
import { MAX_NOTICE_BYTES, SENDER_BYTES } from '../../src/net/discovery/mdns-notice.ts';
import { encodeMachineNotice, parseMachineNotice } from '../../src/sharing/machines/meetings/machine-notice.ts';
import { anyList, exactBytes } from '../odd-values.ts';
import { assertSameAgain } from '../round-trip.ts';
import type { Target } from '../target.ts';

/** Questions for machines by multicast DNS, and their answers. Anybody in the network can send them. */
export const machineNotice: Target = {
  name: 'machine-notice',
  covers: ['sharing/machines/meetings/machine-notice.ts'],
  refusals: [],
  sample(random) {
    const missed = anyList(random, 130, () => Buffer.from(exactBytes(random, SENDER_BYTES)).toString('hex'));
    return encodeMachineNotice({ port: random.pick([0, 7070, 65_535]), prefersKnock: random.chance(0.5), missed });
  },
  check(input) {
    const notice = parseMachineNotice(input);
    if (!notice) return;
    const written = encodeMachineNotice(notice);
    assert.ok(written.length <= MAX_NOTICE_BYTES);
    assertSameAgain(parseMachineNotice(written), notice);
  },
};
