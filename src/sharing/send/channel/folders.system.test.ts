// A folder that is sent again.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { globSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, dirname } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { generateMemberKey, type MemberKey } from '../../../cluster/transport/member-key.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { SendOptions } from '../../base/peer-control.ts';
import { Room } from '../../items/testing/room.ts';
import { folderOfSender } from '../sender-folder.ts';
import { acceptNext, rowOf } from '../testing/offer-steps.ts';

async function office(t: TestContext, key: MemberKey | null) {
  const room = new Room(t);
  const [scanner, anna, ben] = await Promise.all(['scanner', 'anna', 'ben'].map((each) => room.machine(each, key)));
  const source = room.path('scans');
  /** Sends the folder with only this file in it. */
  const send = (file: string, to: string, options?: SendOptions) => {
    rmSync(source, { recursive: true, force: true });
    mkdirSync(source);
    writeFileSync(`${source}/${file}`, randomBytes(300_000));
    return scanner.control.send(source, [to], options);
  };
  const inAnnas = (...names: string[]) => room.path('anna', folderOfSender(hostname()), ...names);
  const live = () => readdirSync(inAnnas('scans'));
  return { scanner, anna, ben, send, inAnnas, live, visible: (file: string) => globSync(inAnnas('**', file)) };
}

describe('A folder that is sent again', { concurrency: true }, () => {
  test('keeps what it replaces unless it is an update, and both sides know', async (t) => {
    const { anna, send, inAnnas, live, visible } = await office(t, null);
    const deliver = async (file: string, update: boolean) => {
      const sent = await send(file, 'anna', { update });
      assert.equal((await waitFor('the offer', () => anna.service.offers[0])).isMirror, update || undefined);
      await acceptNext(anna);
      const { replaced } = await rowOf(sent, 'anna', 'done');
      assert.deepEqual(live(), [file]);
      return [replaced, (await anna.control.status(sent.sha1)).update?.replaced];
    };
    assert.deepEqual(await deliver('monday', false), [undefined, undefined]);
    const [told, kept] = await deliver('tuesday', false);
    assert.deepEqual([kept, told?.files], [{ folder: inAnnas(told!.folder), files: 1 }, 1]);
    assert.deepEqual(visible('monday'), [`${kept!.folder}/monday`]);
    assert.deepEqual(await deliver('wednesday', true), [undefined, undefined]);
    assert.deepEqual([visible('monday').length, visible('tuesday')], [1, []]);
  });

  test('keeps it also if an interrupted --update had begun', async (t) => {
    const { scanner, anna, send, live, visible } = await office(t, generateMemberKey());
    await rowOf(await send('monday', 'anna'), 'anna', 'done');
    scanner.peer.manager.setRates({ upload: 20_000 });
    const { sha1 } = await send('tuesday', 'anna', { update: true });
    const mirrored = await waitFor('the update', () => anna.peer.contents.get(sha1)?.download);
    const again = await scanner.control.offer(sha1, ['anna']);
    await waitFor('its end', () => mirrored.isClosed);
    scanner.peer.manager.setRates({ upload: Number.POSITIVE_INFINITY });
    await rowOf(again, 'anna', 'done');
    assert.deepEqual([live(), visible('monday').length], [['tuesday'], 1]);
  });

  test('is not updated by a recipient that passes a later version on', async (t) => {
    const { ben, send, live, visible } = await office(t, generateMemberKey());
    await rowOf(await send('monday', 'anna'), 'anna', 'done');
    const later = await send('tuesday', 'ben');
    await rowOf(later, 'ben', 'done');
    await rowOf(await ben.control.offer(later.sha1, ['anna']), 'anna', 'done');
    assert.deepEqual([live(), visible('tuesday').map((each) => basename(dirname(each)))], [['monday'], ['scans (2)']]);
  });
});

test('a recipient cannot update a folder by passing a later version on', async (t) => {
  const { ben, send, live } = await office(t, generateMemberKey());
  await rowOf(await send('monday', 'anna'), 'anna', 'done');
  const later = await send('tuesday', 'ben');
  await rowOf(later, 'ben', 'done');
  const passedOn = await ben.control.offer(later.sha1, ['anna'], { update: true });
  assert.match(String((await rowOf(passedOn, 'anna', 'paused')).reason), /only its original sender/);
  assert.deepEqual(live(), ['monday']);
});

test('what is sent again after the recipient has removed it arrives beside the first delivery', async (t) => {
  const { anna, send, inAnnas } = await office(t, generateMemberKey());
  const first = await send('monday', 'anna');
  await rowOf(first, 'anna', 'done');
  await anna.control.remove(first.sha1);
  await rowOf(await send('tuesday', 'anna'), 'anna', 'done');
  assert.deepEqual([readdirSync(inAnnas('scans')), readdirSync(inAnnas('scans (2)'))], [['monday'], ['tuesday']]);
});
