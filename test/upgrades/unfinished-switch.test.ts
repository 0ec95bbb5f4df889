import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { workFoldersOf } from '../../src/peer/disk/place.ts';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { LockedPlace } from '../../src/sharing/update/stage/locked-place.ts';
import { DiskSteps } from '../../src/sharing/update/stage/testing/disk-steps.ts';
import {
  assertReported,
  NEW,
  OLD,
  userWithConflicts,
  VERSIONS,
} from '../../src/sharing/update/stage/testing/interrupted-update.ts';
import { readEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { TestPlace } from '../../src/sharing/update/stage/testing/test-place.ts';
import { deleteTree } from '../../src/sharing/update/work-folders/hidden-tree.ts';
import { enterPrivateNetwork } from '../clients/private-network.ts';
import { releaseOf, sourceOf } from './releases.ts';

if (existsSync('/dev/shm')) process.env.TMPDIR = '/dev/shm';

/** Returns that class of an earlier release, with today's names for what `TestPlace` uses. */
async function lockedPlaceOf(release: string, folder: string): Promise<typeof LockedPlace> {
  const source = await sourceOf(releaseOf(release));
  const { LockedPlace: Earlier } = await import(join(source, 'src/peer', folder, 'locked-place.ts'));
  return class extends Earlier {
    async open(old, next) {
      const opened = await super.open({ ...old, chunks: old.pieceOffsets }, next);
      return { ...opened, unverified: opened.doubtful };
    }

    write(piece, bytes) {
      return super.put(piece, bytes);
    }

    async finish(version) {
      const finished = await super.finish(version);
      if ('lost' in finished) return finished;
      return { ...finished, record: { ...finished.record, pieceOffsets: finished.record.chunks } };
    }
  };
}

const EARLIER = {
  '0.3.0': await lockedPlaceOf('0.3.0', 'folders/update'),
  '0.4.0': await lockedPlaceOf('0.4.0', 'store/stage'),
};

for (const [release, kind] of [
  ['0.3.0', 'exchange'],
  ['0.3.0', 'links'],
  ['0.4.0', 'exchange'],
  ...inSoak(['0.4.0', 'links']),
] as const) {
  test(`disk with ${kind}: a switch that ${release} left at any step is finished, and keeps the work done since`, async (t) => {
    const disk = new DiskSteps(t);
    disk.kind = kind;
    let finished = 0;
    for (let [step, isHit] = [0, true]; isHit; step++) {
      const place = new TestPlace(() => disk.calls);
      place.Locked = EARLIER[release];
      await place.update(VERSIONS[0]);
      const user = userWithConflicts(place, step);
      isHit = await disk.withMishap(step, 'kill', () => place.update(VERSIONS[1]));
      user.add('sub/late');
      place.Locked = LockedPlace;
      await place.recover();
      const entries = readEntries(place.top);
      if (user.sees(entries, NEW)) finished++;
      else assert.ok(user.sees(entries, OLD), `a mixture at step ${step}`);
      await place.update(VERSIONS[1]);
      user.check(NEW);
      assertReported(place);
      assert.deepEqual(readdirSync(workFoldersOf(place.place).beside).sort(), ['lock.db', 'previous']);
      await place.revert();
      assert.equal(readEntries(place.top).get('sub/changed'), 'old');
      user.check(new Map());
      assert.deepEqual(user.strays(OLD), []);
      rmSync(place.place.folder, { recursive: true });
    }
    assert.ok(finished > 20, `only ${finished} switches had begun`);
  });
}

const skip = enterPrivateNetwork();

for (const folder of ['', 'sub']) {
  test(`a switch that 0.3.0 could not finish because of a disk at lesson/${folder} is finished`, { skip }, async () => {
    const place = new TestPlace(() => ({}));
    const mountPoint = join(place.top, folder);
    await place.update(VERSIONS[0]);
    deleteTree(workFoldersOf(place.place).beside);
    execFileSync('mount', ['--bind', mountPoint, mountPoint]);
    try {
      place.Locked = EARLIER['0.3.0'];
      await assert.rejects(place.update(VERSIONS[1]), { code: 'EXDEV' });
      place.Locked = LockedPlace;
      await place.recover();
      assert.deepEqual(published(place), NEW);
      await place.revert();
      assert.deepEqual([published(place), place.kept], [OLD, []]);
    } finally {
      execFileSync('umount', ['--lazy', mountPoint]);
    }
  });
}

function published({ top }: TestPlace): Map<string, string> {
  return new Map([...readEntries(top)].filter(([path]) => !path.includes('.swarmkeeper-')));
}
