import { LaunchSchema } from '../../src/api/launch-schemas.ts';
import { parseLaunch } from '../../src/api/parse-launch.ts';
import { launchOf, launchOfUp } from '../../src/api/testing/launches.ts';
import { accessConflicts, rulesInForce } from '../../src/api/tracker/access/member-rules.ts';
import { decodeProfiles, encodeProfiles } from '../../src/cluster/engine/profile-codec.ts';
import { MalformedError } from '../../src/cluster/transport/wire.ts';
import { Audience } from '../../src/tracker/base/audience.ts';
import { otherMember } from '../../test/harness/memory-tracker.ts';
import { anyList, anyUuid, spoil } from '../odd-values.ts';
import { assertSameAgain } from '../round-trip.ts';
import type { Target } from '../target.ts';

/** What members tell each other about their names, how they were started and their rules of access. They also keep it in a file. */
export const memberProfiles: Target = {
  name: 'member-profiles',
  covers: ['cluster/engine/profile-codec.ts', 'api/parse-launch.ts', 'api/tracker/access/member-rules.ts'],
  refusals: [MalformedError],
  sample(random) {
    const sometimesSpoiled = (value: object) => (random.chance(0.2) ? spoil({ ...value }, random) : value);
    const profiles = anyList(random, 3, () => {
      const launch = JSON.stringify(sometimesSpoiled(random.pick([launchOf(), launchOfUp()])));
      const reading = sometimesSpoiled({ viewers: ['local', '192.0.2.0/24'], token: 'digest' });
      const rules = JSON.stringify(
        sometimesSpoiled({ operator: 'digest', reading, isClosed: false, isPrivate: false }),
      );
      const place = { address: '192.0.2.1', clientPort: 6969, memberPort: 6968 };
      return sometimesSpoiled({ id: anyUuid(random), boot: 1, name: 'pc-1', ...place, launch, rules });
    });
    return Buffer.from(JSON.stringify({ version: 1, profiles }));
  },
  check(input) {
    const profiles = decodeProfiles(Buffer.from(input).toString());
    if (!profiles) return;
    assertSameAgain(decodeProfiles(encodeProfiles(profiles)), profiles);
    // The API fails if its reply does not fit the schema.
    for (const { launch } of profiles) LaunchSchema.nullable().parse(parseLaunch(launch));
    const members = profiles.map(({ id, rules }) => otherMember({ id, rules }));
    const { readings } = rulesInForce(
      { operator: 'own', isPrivate: false },
      { self: 'own', master: undefined, members },
    );
    for (const { viewers } of readings) new Audience(viewers.filter((each) => each !== 'local'));
    accessConflicts({ members });
  },
};
