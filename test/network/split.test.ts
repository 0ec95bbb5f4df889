import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { missingForLan } from './lan.ts';
import { FAULT_MS, scenesOnLan } from './lan-place.ts';

test('five members, split into two and three', { skip: missingForLan() }, (t) =>
  scenesOnLan(
    t,
    { instances: 5 },
    {
      'a master among the two is replaced by one of the three, and all follow the new master once they are reconnected':
        async (stage, lan) => {
          const old = await stage.master();
          const [companion, ...three] = lan.names.filter((name) => name !== old.name);
          const two = [old.name, companion];
          await lan.set(two, three, { block: 'everything' });
          await lan.set(three, two, { block: 'everything' });
          const split = sleep(FAULT_MS);
          const later = await stage.watch.takeoverFrom(old);
          await stage.serves();
          await split;
          const ofTheThree = three.map((name) => stage.member(name).clientPort);
          const fromThem = later().every((port) => ofTheThree.includes(port));
          assert.ok(fromThem, `after ${old.clientPort}, answers came from ${later().join(', ')}`);
          await lan.heal();
          await stage.voters(5);
          t.diagnostic(`no instance answered for ${stage.watch.longestSilenceMs} ms`);
        },
    },
  ),
);
