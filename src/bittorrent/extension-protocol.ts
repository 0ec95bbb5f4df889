// Extended messages (BEP 10). In its handshake (message 0) each side lists the extensions that it supports, with a
// message ID for each. The sender of an extended message uses the ID that the receiver assigned. The handshake also
// contains the length of the request queue, the size of the metadata (BEP 9) and the listening port.

import { formatIp, parseIp } from '../net/address.ts';
import { CodedError } from '../runtime/coded-error.ts';
import { BencodeDictionary, type BencodeInput, type BencodeValue, decodePrefix, encode } from './bencode.ts';

export const EXTENDED_HANDSHAKE = 0;
/** BEP 9. */
export const UT_METADATA = 'ut_metadata';
/** BEP 11. */
export const UT_PEX = 'ut_pex';
/** BEP 54. */
export const LT_DONTHAVE = 'lt_donthave';
/** The payload of `lt_donthave` is a piece index. */
export const DONTHAVE_BYTES = 4;

export const MAX_REQUEST_QUEUE = 2000;
export const MAX_EXTENSIONS = 100;
export const MAX_CLIENT_NAME_CHARACTERS = 64;

export interface ExtendedHandshake {
  /**
   * The message ID of each extension that the sender supports, 1 to 255. 0 disables an extension that was enabled
   * earlier.
   */
  readonly extensions: ReadonlyMap<string, number>;
  /** Name and version of the client. */
  readonly client?: string;
  /** The port on which the sender listens. */
  readonly port?: number;
  /** Number of requests that the sender queues, 1 to MAX_REQUEST_QUEUE. */
  readonly requestQueue?: number;
  /** Size of the info dictionary in bytes (BEP 9). */
  readonly metadataBytes?: number;
  /** The receiver's address as the sender sees it. */
  readonly yourHost?: string;
  /** Whether the sender only uploads and will never request anything (BEP 21). */
  readonly uploadOnly?: boolean;
  /** The first message of our extension `sk_blobs`. Here it arrives a round trip earlier. */
  readonly blobs?: Uint8Array;
  /** Our own field: the signed version of the content, not checked yet. */
  readonly version?: Uint8Array;
}

export class ExtensionProtocolError extends CodedError<'MALFORMED_EXTENDED_MESSAGE'> {
  override readonly name = 'ExtensionProtocolError';

  constructor(message: string, options?: ErrorOptions) {
    super('MALFORMED_EXTENDED_MESSAGE', message, options);
  }
}

/** Returns the payload of a handshake. */
export function encodeExtendedHandshake(handshake: ExtendedHandshake): Uint8Array {
  return encode({
    m: new Map(handshake.extensions),
    v: handshake.client,
    p: handshake.port,
    reqq: handshake.requestQueue,
    metadata_size: handshake.metadataBytes,
    yourip: handshake.yourHost === undefined ? undefined : parseIp(handshake.yourHost),
    upload_only: handshake.uploadOnly === undefined ? undefined : Number(handshake.uploadOnly),
    sk_blobs: handshake.blobs,
    sk_version: handshake.version,
  } satisfies { [key: string]: BencodeInput | undefined });
}

/**
 * Parses the payload of a handshake. Ignores invalid fields.
 * @throws {ExtensionProtocolError} if the payload is not a dictionary
 */
export function parseExtendedHandshake(payload: Uint8Array): ExtendedHandshake {
  const { dictionary } = readExtendedDictionary(payload);
  const extensions = new Map<string, number>();
  const m = dictionary.get('m');
  if (m instanceof BencodeDictionary) {
    for (const [name, number] of m) {
      if (extensions.size === MAX_EXTENSIONS) break;
      if (typeof number === 'number' && number >= 0 && number <= 255) extensions.set(name, number);
    }
  }
  const client = dictionary.get('v');
  const yourIp = dictionary.get('yourip');
  const port = within(dictionary.get('p'), 1, 65_535);
  const requestQueue = within(dictionary.get('reqq'), 1, Number.MAX_SAFE_INTEGER);
  const metadataBytes = within(dictionary.get('metadata_size'), 1, Number.MAX_SAFE_INTEGER);
  const uploadOnly = dictionary.get('upload_only');
  const blobs = dictionary.get('sk_blobs');
  const version = dictionary.get('sk_version');
  const yourHost = yourIp instanceof Uint8Array ? formatIp(yourIp) : undefined;
  return {
    extensions,
    ...(client instanceof Uint8Array ? { client: clientName(client) } : {}),
    ...(port !== undefined ? { port } : {}),
    ...(requestQueue !== undefined ? { requestQueue: Math.min(requestQueue, MAX_REQUEST_QUEUE) } : {}),
    ...(metadataBytes !== undefined ? { metadataBytes } : {}),
    ...(yourHost !== undefined ? { yourHost } : {}),
    ...(typeof uploadOnly === 'number' ? { uploadOnly: uploadOnly !== 0 } : {}),
    ...(blobs instanceof Uint8Array ? { blobs } : {}),
    ...(version instanceof Uint8Array ? { version } : {}),
  };
}

/**
 * Decodes the dictionary at the start of an extended message. Returns it with the offset of the first byte after it.
 * @throws {ExtensionProtocolError}
 */
export function readExtendedDictionary(payload: Uint8Array): { dictionary: BencodeDictionary; end: number } {
  let value: BencodeValue;
  let end: number;
  try {
    ({ value, end } = decodePrefix(payload, { maxDepth: MAX_DEPTH, maxValues: MAX_VALUES, anyOrder: true }));
  } catch (error) {
    throw new ExtensionProtocolError(`an extended message is not bencoded: ${(error as Error).message}`);
  }
  if (value instanceof BencodeDictionary) return { dictionary: value, end };
  throw new ExtensionProtocolError('an extended message does not begin with a dictionary');
}

/** Returns the value if it is a number from `least` to `most`, otherwise undefined. */
export function within(value: BencodeValue | undefined, least: number, most: number): number | undefined {
  return typeof value === 'number' && value >= least && value <= most ? value : undefined;
}

const MAX_DEPTH = 10;
const MAX_VALUES = 2_000;

function clientName(bytes: Uint8Array): string {
  return new TextDecoder()
    .decode(bytes.subarray(0, 4 * MAX_CLIENT_NAME_CHARACTERS))
    .slice(0, MAX_CLIENT_NAME_CHARACTERS);
}
