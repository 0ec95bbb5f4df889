import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MemoryTracker, otherMember } from '../../../../test/harness/memory-tracker.ts';
import { encodeProfiles } from '../../../cluster/engine/profile-codec.ts';
import { PROFILES_FILE } from '../../../cluster/engine/profile-file.ts';
import type { MemberStatus } from '../../../cluster/replicated-log.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { digestOf } from '../../access/tokens.ts';
import { ClusterSchema, RIGHTS, type Rights } from '../../schemas.ts';
import { AS_OPERATOR, appOf } from '../../testing/test-app.ts';
import { warningsOf } from '../../warnings/cluster-warnings.ts';
import { plainText } from '../../warnings/phrase.ts';
import { ClusterRules, startingRules } from './cluster-rules.ts';
import { type AccessSettings, declaredRules, type MemberRules } from './member-rules.ts';

const NEIGHBOUR = '10.231.7.7';

/** Another member, as it describes itself. */
function member(name: string, settings: AccessSettings, more: Partial<MemberRules> = {}): MemberStatus {
  const rules = { operator: digestOf(`operator-of-${name}`), ...declaredRules(settings), isPrivate: false, ...more };
  return otherMember({ id: name, name, rules: JSON.stringify(rules) });
}

async function instanceBeside(others: MemberStatus[], settings: AccessSettings = {}) {
  const tracker = Object.assign(new MemoryTracker(), { others });
  const app = await appOf(tracker, settings);
  const rightsOf = async (remoteAddress: string, token?: string): Promise<Rights> => {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    return (await app.inject({ url: '/api/v1/caller', remoteAddress, headers })).json().rights ?? 'stranger';
  };
  const hear = (...members: MemberStatus[]) => {
    tracker.others = members;
    tracker.tellStatus();
  };
  return Object.assign(app, { tracker, rightsOf, hear });
}

test('an instance without options takes the viewers and tokens of the others, also of dead ones', async () => {
  const settings = { viewers: ['192.0.2.7'], viewerToken: 'viewer', adminToken: 'admin' };
  await using app = await instanceBeside([{ ...member('a', settings), alive: false }, member('b', {})]);
  assert.equal(await app.rightsOf(NEIGHBOUR), 'stranger');
  assert.equal(await app.rightsOf('192.0.2.7'), 'named-viewer');
  assert.equal(await app.rightsOf(NEIGHBOUR, 'viewer'), 'named-viewer');
  for (const token of ['admin', 'operator-of-a', 'operator-of-b']) {
    assert.equal(await app.rightsOf(NEIGHBOUR, token), 'administrator', token);
  }
  assert.deepEqual(app.tracker.namers, ['192.0.2.7', '127.0.0.1', '127.0.0.1', '127.0.0.1']);
});

test('an instance without options is never more open than any that has some', async () => {
  const settings = fc.record({
    viewers: fc.option(fc.subarray(['local', NEIGHBOUR, '192.0.2.0/24', '0.0.0.0/0']), { nil: undefined }),
    viewerToken: fc.constantFrom(undefined, 'one', 'two'),
  });
  const callers = [NEIGHBOUR, '127.0.0.1', '192.0.2.7'].flatMap((from) =>
    [undefined, 'one', 'two'].map((token) => [from, token] as const),
  );
  const property = fc.asyncProperty(fc.array(settings, { minLength: 1, maxLength: 3 }), async (all) => {
    await using follower = await instanceBeside(all.map((each, i) => member(`m${i}`, each)));
    for (const each of all.filter((each) => declaredRules(each).reading)) {
      await using declarer = await instanceBeside([], each);
      for (const [from, token] of callers) {
        const here = RIGHTS.indexOf(await follower.rightsOf(from, token));
        const there = RIGHTS.indexOf(await declarer.rightsOf(from, token));
        // A wrong token is refused here, whatever the address may do.
        if (token === undefined || here === RIGHTS.indexOf('named-viewer'))
          assert.ok(here <= there, `${from} ${token}`);
      }
    }
  });
  await fc.assert(property, { numRuns: 12, seed: 108 });
});

