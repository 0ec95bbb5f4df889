// Our extension `sk_neighbours` (BEP 10) lets a peer introduce others to each other. Each message is a dictionary,
// followed by a list of peers as in BEP 11. Unknown types and keys are ignored; any other change needs another name for
// the extension. ../peer/swarm/neighbours/README.md describes the conversation.

import { withoutZone } from '../net/address.ts';
import { encode } from './bencode.ts';
import { readExtendedDictionary, within } from './extension-protocol.ts';
import type { PeerEndpoint } from './magnet.ts';
import { encodePeerExchange, parsePeerExchange } from './peer-exchange.ts';

export const SK_NEIGHBOURS = 'sk_neighbours';
/** Further peers in one message are ignored. */
export const MAX_NAMED_PEERS = 16;
export const INTRODUCTION_TYPES = ['ask', 'dial', 'expect', 'full'] as const;

export interface Introduction {
  /**
   * - `ask`: the sender wants more neighbours than `peers`, which it has.
   * - `dial`: connect to `peers`.
   * - `expect`: `peers` are about to connect.
   * - `full`: close this connection. It names no peers.
   */
  readonly type: (typeof INTRODUCTION_TYPES)[number];
  /** Link-local addresses travel without their zone. */
  readonly peers: readonly PeerEndpoint[];
}

/** Returns the payload of a message. */
export function encodeIntroduction({ type, peers }: Introduction): Uint8Array {
  const added = peers
    .slice(0, MAX_NAMED_PEERS)
    .map(({ host, port }) => ({ host: withoutZone(host), port, seed: false, utp: false, reachable: false }));
  return Buffer.concat([encode({ t: INTRODUCTION_TYPES.indexOf(type) }), encodePeerExchange({ added, dropped: [] })]);
}

/**
 * @returns undefined for an unknown type of message
 * @throws {ExtensionProtocolError}
 */
export function parseIntroduction(payload: Uint8Array): Introduction | undefined {
  const { dictionary, end } = readExtendedDictionary(payload);
  const index = within(dictionary.get('t'), 0, INTRODUCTION_TYPES.length - 1);
  if (index === undefined) return undefined;
  const { added } = parsePeerExchange(payload.subarray(end));
  const peers = added.slice(0, MAX_NAMED_PEERS).map(({ host, port }) => ({ host, port }));
  return { type: INTRODUCTION_TYPES[index], peers };
}
