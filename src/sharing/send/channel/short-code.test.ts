import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import { generateMemberKey, type MemberKey } from '../../../cluster/transport/member-key.ts';
import { PskTls } from '../../../peer/base/encryption/psk-tls.ts';
import type { TlsLink } from '../../../peer/base/encryption/tls-link.ts';
import { MemoryPeerNetwork } from '../../../peer/base/transport/testing/memory-peer-transport.ts';
import { Allowance } from '../../../peer/discovery/local/allowance.ts';
import { IncomingHandshakes } from '../../../peer/swarm/connecting/incoming-handshakes.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import { folderOfSender } from '../sender-folder.ts';
import { Channel, channelKey } from './channel.ts';
import { PAIRINGS, pairAsRecipient, pairAsSender } from './short-code.ts';

const INVITATION = randomBytes(20);

/** Returns the sender's end of a new channel, and the recipient's. */
async function channels(t: TestContext, senders: MemberKey | null = null, recipients = senders) {
  const { scope } = testScope(t);
  const network = new MemoryPeerNetwork();
  const transport = network.transport('sender');
  const pskTls = new PskTls(transport, scope);
  const incoming = new IncomingHandshakes(() => undefined, pskTls, scope);
  const accepted = Promise.withResolvers<TlsLink>();
  pskTls.listen(channelKey(senders, INVITATION), accepted.resolve);
  const listener = await transport.listen('sender', 0, (link) => incoming.enter(link));
  const dialed = new PskTls(network.transport('recipient'), scope).connect(
    listener,
    channelKey(recipients, INVITATION),
  );
  return (await Promise.all([accepted.promise, dialed])).map((link) => new Channel(link, 600_000, scope));
}

/** Passes every message on unchanged. */
function relay(from: Channel, to: Channel): void {
  void from.talk(async () => {
    for (;;) to.send(await from.next());
  });
}

describe('The short code', () => {
  it('is the same at both ends of a channel, and new for each channel', async (t) => {
    const codes = new Set<string>();
    for (const [sender, recipient] of [await channels(t), await channels(t)]) {
      const [ours, theirs] = await Promise.all([pairAsSender(sender), pairAsRecipient(recipient)]);
      assert.match(ours, /^\d{4} \d{4}$/);
      assert.equal(ours, theirs);
      codes.add(ours);
    }
    assert.equal(codes.size, 2);
  });

  it('differs if a machine in the middle pairs with each side', async (t) => {
    const [sender, left] = await channels(t);
    const [right, recipient] = await channels(t);
    const pairings = [pairAsSender(sender), pairAsRecipient(recipient), pairAsRecipient(left), pairAsSender(right)];
    const [senders, recipients] = await Promise.all(pairings);
    assert.notEqual(senders, recipients);
  });

  it('is refused if a machine in the middle passes the messages on', async (t) => {
    const [sender, left] = await channels(t);
    const [right, recipient] = await channels(t);
    relay(left, right);
    relay(right, left);
    await Promise.all([pairAsSender(sender), assert.rejects(pairAsRecipient(recipient), { code: 'BAD_CHANNEL' })]);
  });

  it('is refused if the sender chooses its nonce after it has seen the other', async (t) => {
    const [sender, recipient] = await channels(t);
    const refused = assert.rejects(pairAsRecipient(recipient), /changed its nonce/);
    sender.send({ kind: 'commitment', bytes: sender.proofOf(randomBytes(32)) });
    await sender.expect('nonce');
    sender.send({ kind: 'nonce', bytes: randomBytes(32) });
    await refused;
  });

  it('can be tried only a limited number of times', (t) => {
    const { clock } = testScope(t);
    const pairings = new Allowance(PAIRINGS, clock);
    const granted = (nowMs: number) => {
      clock.tick(nowMs - clock.now());
      return Array.from({ length: 1_000 }, () => pairings.take()).filter(Boolean).length;
    };
    assert.deepEqual([0, 15_000, 1e9].map(granted), [100, 3, 100]);
  });
});

it('A channel opens only if both sides have the same key, or none', async (t) => {
  const key = generateMemberKey();
  await channels(t, key);
  for (const other of [generateMemberKey(), null]) {
    await assert.rejects(channels(t, key, other), { code: 'BROKEN' });
    await assert.rejects(channels(t, other, key), { code: 'BROKEN' });
  }
});

it("A sender's name cannot lead out of its folder", () => {
  const names = ['pc-07.lab', '../../.ssh', 'C:\\x', 'a\u202eb\n', 'end.', 'é'.repeat(200)];
  const folders = ['pc-07.lab', '.._.._.ssh', 'C__x', 'a_b_', 'end_', 'é'.repeat(50)].map((name) => `from-${name}`);
  assert.deepEqual(names.map(folderOfSender), folders);
});
