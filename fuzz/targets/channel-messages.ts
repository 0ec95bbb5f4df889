import assert from 'node:assert/strict';
import {
  ChannelError,
  type ChannelMessage,
  ChannelParser,
  encodeChannelMessage,
  NONCE_BYTES,
} from '../../src/sharing/send/channel/channel-messages.ts';
import { folderOfSender } from '../../src/sharing/send/sender-folder.ts';
import { anyBytes, anyList, anyText, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** What sender and recipient of an offer tell each other. Without a key, anybody can be either. */
export const channelMessages: Target = {
  name: 'channel-messages',
  covers: ['sharing/send/channel/channel-messages.ts'],
  refusals: [ChannelError],
  tokens: ['4:kind', '5:hello', '5:peers', '6:secret', '5:bytes', '4:port', '10:isNewcomer'],
  sample(random) {
    const port = random.integer(1, 65_535);
    const proof = exactBytes(random, NONCE_BYTES);
    const identity = { machine: exactBytes(random, 8), instance: exactBytes(random, 8) };
    const messages: ChannelMessage[] = [
      {
        kind: 'hello',
        ...identity,
        calledAs: anyText(random),
        port,
        publicKey: proof,
        signature: anyBytes(random, 70),
      },
      { kind: 'terms', proof, signature: anyBytes(random, 70) },
      { kind: 'unconfirmed', isAsking: random.chance(0.5) },
      {
        kind: random.pick(['commitment', 'nonce', 'proof', 'secret', 'pass'] as const),
        bytes: exactBytes(random, NONCE_BYTES),
      },
      { kind: random.pick(['offer', 'report'] as const), bytes: anyBytes(random, 300) },
      { kind: random.pick(['accept', 'joined', 'confirmed', 'unknown'] as const) },
      { kind: 'peers', peers: anyList(random, 5, () => ({ host: random.pick(['10.0.0.1', 'fe80::1%eth0']), port })) },
    ];
    return Buffer.concat(anyList(random, 4, () => encodeChannelMessage(random.pick(messages))));
  },
  check(input, random) {
    const messages = new ChannelParser().push(input);
    const [parser, cut] = [new ChannelParser(), random.integer(0, input.length)];
    assert.deepEqual([...parser.push(input.subarray(0, cut)), ...parser.push(input.subarray(cut))], messages);
    for (const message of messages) {
      if (message.kind === 'hello') assert.match(folderOfSender(message.calledAs), /^from-[^/\\:\p{C}]{0,100}$/u);
    }
  },
};
