import assert from 'node:assert/strict';
import { hash, randomInt } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { LOG_FILE } from '../../src/cluster/storage/log-store.ts';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { LEVELS, NEWEST_LEVEL } from '../../src/tracker/base/feature-levels.ts';
import { LOAD } from '../faults/load-level.ts';
import { type Scene, type Stage, scenesUnderLoad } from '../faults/stage.ts';
import { madeUpTorrent } from '../harness/made-up-torrent.ts';
import { SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { CatalogueApi } from '../publishing/catalogue-api.ts';
import { downloadLikeAria2 } from '../publishing/download-like-aria2.ts';
import { LAST_RELEASE, programOf } from './releases.ts';

/** A further kill follows an upgrade if this many instances still wait for theirs. */
const KILL_WHEN_WAITING: number[] = [1, ...inSoak(2, 0)];
const TORRENT = madeUpTorrent('release.iso');

/** Kills a random instance, of whatever release, and starts it again. Any of them may become the master. */
async function killOne(stage: Stage): Promise<void> {
  const victim = stage.alive[randomInt(stage.alive.length)];
  await stage.load.midCommit();
  await victim.kill();
  await stage.load.acknowledges(randomInt(LOAD.mostBetweenFaults));
  await victim.start();
  await stage.serves();
}

/** Upgrades a random instance that still runs the last release. */
async function upgradeOne(stage: Stage): Promise<void> {
  const waiting = stage.alive.filter(({ program }) => program !== SWARMKEEPER);
  const [member] = waiting.splice(randomInt(waiting.length), 1);
  await member.instance.stop(randomInt(2) === 0 ? 'SIGTERM' : 'SIGKILL');
  assert.equal((await stage.alive[0].api.cluster()).featureLevel, LAST_RELEASE.level);
  member.program = SWARMKEEPER;
  await member.start();
  await stage.load.acknowledges(randomInt(LOAD.mostBetweenFaults));
  if (KILL_WHEN_WAITING.includes(waiting.length)) await killOne(stage);
}

/** The scene's last check compares the state hashes, so it shows if only the upgraded instances have counted a download. */
async function waitsWithCatalogue(stage: Stage): Promise<void> {
  const upgraded = stage.alive.filter(({ program }) => program === SWARMKEEPER);
  const tryIt = async () => {
    await stage.voters(3);
    for (const { instance } of upgraded) {
      const reply = await new CatalogueApi(instance).upload(TORRENT.file);
      assert.deepEqual([reply.status, (await reply.json()).error?.code], [409, 'OLD_MEMBERS']);
    }
    for (const member of stage.alive) await downloadLikeAria2(member, TORRENT.infoHash);
  };
  await tryIt();
  const master = await stage.master();
  if (upgraded.includes(master)) return;
  assert.equal((await master.api.request('POST', '/api/v1/cluster/step-down', {})).status, 200);
  await tryIt();
}

async function usesCatalogue(stage: Stage): Promise<void> {
  await new CatalogueApi((await stage.slave()).instance).publish(TORRENT.file);
  for (const member of stage.alive) await downloadLikeAria2(member, TORRENT.infoHash);
  for (const { instance, name } of stage.alive) {
    const api = new CatalogueApi(instance);
    assert.equal(hash('sha1', (await api.file(TORRENT.sha1)).info), TORRENT.sha1);
    await waitFor(`three downloads at ${name}`, async () => (await api.torrent(TORRENT.sha1)).downloads === 3);
  }
}

test(`a cluster of ${LAST_RELEASE.version} is upgraded under load, in random order and with kills, after one instance went back`, async (t) => {
  const previous = await programOf(LAST_RELEASE);
  const allButOne: Scene = async (stage) => {
    const back = await stage.master();
    for (const program of [SWARMKEEPER, previous]) {
      assert.equal((await back.instance.stop()).code, 0);
      back.program = program;
      await back.start();
      await stage.serves();
    }
    await upgradeOne(stage);
    await upgradeOne(stage);
    if (LAST_RELEASE.level < LEVELS.catalogue) await waitsWithCatalogue(stage);
  };
  const theLast: Scene = async (stage) => {
    await upgradeOne(stage);
    await stage.voters(3);
    await waitFor('the newest feature level everywhere', async () => {
      const seen = await Promise.all(stage.alive.map(({ api }) => api.cluster()));
      return seen.every(({ featureLevel }) => featureLevel === NEWEST_LEVEL);
    });
    await usesCatalogue(stage);
    t.diagnostic(`${stage.load.acknowledged} announces, at most ${stage.watch.longestSilenceMs} ms without an answer`);

    const member = await stage.slave();
    assert.equal((await member.instance.stop()).code, 0);
    const log = join(member.dataDir, LOG_FILE);
    const before = await readFile(log);
    member.program = previous;
    // At the same feature level, an operator can go back at any time.
    if (LAST_RELEASE.level === NEWEST_LEVEL) return await member.start();
    await assert.rejects(member.start(), /upgrade the program/, 'the older release no longer opens the data folder');
    assert.deepEqual(await readFile(log), before);
    member.program = SWARMKEEPER;
    await member.start();
  };
  await scenesUnderLoad(t, { program: previous }, { 'two instances': allButOne, 'the last instance': theLast });
});
