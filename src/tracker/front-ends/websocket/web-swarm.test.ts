import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AUDIENCES, WebSwarm } from './web-swarm.ts';

/** Returns a swarm of 100 peers, numbered in the order of their arrival. Every second one is a seeder. */
function stage() {
  const peers = Array.from({ length: 100 }, (_, number) => ({
    id: `${number}`,
    number,
    isSeeder: number % 2 === 0,
    place: 0,
  }));
  const swarm = new WebSwarm<(typeof peers)[number]>('content');
  for (const peer of peers) swarm.add(peer);
  return { swarm, peers };
}

for (const audience of AUDIENCES) {
  test(`offers to ${audience} reach early and late arrivals`, () => {
    const { swarm, peers } = stage();
    for (const sender of peers) {
      const halves = swarm.pick(audience, 10, sender).map(({ number }) => number < 50);
      assert.equal(new Set(halves).size, 2);
    }
  });

  test(`offers to ${audience} can reach that whole audience except their sender`, () => {
    const { swarm, peers } = stage();
    const members = peers.filter(({ isSeeder }) => audience !== (isSeeder ? 'leechers' : 'seeders'));
    for (const sender of peers) {
      assert.deepEqual(new Set(swarm.pick(audience, 100, sender)), new Set(members.filter((peer) => peer !== sender)));
    }
  });
}
