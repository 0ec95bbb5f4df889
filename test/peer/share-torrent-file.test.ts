import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { assertFiles, writeFiles } from '../../src/peer/content/testing/test-managers.ts';
import { testContent } from '../../src/peer/store/testing/test-content.ts';
import { Stage } from './stage.ts';

const CONTENTS = {
  file: testContent([{ path: [], length: 100_000 }], { pieceLength: 16_384 }),
  folder: testContent(
    [
      { path: ['a'], length: 70_000 },
      { path: ['b', 'c'], length: 9 },
    ],
    { pieceLength: 16_384 },
  ),
};

for (const [what, content] of Object.entries(CONTENTS)) {
  test(`\`share\` shares a torrent file, and names the command that seeds its ${what}`, async (t) => {
    const stage = await Stage.open(t);
    writeFiles(stage.path('have'), content);
    writeFileSync(stage.path('x.torrent'), content.metainfo);
    const { process, shared } = await stage.share(stage.path('x.torrent'));
    assert.equal(shared[0].name, 'x.torrent');
    const hint = await process.until('the hint', () => /`swarmkeeper (get .*?)`/.exec(process.stderr)?.[1]);
    const [command, ...args] = hint.replace('FOLDER', stage.path('have')).split(' ');
    const seeder = stage.run(command, ...args);
    const done = await seeder.until('it is complete', () => seeder.jsonLines.find(({ event }) => event === 'done'));
    assert.equal(done.fetched, 0);
    await stage.get(formatInfoHash(content.info.infoHash), 'got', '--data', stage.path('other'));
    assertFiles(stage.path('got'), content);
  });
}
