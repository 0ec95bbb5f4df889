// A publication is a signed statement of one of our peers: "from this time on, I share this content at this path". A path is
// a path on one machine, and each has a key of its own. The cluster concludes that a content replaces the one that was shared in
// the same path before. Nobody else can claim the path, although announces are not secret.

/** Key 32: an Ed25519 public key. Time 8: Unix milliseconds as the peer counts them, float64, little-endian. Signature 64. */
export const PUBLICATION_BYTES = 104;
export const PATH_KEY_BYTES = 32;
/** Offsets of the fields. */
export const PUBLICATION_TIME = PATH_KEY_BYTES;
export const PUBLICATION_SIGNATURE = PUBLICATION_TIME + 8;

/** Returns a publication without its signature. */
export function unsignedPublication(pathKey: Uint8Array, atMs: number): Uint8Array {
  const publication = new Uint8Array(PUBLICATION_BYTES);
  publication.set(pathKey);
  new DataView(publication.buffer).setFloat64(PUBLICATION_TIME, atMs, true);
  return publication;
}

export function publicationTime({ buffer, byteOffset }: Uint8Array): number {
  return new DataView(buffer, byteOffset).getFloat64(PUBLICATION_TIME, true);
}

/** Returns the bytes that the path's key signs. */
export function signedText(publication: Uint8Array, infoHash: Uint8Array): Uint8Array {
  const text = new Uint8Array(CONTEXT.length + infoHash.length + 8);
  text.set(CONTEXT);
  text.set(infoHash, CONTEXT.length);
  text.set(publication.subarray(PUBLICATION_TIME, PUBLICATION_SIGNATURE), CONTEXT.length + infoHash.length);
  return text;
}

/** Keeps the signature from being valid for anything else, such as a later version of this format. */
const CONTEXT = new TextEncoder().encode('swarmkeeper publication 1\0');
