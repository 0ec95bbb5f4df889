import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/peer/store/stage/testing/random-trees.ts';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { DIRECTIONS, mixedPeers } from './mixed-peers.ts';
import { releaseOf, releasesFrom } from './releases.ts';

for (const release of releasesFrom('0.3.0')) {
  const isFirst = release.version === '0.3.0';
  // Each `send` spends seconds waiting for further machines, so the tests run together.
  describe(`send, beside ${release.version}`, { concurrency: true }, () => {
    for (const [from, to] of DIRECTIONS) {
      const onlyMirrors = isFirst && to === 'old';
      // Accepting by a code is slow, so only the release that differs most is tested without a key.
      // In CI, it uses a key in one direction only.
      const keysOfFirst = from === 'old' ? [false, true] : [false, ...inSoak(true)];
      for (const hasKey of isFirst ? keysOfFirst : [true]) {
        const who =
          from === 'old' ? `${release.version} sends to a new peer` : `a new peer sends to ${release.version}`;
        test(`${who} ${hasKey ? 'with' : 'without'} a key: a file, a folder twice, and again after an upgrade`, async (t) => {
          await using peers = await mixedPeers(t, release);
          const { stage } = peers;
          writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
          const key = hasKey ? ['--key-file', stage.path('key')] : [];
          const startRecipient = async () => {
            const options = ['--api-port', '0', '--label', 'lab', '--downloads', stage.path('in')];
            const peer = peers.run(to, 'peer', ...options, ...key);
            await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
            return peer;
          };
          let recipient = await startRecipient();

          const send = async (name: string, ...options: string[]) => {
            const sender = peers.run(from, 'send', stage.path(name), '--to', 'lab', ...key, ...options);
            if (!hasKey) {
              const { code } = await sender.until('it shows a code', () => sender.jsonLines.find((line) => line.code));
              await recipient.until(`it shows the code ${code}`, () =>
                recipient.jsonLines.find((line) => line.event === 'offer' && line.code === code),
              );
              const accepted = await peers.control(to, 'accept', String(code)).ended();
              assert.equal(accepted.code, 0, accepted.stderr);
            }
            const { code, stdout, stderr } = await sender.ended();
            // Only release 0.3.0 gets a mirror here. It updates the folder, but cannot prove that.
            const isUnproven = options.includes('--mirror');
            assert.equal(code, isUnproven ? 1 : 0, stdout + stderr);
            if (isUnproven) assert.match(stderr, /cannot say where it saved it/);
          };

          await stage.write('answer.bin', 100_000);
          await send('answer.bin');
          const [file] = globSync('from-*/answer.bin', { cwd: stage.path('in') });
          await stage.assertSame('answer.bin', join('in', file));

          const arrived = stage.path('in', dirname(file), 'lesson');
          const sendFolder = async (entries: Record<string, string>, ...options: string[]) => {
            writeEntries(stage.path('lesson'), entriesOf(entries));
            await send('lesson', ...options);
            return entriesOf({ ...entries, notes: 'mine' });
          };
          await sendFolder({ task: 'one', same: 'same', 'gone/file': 'gone', link: '-> same' });
          writeFileSync(join(arrived, 'notes'), 'mine');
          const mirror = onlyMirrors ? ['--mirror'] : [];
          const second = await sendFolder({ task: 'second', same: 'same', 'added/file': 'added' }, ...mirror);
          assert.deepEqual(readEntries(arrived), second);
          if (onlyMirrors) {
            await sendFolder({ task: 'beside' });
            const beside = entriesOf({ task: 'beside' });
            assert.deepEqual([readEntries(arrived), readEntries(`${arrived} (2)`)], [second, beside]);
          } else assert.equal(readEntries(globSync(`${arrived} (replaced *`)[0]).get('gone/file'), 'gone');

          peers.upgrade();
          if (to === 'old') {
            recipient.kill('SIGINT');
            assert.equal((await recipient.ended()).code, 0);
            recipient = await startRecipient();
          }
          const third = await sendFolder({ task: 'the third', same: 'same' });
          // The later of two copies is updated.
          if (onlyMirrors) assert.equal(readEntries(`${arrived} (2)`).get('task'), 'the third');
          assert.deepEqual(readEntries(arrived), onlyMirrors ? second : third);
          await stage.assertSame('answer.bin', join('in', file));
        });
      }
    }
  });
}

test('0.4.0 is named when it cannot do what was asked, and its edits stay', async (t) => {
  await using peers = await mixedPeers(t, releaseOf('0.4.0'));
  const { stage } = peers;
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
  const key = ['--key-file', stage.path('key')];
  const peer = peers.run('old', 'peer', '--api-port', '0', '--label', 'lab', '--downloads', stage.path('in'), ...key);
  await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
  const deliver = async (text: string) => {
    writeEntries(stage.path('exam'), entriesOf({ questions: text, answers: 'Answer:' }));
    for (const name of ['scene', 'assets']) writeFileSync(stage.path(name), stage.path(text));
    const run = (verb: string, name: string, ...options: string[]) =>
      peers.run('new', verb, stage.path(name), '--to', 'lab', ...key, ...options).ended();
    return await Promise.all([
      run('send', 'exam', '--keep-edits'),
      run('send', 'scene', '--mirror'),
      run('share', 'assets', '--update', '--wait'),
    ]);
  };
  assert.deepEqual(
    (await deliver('first')).map(({ code }) => code),
    [0, 1, 1],
  );
  const [exam] = globSync(stage.path('in/from-*/exam'));
  writeFileSync(join(exam, 'answers'), '42');
  for (const { code, stderr } of await deliver('second')) {
    assert.equal(code, 1);
    assert.match(stderr, /its release cannot do --/);
  }
  assert.deepEqual(readEntries(exam), entriesOf({ questions: 'first', answers: '42' }));
});
