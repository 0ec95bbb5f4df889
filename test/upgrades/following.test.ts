import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { oldPeers } from './mixed-peers.ts';
import { releasesFrom } from './releases.ts';

/** Long enough for later versions to keep its pieces, by means of pad files. */
const same = randomBytes(600_000).toString('hex');

for (const release of releasesFrom('0.3.0')) {
  test(`a follower of ${release.version} continues after an upgrade, and keeps its user's work`, async (t) => {
    await using peers = await oldPeers(t, release);
    const { stage } = peers;
    const publish = (entries: Record<string, string>) => writeEntries(stage.path('lesson'), entriesOf(entries));
    const watch = async () => {
      const share = peers.run('publisher', 'share', stage.path('lesson'), '--watch');
      await share.until('it seeds', () => share.jsonLines.find(({ event }) => event === 'seeding'));
      return share;
    };
    const follow = () => peers.run('follower', 'get', 'lesson', '--follow', '-o', stage.path('out'));

    const first = { task: 'one', same, edited: 'old', 'gone/file': 'gone' };
    publish(first);
    let publisher = await watch();
    let follower = follow();
    await follower.until('it has the folder', () => follower.jsonLines.find(({ event }) => event === 'done'));
    assert.deepEqual(readEntries(stage.path('out/lesson')), entriesOf(first));

    appendFileSync(stage.path('out/lesson/edited'), ' and mine');
    writeFileSync(stage.path('out/lesson/notes'), 'mine');
    const own = { notes: 'mine', 'edited (edited)': 'old and mine' };
    const arrives = async (entries: Record<string, string>) => {
      await follower.until('it has the version', () =>
        isDeepStrictEqual(readEntries(stage.path('out/lesson')), entriesOf({ ...entries, ...own })),
      );
      await waitFor('the publisher to hear of that', () => {
        const { version } = follower.jsonLines.findLast(({ event }) => event === 'updated') ?? {};
        return version && publisher.jsonLines.some((line) => line.event === 'follower' && line.version === version);
      });
    };
    const second = { task: 'second', same, edited: 'newer', link: '-> same' };
    publish(second);
    await arrives(second);

    for (const each of [follower, publisher]) {
      each.kill('SIGINT');
      assert.equal((await each.ended()).code, 0);
    }
    peers.upgrade();
    const third = { task: 'the third', same, edited: 'newer', 'added/file': 'added' };
    publish(third);
    publisher = await watch();
    follower = follow();
    await arrives(third);
  });
}
