import { SK_BLOBS } from '../../../bittorrent/blob-messages.ts';
import { LT_DONTHAVE, UT_METADATA, UT_PEX } from '../../../bittorrent/extension-protocol.ts';
import { SK_NEIGHBOURS } from '../../../bittorrent/introductions.ts';
import { SK_ADDRESSES } from '../../../bittorrent/other-addresses.ts';
import { EXCHANGE_NUMBERS } from './exchange-messages.ts';

/**
 * Our own extension: swarmkeeper peers may send each other requests of up to MAX_BLOCK_BYTES. It has a name but no
 * messages. A peer that is short of memory rejects the longest requests.
 */
export const HUGE_REQUESTS = 'sk_huge_requests';
/**
 * Our own extension, also without messages: a seeder that hides its pieces tells swarmkeeper peers that it has all of
 * them.
 */
export const COMPLETE = 'sk_complete';
/** Our own extension, see `Liveness`. Its one message has one byte: 1 if the other end's bytes arrive, or 0. */
export const HEARTBEAT = 'sk_heartbeat';
/**
 * Our own extension. Only machines that know the media of their cards name it. Its one message is empty, and says that
 * the sender's end of this connection is wireless.
 */
export const WIRELESS = 'sk_wireless';
/** Our own extension, see `SessionCompression`. */
export const ZSTD = 'sk_zstd';
/** The message IDs that peers must use for extensions when they write to us (BEP 10). */
export const OUR_NUMBERS = new Map([
  [UT_METADATA, 1],
  [UT_PEX, 2],
  [LT_DONTHAVE, 3],
  [HUGE_REQUESTS, 12],
  [COMPLETE, 5],
  [SK_BLOBS, 6],
  [HEARTBEAT, 13],
  [SK_NEIGHBOURS, 7],
  [SK_ADDRESSES, 8],
  [ZSTD, 9],
  [WIRELESS, 10],
  ...EXCHANGE_NUMBERS,
]);
export const CLIENT_NAME = 'Swarmkeeper';
