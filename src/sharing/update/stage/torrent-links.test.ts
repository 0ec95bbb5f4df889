import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { listEntries, makeEntries } from '../../../peer/disk/tree/testing/disk-tree.ts';
import { withLinks } from '../../../peer/store/testing/with-links.ts';
import { TestPlace, versionOf } from './testing/test-place.ts';

function update(place: TestPlace, text: string, ...links: string[]) {
  return place.update(withLinks(versionOf(new Map([['a', text]])), links), null);
}

describe('an update to a torrent with links', () => {
  for (const isAtomic of [false, true]) {
    it(`adds, changes, removes and names them${isAtomic ? ', with --atomic' : ''}`, async () => {
      const place = new TestPlace(() => ({}));
      place.style = { isAtomic };
      await update(place, 'one', 'kept -> a', 'changed -> a', 'only/gone -> a');
      assert.deepEqual(listEntries(place.top), ['a', 'changed -> a', 'kept -> a', 'only/', 'only/gone -> ../a']);
      const { notCopied } = await update(place, 'two', 'kept -> a', 'changed -> kept', 'out -> ../x', '../x -> a');
      assert.deepEqual(listEntries(place.top), ['a', 'changed -> kept', 'kept -> a']);
      assert.deepEqual(notCopied.map(({ path }) => path).sort(), ['../x', 'out']);
      await update(place, 'three');
      assert.deepEqual(listEntries(place.top), ['a']);
      assert.deepEqual(place.kept, []);
    });
  }

  it("leaves the user's file at the path of a link that an earlier release has ignored", async () => {
    const place = new TestPlace(() => ({}));
    await update(place, 'one');
    const { metainfo } = withLinks(versionOf(new Map([['a', 'one']])), ['mine -> a']);
    place.record = { ...place.record, metainfo, isApplied: false };
    makeEntries(place.top, 'mine');
    await update(place, 'two');
    assert.equal(readFileSync(join(place.top, 'mine'), 'utf8'), 'mine');
  });
});
