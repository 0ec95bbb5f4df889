import { membershipOf } from '../../src/cluster/consensus/membership.ts';
import { formatMembership, parseMembership } from '../../src/cluster/raft/stored-entry.ts';
import { anyList, anyUuid, spoil } from '../odd-values.ts';
import { assertSameAgain } from '../round-trip.ts';
import type { Target } from '../target.ts';

/** Memberships as stored in the log file. */
export const storedMemberships: Target = {
  name: 'stored-memberships',
  covers: ['cluster/raft/stored-entry.ts'],
  refusals: [SyntaxError],
  sample(random) {
    const membership = membershipOf(anyList(random, 3, () => anyUuid(random)));
    return Buffer.from(
      random.chance(0.5) ? formatMembership(membership) : JSON.stringify(spoil({ ...membership }, random)),
    );
  },
  check(input) {
    const read = parseMembership(Buffer.from(input).toString());
    assertSameAgain(parseMembership(formatMembership(read)), read);
  },
};