test('what an option allowed ends with it, but the cluster stays closed until --viewer local opens it', async () => {
  await using app = await instanceBeside([member('a', { viewers: ['192.0.2.7'], adminToken: 'admin' })]);
  app.hear();
  assert.equal(await app.rightsOf('192.0.2.7'), 'stranger');
  assert.equal(await app.rightsOf(NEIGHBOUR, 'admin'), 'stranger');
  assert.equal(await app.rightsOf(NEIGHBOUR, 'operator-of-a'), 'stranger');
  assert.equal(await app.rightsOf(NEIGHBOUR), 'stranger');
  await using newcomer = await instanceBeside([otherMember({ rules: app.tracker.rules })]);
  assert.equal(await newcomer.rightsOf(NEIGHBOUR), 'stranger');
  app.hear(member('b', { viewers: ['local'] }));
  app.hear(member('b', {}, { isClosed: false }));
  assert.equal(await app.rightsOf(NEIGHBOUR), 'viewer');
});

test('a new instance is closed until it knows the rules, and as soon as it hears that the cluster is private', async () => {
  await using app = await instanceBeside([otherMember({ rules: undefined })]);
  assert.equal(await app.rightsOf(NEIGHBOUR), 'stranger');
  app.hear(member('a', {}, { isClosed: false, isPrivate: true }));
  assert.equal(await app.rightsOf(NEIGHBOUR), 'stranger');
  app.hear(member('a', {}, { isClosed: false }));
  assert.equal(await app.rightsOf(NEIGHBOUR), 'viewer');

  const waiting = new MemoryTracker();
  const status = waiting.status();
  waiting.status = () => ({ ...status, master: undefined, members: [{ ...status.members[0], voter: false }] });
  assert.equal(new ClusterRules(waiting, {}).inForce.closedBy, 'joining');
});

test('a data folder remembers whether its cluster was closed, and one of 0.8.0 counts as open', () => {
  const folder = temporaryFolder();
  const isClosedAfter = (rules: string | undefined) => {
    const own = { id: 'a', boot: 1, name: 'a', address: '', clientPort: 0, memberPort: 0, launch: undefined, rules };
    writeFileSync(join(folder, PROFILES_FILE), encodeProfiles([own]));
    return JSON.parse(startingRules({}, 'token', folder)).isClosed;
  };
  assert.equal(JSON.parse(startingRules({}, 'token', folder)).isClosed, undefined);
  assert.equal(isClosedAfter(member('a', {}, { isClosed: true }).rules), true);
  assert.equal(isClosedAfter(member('a', {}).rules), undefined);
  assert.equal(isClosedAfter(undefined), false);
});

test('the status names the instances whose rules differ, and reveals no token or digest', async () => {
  const others = [
    member('a', { viewers: ['10.0.0.2', '10.0.0.1'], adminToken: 'admin' }),
    member('b', { viewers: ['10.0.0.3'] }),
    member('c', {}),
    otherMember({ id: 'old', name: 'old', rules: undefined }),
  ];
  await using app = await instanceBeside(others, { viewers: ['10.0.0.1', '10.0.0.2'], adminToken: 'another' });
  const reply = await app.inject({ url: '/api/v1/cluster', headers: AS_OPERATOR });
  const warnings = warningsOf(ClusterSchema.parse(reply.json())).filter(({ kind }) => kind === 'access');
  assert.deepEqual(
    warnings.map(({ cause }) => plainText(cause)),
    [
      'the instances have different viewers (one and a / b)',
      'the instances have different admin tokens (one / a)',
      "the cluster's rules of access do not apply at old, which cannot share them",
    ],
  );
  assert.ok(!reply.body.includes(digestOf('admin')) && !reply.body.includes('10.0.0.3'));
});
