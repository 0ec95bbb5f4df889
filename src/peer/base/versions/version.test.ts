import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClaimedVersions } from '../../discovery/local/claimed-versions.ts';
import { ContentVersion } from '../../swarm/versions/content-version.ts';
import { testContent, testVersion } from './testing/test-versions.ts';
import { encodeVersion, parseVersion, succession, type Version } from './version.ts';

const OLD = testVersion(1);
const NEW = testVersion(2);
/** A stranger's signature under the publisher's content. */
const STOLEN = testVersion(9, { ...testContent('version 1'), by: 'stranger' });

test('a version survives its encoding, and no byte of it can be changed', () => {
  const bytes = encodeVersion(NEW);
  assert.deepEqual(parseVersion(bytes), NEW);
  for (const at of bytes.keys()) assert.equal(parseVersion(bytes.with(at, bytes[at] ^ 1)), undefined, `byte ${at}`);
  assert.equal(parseVersion(bytes.subarray(0, -1)), undefined);
});

test('only a higher number of the same key is newer', () => {
  const offers = [testVersion(3), NEW, OLD, STOLEN, testVersion(2, { manifest: OLD.manifest })];
  assert.deepEqual(
    offers.map((offered) => succession(NEW, offered)),
    ['newer', 'same', 'older', 'foreign', 'conflict'],
  );
});

function receiving(content: ContentVersion, ...versions: Version[]): ContentVersion {
  for (const version of versions) content.receive(encodeVersion(version), false, undefined);
  return content;
}

test('a download takes the highest version that its peers name for its own sha1', () => {
  const rolledBack = testVersion(3, testContent('version 1'));
  const ignored = [NEW, { ...OLD, number: 7 }, testVersion(8, { sha1: OLD.sha1, isPrivate: true })];
  const content = receiving(new ContentVersion(OLD.sha1, {}), OLD, rolledBack, OLD, ...ignored);
  assert.deepEqual([content.current, content.dispute], [rolledBack, undefined]);
});

test('replayed versions do not keep the newest one out, and a trusted key may rise without a limit', () => {
  const versions = Array.from({ length: 30 }, (_, i) => testVersion(i + 1, { sha1: OLD.sha1 }));
  const newest = versions.at(-1)!;
  const content = receiving(new ContentVersion(OLD.sha1, {}), ...versions.slice(0, -1));
  content.receive(encodeVersion(newest), false, { host: '10.0.0.1', port: 1 });
  assert.deepEqual(content.current, newest);
  for (const options of [{ publisher: OLD.key }, { listedKey: OLD.key }]) {
    assert.deepEqual(receiving(new ContentVersion(OLD.sha1, options), ...versions).current, newest);
  }
});

test('if a stranger signs the same sha1, the download trusts neither key, also after a restart, until the user names one', () => {
  const content = receiving(new ContentVersion(OLD.sha1, {}), STOLEN, OLD);
  assert.match(content.dispute ?? '', new RegExp(`${STOLEN.key} and ${OLD.key}`));
  const restarted = new ContentVersion(OLD.sha1, {});
  restarted.restore(content.stored, true);
  assert.equal(restarted.dispute, content.dispute);

  const chosen = new ContentVersion(OLD.sha1, { publisher: OLD.key, claimed: [STOLEN] });
  chosen.restore(content.stored, true);
  assert.deepEqual([receiving(chosen, STOLEN).current, chosen.dispute], [OLD, undefined]);
});

test('the key that the cluster lists counts before any other, and without its version the content is disputed', () => {
  const content = receiving(new ContentVersion(OLD.sha1, { listedKey: OLD.key }), STOLEN);
  assert.match(content.dispute ?? '', new RegExp(OLD.key));
  assert.deepEqual([receiving(content, OLD, STOLEN).current, content.dispute], [OLD, undefined]);
});

test('a cluster that lists another key later does not replace the stored one', () => {
  const resumed = new ContentVersion(OLD.sha1, { listedKey: STOLEN.key, claimed: [STOLEN] });
  resumed.restore(encodeVersion(OLD), false);
  assert.deepEqual(resumed.current, OLD);
  assert.match(resumed.dispute ?? '', /two publishers/);
});

test('a stranger changes nothing about a version that is expected, or stored with a complete download', () => {
  const expected = receiving(new ContentVersion(OLD.sha1, { version: OLD }), STOLEN);
  const complete = new ContentVersion(OLD.sha1, { claimed: [STOLEN] });
  complete.restore(expected.stored, true);
  for (const content of [expected, complete]) assert.deepEqual([content.current, content.dispute], [OLD, undefined]);
});

test('among namesakes, a content is replaced only if everybody who has it names a key with a later version', () => {
  const isReplaced = (
    ...claims: [sha1: string, version: Version | undefined, isComplete?: boolean, name?: string][]
  ) => {
    const claimed = new ClaimedVersions();
    for (const [sha1, version, isComplete = true, name = 'lesson'] of claims) {
      claimed.add({ sha1, name, isComplete, isShared: false, version: version && encodeVersion(version) });
    }
    return claimed.isReplaced({ sha1: OLD.sha1, name: 'lesson' });
  };
  const evil = testVersion(10, { by: 'stranger' });
  assert.equal(isReplaced([OLD.sha1, OLD], [NEW.sha1, NEW], [OLD.sha1, undefined, false]), true);
  assert.equal(isReplaced([OLD.sha1, OLD], [NEW.sha1, NEW, false]), false, 'nobody has all of the new one');
  assert.equal(isReplaced([OLD.sha1, OLD], [NEW.sha1, NEW, true, 'other']), false, 'another name');
  assert.equal(isReplaced([OLD.sha1, OLD], [evil.sha1, NEW]), false, 'the version of another content');
  assert.equal(isReplaced([OLD.sha1, OLD], [evil.sha1, { ...evil, key: OLD.key }]), false, 'forged');
  assert.equal(isReplaced([OLD.sha1, STOLEN], [OLD.sha1, OLD], [evil.sha1, evil]), false, 'signed by a stranger too');
  assert.equal(
    isReplaced([OLD.sha1, STOLEN], [OLD.sha1, undefined], [evil.sha1, evil]),
    false,
    'shared without a version',
  );
});
