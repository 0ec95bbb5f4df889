import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingPrograms } from '../harness/programs.ts';
import { missingForLan } from './lan.ts';
import { ACCESS_POINT } from './switch.ts';
import { WifiRoom } from './wifi-room.ts';

const skip = missingForLan() || missingPrograms('nft');

test('quick answers over a cable hide nothing that is behind an access point', { skip }, async () => {
  await using room = await WifiRoom.open(['asker']);
  await room.connect(['publisher', 'new'], ACCESS_POINT);
  await room.start();
  assert.ok(await room.get('asker'), 'the version of the publisher');
  assert.ok(await room.contents('asker'), 'the contents of every machine');
  assert.ok(await room.machines('asker'), 'every machine');
  assert.ok(await room.send('asker'), 'a file for all');
  await room.switchPublisherOff();
  assert.ok(await room.get('asker'), 'the newer of two copies');
});
