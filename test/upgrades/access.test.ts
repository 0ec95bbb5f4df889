import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { ask, type Way } from '../access/ask.ts';
import { type StageMember, underLoad } from '../faults/stage.ts';
import { SWARMKEEPER, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { LAST_RELEASE, programOf } from './releases.ts';

const TOKEN = 'the-token-of-the-viewers';
const behindProxy = (client: string) => ({ headers: { 'x-forwarded-for': client } });
const CALLERS: Record<string, [way: Partial<Way>, token?: string]> = {
  'this machine': [{}],
  'a visitor': [behindProxy('203.0.113.7')],
  'a neighbour': [behindProxy('10.231.7.7')],
  'the named viewer': [behindProxy('192.0.2.7')],
  'the viewer token': [behindProxy('203.0.113.8'), TOKEN],
};
const PATHS = [
  '/api/v1/cluster',
  '/metrics',
  '/api/v1/tables/PEER_INFO?limit=1',
  '/api/v1/admission?list=deny',
  '/api/v1/site',
];

/** Returns a line for each caller and path that the instance answers. One that is down answers nothing. */
async function openings({ host, clientPort: port }: StageMember): Promise<string[]> {
  const lines = Object.entries(CALLERS).flatMap(([who, [way, token]]) =>
    PATHS.map(async (path) => {
      const reply = await ask({ host, port, ...way }, { path }, token).catch(() => undefined);
      return reply?.status === 200 ? [`${who}: ${path}`] : [];
    }),
  );
  return (await Promise.all(lines)).flat();
}

test(`a cluster of ${LAST_RELEASE.version} is never more open while it is upgraded under load`, async (t) => {
  await using folder = await temporaryFolder();
  const tokenFile = join(folder.path, 'token');
  writeFileSync(tokenFile, TOKEN);
  const limited = { args: ['--viewer', '192.0.2.7', '--viewer-token-file', tokenFile] };
  const options = {
    program: await programOf(LAST_RELEASE),
    args: ['--trusted-proxy', '127.0.0.1'],
    members: { a: limited, b: limited },
  };
  await underLoad(t, options, async (stage) => {
    const members = ['c', 'a', 'b'].map((name) => stage.member(name));
    const before = await Promise.all(members.map(openings));
    assert.ok(before[0].includes('a visitor: /api/v1/cluster'), 'the instance without options was open');
    const assertNoMoreOpen = async () => {
      for (const [i, member] of members.entries()) {
        const more = (await openings(member)).filter((line) => !before[i].includes(line));
        // The instance without options takes over the viewers that the operator has named at the others.
        const unnamed = more.filter((line) => !(member.name === 'c' && before[1].includes(line)));
        assert.deepEqual(unnamed, [], member.name);
      }
    };
    for (const member of members) {
      await member.instance.stop();
      member.program = SWARMKEEPER;
      let hasStarted = false;
      const starting = member.start().finally(() => {
        hasStarted = true;
      });
      while (!hasStarted) await assertNoMoreOpen();
      await starting;
      await stage.serves();
      await assertNoMoreOpen();
      const { accessConflicts = [] } = await member.api.cluster();
      assert.equal(
        accessConflicts.some(({ rule }) => rule === 'release'),
        member.name !== 'b',
        member.name,
      );
    }
    const named = ['the named viewer', 'the viewer token'].flatMap((who) =>
      PATHS.slice(0, 3).map((path) => `${who}: ${path}`),
    );
    for (const member of members) {
      await waitFor(`the same rules at ${member.name}`, async () => String(await openings(member)) === String(named));
    }
  });
});
