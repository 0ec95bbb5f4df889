import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Logger, SILENT } from '../../runtime/logger.ts';
import type { MemberView } from '../fault-tolerance/fault-tolerance.ts';
import type { Peer } from '../transport/member-transport.ts';
import { MemberProfiles } from './member-profiles.ts';
import { decodeProfiles, encodeProfiles, MAX_PROFILES, type MemberProfile } from './profile-codec.ts';
import { PROFILES_FILE, ProfileFile } from './profile-file.ts';

function profile(id: string, boot = 1, launch: string | undefined = `${id} ${boot}`): MemberProfile {
  return { id, boot, name: id, address: '10.0.0.1', clientPort: 6969, memberPort: 6968, launch, rules: `of ${id}` };
}

function peer(member: string, boot = 1): Peer {
  return { incarnation: { member, boot, nonce: 0 }, cluster: 'x', host: '10.0.0.1', port: 6968, connection: 'unicast' };
}

function alive(of: Peer): MemberView {
  return { peer: of, state: 'alive', keepalive: { name: of.incarnation.member, clientPort: 6969 } } as MemberView;
}

/** The member `a`, which is connected to these peers. */
function stage(peers: readonly Peer[], stored: readonly MemberProfile[] = []) {
  const sent: MemberProfile[][] = [];
  const saved: string[] = [];
  const profiles = new MemberProfiles(
    { peers: () => peers, send: (_to, _kind, body) => sent.push(decodeProfiles(Buffer.from(body).toString())) },
    { stored, save: (text) => saved.push(text) },
  );
  const hear = (from: Peer, ...told: MemberProfile[]) => profiles.heard(from, Buffer.from(encodeProfiles(told)));
  return { profiles, sent, saved, hear };
}

test('passes on the profiles of dead members, once for each connection and each change', () => {
  const b = peer('b');
  const { profiles, sent } = stage([b], [profile('dead'), profile('removed')]);
  const update = () => profiles.update(profile('a'), ['a', 'dead'], []);
  update();
  update();
  assert.deepEqual(sent, [[profile('a'), profile('dead')]]);
  profiles.connected(b);
  update();
  assert.equal(sent.length, 2);
});

test('keeps what it hears before it has joined, but stores nothing until then', () => {
  const b = peer('b');
  const { profiles, saved, hear } = stage([b]);
  hear(b, profile('b'), profile('dead'));
  profiles.update(profile('a'), [], []);
  assert.deepEqual(saved, []);
  profiles.update(profile('a'), ['a', 'b', 'dead'], []);
  assert.deepEqual(saved, [encodeProfiles([profile('a'), profile('b'), profile('dead')])]);
});

test('believes a member about itself, and others only about a later run of an absent one', () => {
  const [b, c] = [peer('b'), peer('c', 2)];
  const { profiles, hear } = stage([b, c], [profile('c', 5), profile('dead', 3)]);
  hear(c, profile('c', 2));
  hear(b, profile('c', 5), profile('dead', 2));
  assert.deepEqual([profiles.of('c').boot, profiles.of('dead').boot], [2, 3]);
  hear(b, profile('dead', 4));
  assert.equal(profiles.of('dead').boot, 4);
});

test('a member that returns keeps its name, but not its launch, until it has sent its profile', () => {
  const b = peer('b', 2);
  const { profiles } = stage([b], [profile('b', 1)]);
  profiles.update(profile('a'), ['a', 'b'], [alive(b)]);
  assert.deepEqual(profiles.of('b'), { ...profile('b', 2), launch: undefined });
});

test('forgets strangers, but no members, if there are too many', () => {
  const { profiles, hear } = stage([], [profile('dead')]);
  for (let i = 0; i < 2 * MAX_PROFILES; i++) hear(peer(`${i}`), profile(`${i}`));
  profiles.update(profile('a'), ['a', 'dead'], []);
  assert.deepEqual([profiles.of('dead'), profiles.of('0')], [profile('dead'), undefined]);
});

test('refuses malformed profiles', () => {
  const wrong = [{ name: 7 }, { boot: -1 }, { clientPort: 70_000 }, { launch: {} }, { id: 'x'.repeat(1_000) }];
  const texts = wrong.map((fields) => encodeProfiles([{ ...profile('a'), ...fields }]));
  for (const text of ['', 'null', '7', '{"version":1,"profiles":[null]}', ...texts]) {
    assert.throws(() => decodeProfiles(text), { code: 'MALFORMED' }, text);
  }
});

test('replaces a damaged file, but not that of a newer release', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-test-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const text = encodeProfiles([profile('a')]);
  const afterSaving = async (content: string) => {
    writeFileSync(join(folder, PROFILES_FILE), content);
    const file = new ProfileFile(folder, new Logger(SILENT, 'cluster'));
    assert.deepEqual(file.stored, []);
    file.save(text);
    await file.saved();
    return readFileSync(join(folder, PROFILES_FILE), 'utf8');
  };
  assert.equal(await afterSaving('{"vers'), text);
  assert.equal(await afterSaving('{"version":2}'), '{"version":2}');
});
