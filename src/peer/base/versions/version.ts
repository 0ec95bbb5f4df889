// A version is a publisher's signed statement: "number N of my path is this torrent with this manifest". Any peer may pass it on.
//
//   format 1 | flags 1 | key 32 | number 4 | epoch 6 | sha1 20 | manifest 32 | signature 64        integers are big-endian

import { isSignedBy, type SigningKey } from '../../../runtime/ed25519.ts';

export const VERSION_BYTES = 160;
export const MAX_VERSION_NUMBER = 2 ** 32 - 1;

/** Plain data. All texts are lowercase hexadecimal. */
export interface Version {
  /** The public key of the publisher's path (`PathKeys`), 64 digits. */
  readonly key: string;
  /** From 1. Of two versions with one key, the one with the higher number is the newer one. */
  readonly number: number;
  /** The number plus this is the time in its publication, see `VersionCounter`. */
  readonly epochMs: number;
  readonly sha1: string;
  /** The SHA-256 of its manifest, 64 digits. */
  readonly manifest: string;
  /** True for a private or sent content. Such a version travels only between the peers of that content. */
  readonly isPrivate: boolean;
  /** 128 digits. */
  readonly signature: string;
}

/** What a version says about its content. */
export type VersionedContent = Pick<Version, 'sha1' | 'manifest' | 'isPrivate'>;

/** `foreign`: it has another key. `conflict`: it has the same number, but another content. */
export type Succession = 'newer' | 'same' | 'older' | 'foreign' | 'conflict';

/** Compares two genuine versions. Only a `newer` one may replace the one that a peer has. */
export function succession(have: Version, other: Version): Succession {
  if (other.key !== have.key) return 'foreign';
  if (other.number !== have.number) return other.number > have.number ? 'newer' : 'older';
  return isSameContent(have, other) ? 'same' : 'conflict';
}

export function isSameContent(a: VersionedContent, b: VersionedContent): boolean {
  return a.sha1 === b.sha1 && a.manifest === b.manifest;
}

export function signVersion(signer: SigningKey, fields: Omit<Version, 'key' | 'signature'>): Version {
  const { number, epochMs, sha1, manifest, isPrivate } = fields;
  const key = Buffer.from(signer.publicKey).toString('hex');
  const unsigned = { key, number, epochMs, sha1, manifest, isPrivate, signature: '' };
  return { ...unsigned, signature: Buffer.from(signer.sign(signedText(encodeVersion(unsigned)))).toString('hex') };
}

export function encodeVersion(version: Version): Uint8Array {
  const bytes = Buffer.alloc(VERSION_BYTES);
  bytes[0] = FORMAT;
  bytes[FLAGS] = version.isPrivate ? PRIVATE : 0;
  bytes.write(version.key, KEY, NUMBER - KEY, 'hex');
  bytes.writeUInt32BE(version.number, NUMBER);
  bytes.writeUIntBE(version.epochMs, EPOCH, SHA1 - EPOCH);
  bytes.write(version.sha1, SHA1, MANIFEST - SHA1, 'hex');
  bytes.write(version.manifest, MANIFEST, SIGNATURE - MANIFEST, 'hex');
  bytes.write(version.signature, SIGNATURE, 'hex');
  return bytes;
}

/** Returns undefined unless the bytes are a version in a known format that its key has signed. Takes about 0.2 ms. */
export function parseVersion(bytes: Uint8Array): Version | undefined {
  const version = uncheckedVersion(bytes);
  const isGenuine = version && isSignedBy(bytes.subarray(KEY, NUMBER), signedText(bytes), bytes.subarray(SIGNATURE));
  return isGenuine ? version : undefined;
}

/** Like `parseVersion`, but trusts the signature: for what this peer has stored, or to see whether a check is worth its time. */
export function uncheckedVersion(input: Uint8Array): Version | undefined {
  if (input.length !== VERSION_BYTES || input[0] !== FORMAT || input[FLAGS] > PRIVATE) return undefined;
  const bytes = Buffer.from(input.buffer, input.byteOffset, input.length);
  const number = bytes.readUInt32BE(NUMBER);
  if (number === 0) return undefined;
  return {
    key: bytes.toString('hex', KEY, NUMBER),
    number,
    epochMs: bytes.readUIntBE(EPOCH, SHA1 - EPOCH),
    sha1: bytes.toString('hex', SHA1, MANIFEST),
    manifest: bytes.toString('hex', MANIFEST, SIGNATURE),
    isPrivate: bytes[FLAGS] === PRIVATE,
    signature: bytes.toString('hex', SIGNATURE),
  };
}

function signedText(bytes: Uint8Array): Uint8Array {
  return Buffer.concat([CONTEXT, bytes.subarray(0, SIGNATURE)]);
}

const FORMAT = 1;
const PRIVATE = 1;
/** Offsets of the fields. */
const [FLAGS, KEY, NUMBER, EPOCH, SHA1, MANIFEST, SIGNATURE] = [1, 2, 34, 38, 44, 64, 96];
/** The same key signs publications. */
const CONTEXT = Buffer.from('swarmkeeper version\0');
