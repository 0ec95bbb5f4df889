// What one run of `send` gives to whom, and what is left of that in the next run.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, type TestContext, test } from 'node:test';
import { generateMemberKey } from '../../../cluster/transport/member-key.ts';
import type { TlsKey } from '../../../peer/base/encryption/psk-tls.ts';
import { signingKey } from '../../../runtime/ed25519.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import type { CodeQuestion } from '../../base/peer-control.ts';
import { HOST, Room, type RoomMachine } from '../../items/testing/room.ts';
import { encodeOfferMessage } from '../offer-messages.ts';
import { acceptNext, rowOf } from '../testing/offer-steps.ts';
import { Channel, channelKey } from './channel.ts';
import type { ChannelMessage } from './channel-messages.ts';
import { ChannelSender } from './channel-sender.ts';
import { Confirmations } from './confirmations.ts';
import { signChannel } from './proofs.ts';
import { pairAsRecipient } from './short-code.ts';

const SIZE = 3_000_000;

/** Begins to send a file to the teacher and a stranger, so slowly that both get only a part. */
async function begunRun(t: TestContext) {
  const room = new Room(t);
  const [pupil, teacher, stranger] = await Promise.all(
    ['pupil', 'teacher', 'stranger'].map((each) => room.machine(each)),
  );
  const path = room.path('answer.bin');
  const bytes = randomBytes(SIZE);
  writeFileSync(path, bytes);
  pupil.peer.manager.setRates({ upload: 500_000 });
  const { sha1 } = await pupil.control.send(path, ['teacher', 'stranger']);
  await Promise.all([teacher, stranger].map(acceptNext));
  const bytesAt = ({ peer }: RoomMachine) => peer.contents.get(sha1)?.download?.bytesDone ?? 0;
  await waitFor('a part', () => bytesAt(teacher) > 0 && bytesAt(stranger) > 0);
  pupil.peer.manager.setRates({ upload: 1 });
  const content = stranger.peer.contents.get(sha1)!;
  const learned = stranger.peer.manager.sentKeys.keysOf(content);
  const opens = ({ peer }: RoomMachine, key: TlsKey) =>
    stranger.peer.manager.pskTls.connect({ host: HOST, port: peer.port }, key).then(
      (link) => link.close() ?? true,
      () => false,
    );
  assert.deepEqual([await opens(pupil, learned[0]), await opens(teacher, learned[0])], [true, true]);
  /** Checks that the teacher has the file once, and that nothing the stranger has learned leads to these machines. */
  const assertOnlyTeacher = async (...holders: RoomMachine[]) => {
    const copies = globSync(room.path('teacher/*/*')).map((each) => readFileSync(each).equals(bytes));
    assert.deepEqual(copies, [true]);
    for (const holder of holders) for (const key of learned) assert.equal(await opens(holder, key), false);
    assert.ok(bytesAt(stranger) < SIZE);
  };
  return { room, pupil, teacher, stranger, path, sha1, bytesAt, assertOnlyTeacher };
}

/** A sender's user whose answers the test gives. */
function confirmer() {
  const asked: (CodeQuestion & { answer: (isSame: boolean) => void })[] = [];
  return {
    confirm: (question: CodeQuestion) => new Promise<boolean>((answer) => asked.push({ ...question, answer })),
    about: (name: string) => waitFor(`a question about ${name}`, () => asked.find((each) => each.name === name)),
  };
}

describe('A machine of an earlier run gets nothing more, and the others resume', { concurrency: true }, () => {
  test('if the same peer sends to others', async (t) => {
    const { pupil, teacher, sha1, assertOnlyTeacher } = await begunRun(t);
    const again = await pupil.control.offer(sha1, ['teacher']);
    pupil.peer.manager.setRates({ upload: Number.POSITIVE_INFINITY });
    await rowOf(again, 'teacher', 'done');
    await assertOnlyTeacher(pupil, teacher);
  });

  test('if the next run has a key', async (t) => {
    const { room, path, sha1, bytesAt, assertOnlyTeacher, ...first } = await begunRun(t);
    await Promise.all([first.pupil.control.close(), first.teacher.control.close()]);
    const key = generateMemberKey();
    const [pupil, teacher] = await Promise.all(['pupil', 'teacher'].map((each) => room.machine(each, key)));
    await rowOf(await pupil.control.send(path, ['teacher', 'stranger']), 'teacher', 'done');
    assert.ok((await teacher.control.status(sha1)).downloaded < SIZE);
    await assertOnlyTeacher(pupil, teacher);
  });

  test('if the user refuses its code', async (t) => {
    const { room, path, teacher, stranger, assertOnlyTeacher, ...first } = await begunRun(t);
    await first.pupil.control.close();
    const pupil = await room.machine('pupil');
    const user = confirmer();
    const again = await pupil.control.send(path, ['teacher', 'stranger'], { confirm: user.confirm });
    const { code, answer } = await user.about('teacher');
    await waitFor('the code at the teacher', () => teacher.service.status.codes.incoming[0]?.code === code);
    assert.equal(pupil.peer.manager.traffic.upMeter.total, 0);
    answer(true);
    await rowOf(again, 'teacher', 'done');
    (await user.about('stranger')).answer(false);
    assert.match(String((await rowOf(again, 'stranger', 'declined')).reason), /another code/);
    await assertOnlyTeacher(pupil, teacher);
  });

  test('if it poses as the sender', async (t) => {
    const { pupil, teacher, stranger, path, sha1 } = await begunRun(t);
    // It needs the whole file only because an unchanged program offers nothing less.
    pupil.peer.manager.setRates({ upload: Number.POSITIVE_INFINITY });
    await teacher.control.pause(sha1);
    await rowOf(await pupil.control.send(path, ['stranger']), 'stranger', 'done');
    await teacher.control.resume(sha1);
    const keys = () => teacher.peer.manager.sentKeys.keysOf(teacher.peer.contents.get(sha1)!);
    const before = keys();
    await stranger.control.offer(sha1, ['teacher']);
    await waitFor('the question', () => teacher.service.offers.length > 0);
    assert.deepEqual(keys(), before);
  });
});

