import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, writeFileSync } from 'node:fs';
import { describe, type TestContext, test } from 'node:test';
import { generateMemberKey, type MemberKey } from '../../cluster/transport/member-key.ts';
import { encodeVersion, signVersion } from '../../peer/base/versions/version.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { type SigningKey, signingKey } from '../../runtime/ed25519.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { Room } from '../items/testing/room.ts';
import { ChannelSender } from './channel/channel-sender.ts';
import { Confirmations } from './channel/confirmations.ts';
import { ContentOffers, type OfferedContent } from './content-offers.ts';
import type { Recipient } from './recipient-row.ts';
import { Recipients } from './recipients.ts';
import { acceptNext } from './testing/offer-steps.ts';

/** Opens a sender that says in its offers whatever the test likes, and a teacher who receives them. */
async function liar(t: TestContext, key: MemberKey | null) {
  const room = new Room(t);
  const [sender, teacher] = await Promise.all(['sender', 'teacher'].map((each) => room.machine(each, key)));
  const offers = await ContentOffers.open({
    scope: sender.peer.scope,
    discovery: sender.peer.machineDiscovery,
    key,
    port: sender.peer.port,
  });
  t.after(() => offers.close());
  const write = (name: string) => {
    writeFileSync(room.path(name), randomBytes(1_000));
    return room.path(name);
  };
  const offer = (said: OfferedContent, content: Partial<PeerContent> = {}, signer?: SigningKey) => {
    const recipients = new Recipients(['teacher'], sender.peer.scope);
    const options = { peer: sender.peer, key, content, to: ['teacher'], confirmations, signerFor: () => signer };
    offers.offer(said, recipients, new ChannelSender(options));
    // Until its code is confirmed, a machine has not seen the offer.
    const answers = () => recipients.rows.filter(({ reason }) => !reason?.includes('not confirmed its code'));
    return (state: Recipient['state']) => waitFor(state, () => answers().find((each) => each.state === state));
  };
  return { room, sender, teacher, write, offer };
}

const confirmations = new Confirmations(() => true);

describe('What the user has accepted is what arrives', { concurrency: true }, () => {
  for (const verb of ['share', 'send']) {
    test(`with ${verb}`, async (t) => {
      const { room, sender, teacher, write, offer } = await liar(t, null);
      const files = () =>
        readdirSync(room.path('teacher'), { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
      const sentBy = verb === 'send' ? 'sender' : undefined;
      const { content } = await sender.peer.paths.share(write('setup.run'), { sentBy });
      const accepted = async (name: string, size: number) => {
        const reported = offer({ infoHash: content.infoHash, name, size }, content);
        const { id } = await waitFor('the offer', () =>
          teacher.service.offers.find((each) => each.name === name && each.size === size),
        );
        await teacher.service.acceptOffer(content.sha1, undefined, id);
        return reported;
      };
      for (const [name, size] of [
        ['notes.txt', 1_000],
        ['setup', 1_000],
        ['setup.run', 12],
      ] as const) {
        const { reason } = await (await accepted(name, size))('paused');
        assert.match(String(reason), new RegExp(`the offer was false: it said "${name}" \\(${size} bytes`));
        assert.deepEqual(files(), []);
      }
      await (await accepted('setup.run', 1_000))('done');
      assert.deepEqual(
        files().map(({ name }) => name),
        ['setup.run'],
      );
    });
  }

  test('also if the peer restarts before it has the torrent', async (t) => {
    const { room, sender, teacher, write, offer } = await liar(t, null);
    const { content } = await sender.peer.paths.share(write('setup.run'));
    await sender.control.pause(content.sha1);
    offer({ infoHash: content.infoHash, name: 'notes.txt', size: 12 });
    await acceptNext(teacher);
    await teacher.control.close();
    await sender.control.resume(content.sha1);
    const { control } = await room.machine('teacher');
    const { reason } = await waitFor('the end', () => control.contents.find(({ state }) => state !== 'metadata'));
    assert.match(String(reason), /the offer was false/);
  });

  test('also if the name is too long for an offer', async (t) => {
    const { sender, write, offer } = await liar(t, generateMemberKey());
    const name = `x${'é'.repeat(120)}.txt`;
    const { content } = await sender.peer.paths.share(write(name));
    await offer({ infoHash: content.infoHash, name, size: 1_000 })('done');
  });
});

describe('An offer of a private content is answered like one of an unknown content', { concurrency: true }, () => {
  for (const key of [null, generateMemberKey()]) {
    test(key ? 'with a key' : 'without a key', async (t) => {
      const { sender, teacher, write, offer } = await liar(t, key);
      const secrets = [
        await teacher.peer.paths.share(write('film'), { isPrivate: true }),
        await teacher.peer.paths.share(write('marks'), { sentBy: 'teacher' }),
      ].map(({ content }) => content);
      const { content } = await sender.peer.paths.share(write('decoy'), { sentBy: 'sender' });
      for (const isSent of [false, true]) {
        const answers = [randomBytes(20), ...secrets.map(({ infoHash }) => infoHash)].map(async (infoHash) => {
          const { bytesDone, reason } = await offer(
            { infoHash, name: 'x', size: 1 },
            isSent ? content : {},
          )(key ? 'downloading' : 'asked');
          assert.deepEqual([bytesDone, reason], [0, undefined]);
        });
        await Promise.all(answers);
      }
      for (const { sha1, id } of teacher.service.offers.filter((each) => teacher.peer.contents.get(each.sha1))) {
        await assert.rejects(teacher.service.acceptOffer(sha1, undefined, id), { code: 'PRIVATE' });
      }
      assert.deepEqual(
        secrets.map(({ knownPeers }) => knownPeers),
        [0, 0],
      );
    });
  }
});

describe('Only the publisher can ask for an update of a public content', { concurrency: true }, () => {
  const publisher = signingKey(Buffer.alloc(32, 1));
  const other = signingKey(Buffer.alloc(32, 2));
  const run = randomBytes(8);
  const updateOf = ({ infoHash, name, version }: PeerContent): OfferedContent => {
    const signed = encodeVersion(signVersion(publisher, version));
    const complete = (offer) => ({ ...offer, run, mode: 'update', version: signed });
    return { infoHash, name, size: 1_000, complete };
  };

  for (const [who, signer] of Object.entries({ nobody: undefined, 'another key': other })) {
    test(`not if ${who} has signed the channel`, async (t) => {
      const { sender, teacher, write, offer } = await liar(t, null);
      const { content } = await sender.peer.paths.share(write('notes'));
      offer(updateOf(content), content, signer);
      await assert.rejects(acceptNext(teacher), { code: 'NOT_AS_OFFERED' });
    });
  }

  test("a stranger's offer does not borrow the signature of a later channel of the same run", async (t) => {
    const { sender, teacher, write, offer } = await liar(t, null);
    const { content } = await sender.peer.paths.share(write('notes'));
    const update = updateOf(content);
    offer(update, content);
    const { sha1, id } = await waitFor('the update', () => teacher.service.offers[0]);
    offer({ ...update, complete: (plain) => ({ ...update.complete(plain), mode: 'plain' }) }, content, publisher);
    await waitFor('the plain offer', () => teacher.service.offers.some(({ isUpdate }) => !isUpdate));
    await assert.rejects(teacher.service.acceptOffer(sha1, undefined, id), { code: 'NOT_AS_OFFERED' });
  });
});