test('a machine learns nothing unless it is confirmed, and only its own confirmation counts', async (t) => {
  const room = new Room(t);
  const [pupil, guests] = await Promise.all(['pupil', 'guests'].map((each) => room.machine(each)));
  writeFileSync(room.path('answer.txt'), 'answer');
  const { content } = await pupil.peer.paths.share(room.path('answer.txt'), { sentBy: 'pupil' });
  t.mock.getter(content.download!.connections, 'needsSwarm', () => true);
  const verdicts: boolean[] = [];
  const confirmations = new Confirmations(() => verdicts.shift()!);
  const sender = new ChannelSender({
    peer: pupil.peer,
    key: null,
    content,
    to: ['all'],
    confirmations,
  });
  t.after(() => sender.close());
  const states: string[] = [];
  const token = new Uint8Array(8);
  const about = { infoHash: content.infoHash, run: token, machine: token, calledAs: 'all' };
  const report = {
    kind: 'report',
    ...about,
    instance: token,
    port: 1,
    alsoCalled: [],
    bytesDone: 0,
    bytesPerSecond: 0,
  };
  sender.listen({
    offerFor: () => ({ kind: 'offer', ...about, name: 'answer.txt', size: 6, mode: 'plain', to: [], from: '' }),
    receive: ({ name, state }) => states.push(state) > 0 && name === 'guest',
  });
  const newSigner = () => signingKey(randomBytes(32));
  const visit = async (verdict?: boolean, name = 'guest', state = 'downloading', signer = newSigner()) => {
    const link = await guests.peer.manager.pskTls.connect(
      { host: HOST, port: pupil.peer.port },
      channelKey(null, sender.id),
    );
    const channel = new Channel(link, 600_000, guests.peer.scope);
    t.after(() => channel.close());
    channel.send({
      kind: 'hello',
      machine: token,
      instance: token,
      calledAs: 'all',
      port: 1,
      publicKey: signer.publicKey,
      signature: signChannel(channel, signer),
    });
    await pairAsRecipient(channel);
    const received: ChannelMessage[] = [];
    void channel.talk(async () => {
      for (;;) received.push(await channel.next());
    });
    const count = (kind: string) => received.filter((each) => each.kind === kind).length;
    channel.send({ kind: 'joined' });
    if (verdict === undefined) return count;
    verdicts.splice(0, 1, verdict);
    channel.send({ kind: 'accept' });
    channel.send({ kind: 'report', bytes: encodeOfferMessage({ ...report, name, state }) });
    if (name !== 'guest') await waitFor('the end of the channel', () => channel.scope.isClosed);
    else await waitFor('the verdict', () => count('confirmed') > 0 || count('unconfirmed') > 2);
    if (count('confirmed') > 0) channel.send({ kind: 'report', bytes: encodeOfferMessage({ ...report, name, state }) });
    return count;
  };
  const outsiders = [await visit(), await visit(false, 'guest', 'done'), await visit(true, 'heir of the address')];
  assert.deepEqual(states, ['asked', 'asked']);
  const known = newSigner();
  const admitted = [await visit(true, 'guest', 'done', known), await visit(false, 'guest', 'downloading', known)];
  await waitFor('the admitted ones know each other', () => admitted.every((count) => count('peers') > 0));
  const forged = { ...newSigner(), publicKey: known.publicKey };
  await assert.rejects(visit(true, 'guest', 'done', forged), { code: 'BAD_CHANNEL' });
  const kinds = ['proof', 'terms', 'offer', 'secret', 'pass', 'peers'];
  for (const count of outsiders) assert.deepEqual(kinds.filter(count), []);
});

test('each code of a content can be accepted or declined by itself, and ends with its run', async (t) => {
  const room = new Room(t);
  const [pupil, other, teacher] = await Promise.all(['pupil', 'other', 'teacher'].map((each) => room.machine(each)));
  writeFileSync(room.path('answer.txt'), 'answer');
  const { sha1, ...first } = await pupil.control.send(room.path('answer.txt'), ['teacher', 'other']);
  await rowOf(first, 'teacher', 'asked');
  await acceptNext(other);
  await rowOf(first, 'other', 'done');
  const codes = () => teacher.service.offers.map(({ code }) => code);
  const second = await pupil.control.offer(sha1, ['teacher']);
  const { code } = await rowOf(second, 'teacher', 'asked');
  assert.deepEqual(codes(), [code]);
  const passedOn = await other.control.offer(sha1, ['teacher']);
  const { code: otherCode } = await rowOf(passedOn, 'teacher', 'asked');
  assert.deepEqual(codes(), [code, otherCode]);
  await assert.rejects(teacher.service.acceptOffer(sha1), { code: 'AMBIGUOUS_OFFER' });
  teacher.service.declineOffer(sha1, teacher.service.offers[1].id);
  await rowOf(passedOn, 'teacher', 'declined');
  await acceptNext(teacher);
  await rowOf(second, 'teacher', 'done');
});
