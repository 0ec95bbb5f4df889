// Each shared path has a key, which is derived from that path and a secret of the user. The key signs the versions that
// the path publishes.

import { createHmac } from 'node:crypto';
import { linkSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Sent } from '../../../bittorrent/metainfo.ts';
import { PUBLICATION_SIGNATURE, signedText, unsignedPublication } from '../../../bittorrent/publication.ts';
import type { Version, VersionedContent } from '../../../peer/base/versions/version.ts';
import { type SigningKey, signingKey } from '../../../runtime/ed25519.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { ownPartOf } from '../../../runtime/files/replace-file.ts';
import type { Logger } from '../../../runtime/logger.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { DeliveredPaths } from './delivered-paths.ts';
import { HandOuts } from './hand-outs.ts';
import { Lineages } from './migrations/lineages.ts';
import { VERSIONS_FOLDER, VersionCounter } from './version-counter.ts';

/** The file in the folder of the user's peers. All of them use it. */
export const PATH_KEYS_FILE = 'places.key';
const SECRET_BYTES = 32;
/** Enough for the shares that are under way together, and for those that wait for their first announce. */
const RECENT_KEYS = 256;
/** In `VERSIONS_FOLDER`. */
const DELIVERED_FOLDER = 'delivered';
const HAND_OUTS_FOLDER = 'hand-outs';

/** Who may get a content. A path has a key for each, so that public versions reveal nothing of the others. */
export type Audience = 'public' | 'private' | 'sent';

export class PathKeys {
  /** The numbers of the published versions. They are kept beside the secret, because they belong to its keys. */
  readonly counter: VersionCounter;
  readonly deliveredPaths: DeliveredPaths;
  readonly handOuts: HandOuts;
  readonly lineages: Lineages;
  /** The versions that only deliveries carry, since a lineage has used their key. Each counter continues above the other. */
  readonly #delivered: VersionCounter;
  readonly #path: string;
  readonly #scope: Scope;
  /** A share needs its key several times, and deriving one is slow. */
  readonly #recent = new RecentMap<string, SigningKey>(RECENT_KEYS);
  #secret: Uint8Array | undefined;
  #isSecretSaved = false;

  /** @param path the file with the secret, which is created when it is needed */
  constructor(path: string, scope: Scope) {
    this.#path = path;
    this.#scope = scope;
    const versions = join(dirname(path), VERSIONS_FOLDER);
    this.counter = new VersionCounter(versions, scope);
    this.deliveredPaths = new DeliveredPaths(join(versions, DELIVERED_FOLDER), scope);
    const tagOf = (path: string) => this.#hmac(`${path}\0hand-out`).digest('hex');
    this.handOuts = new HandOuts(join(versions, HAND_OUTS_FOLDER), tagOf, scope);
    this.lineages = new Lineages(join(versions, DELIVERED_FOLDER), scope);
    this.#delivered = new VersionCounter(join(versions, DELIVERED_FOLDER), scope);
  }

  /** Returns the version of what a path has now. See `VersionCounter.next`. */
  async versionToPublish(signer: SigningKey, content: VersionedContent, known?: Version): Promise<Version> {
    this.#saveSecret();
    const delivered = await lastOf(this.#delivered, signer);
    return await this.counter.next(signer, content, known, delivered?.number);
  }

  /**
   * Returns a version of a content that replaces the earlier deliveries with a key.
   * @param own the version that the content's path has published
   */
  async versionToDeliver(signer: SigningKey, own: Version): Promise<Version> {
    if (own.key === hexOf(signer) && !(await this.#delivered.later(own))) return own;
    const { sha1, manifest, isPrivate } = own;
    const published = await lastOf(this.counter, signer);
    // A power failure may have lost a first version, which is not synced.
    return await this.#delivered.next(signer, { sha1, manifest, isPrivate }, published, 1);
  }

  /** @param path of a file or folder @param series see `HandOut` */
  keyOf(path: string, audience: Audience, series = ''): SigningKey {
    // No path contains a zero byte.
    const name = audience === 'public' ? path : `${path}\0${audience}${series}`;
    const key = this.#recent.get(name) ?? signingKey(this.#hmac(name).digest());
    this.#recent.set(name, key);
    return key;
  }

  /** Like `keyOf`, for the series that has this public key. */
  keyLike(path: string, audience: Audience, publicKey: string | undefined): SigningKey {
    const first = this.keyOf(path, audience);
    if (audience !== 'sent' || hexOf(first) === publicKey) return first;
    const keys = this.handOuts
      .of(path)
      .reverse()
      .values()
      .map(({ series }) => this.keyOf(path, audience, series));
    return keys.find((key) => hexOf(key) === publicKey) ?? first;
  }

  /** Returns the public part of `keyOf`, as in a version. */
  publicKeyOf(path: string, audience: Audience): string {
    return hexOf(this.keyOf(path, audience));
  }

  /**
   * States that this content is shared at a path from a time on.
   * @param path of its file or folder
   * @param atMs orders the contents of the path; trackers take it for a Unix time in milliseconds
   */
  publish(path: string, infoHash: Uint8Array, atMs: number): Uint8Array {
    const key = this.keyOf(path, 'public');
    const publication = unsignedPublication(key.publicKey, atMs);
    publication.set(key.sign(signedText(publication, infoHash)), PUBLICATION_SIGNATURE);
    return publication;
  }

  /**
   * Returns what makes a content a sent one. The same files get the same secret and sha1 in every run, so that sending
   * them again continues an interrupted delivery. So the secret gives access to nothing: each run has its own pass for
   * that.
   * @param from the name of this machine
   * @param info the info dictionary without this
   * @param series see `HandOut`
   */
  sent(from: string, info: Uint8Array, series = ''): Sent {
    // No path begins with a zero byte, so no path has the same key.
    return { from, secret: this.#hmac(`\0${from}\0`).update(info).update(series).digest() };
  }

  #hmac(text: string): ReturnType<typeof createHmac> {
    this.#secret ??= readOrCreate(this.#path, this.#scope);
    return createHmac('sha256', this.#secret).update(text);
  }

  /** The disk may have been full when the secret was made. Without its file, no later run could update a delivery. */
  #saveSecret(): void {
    this.#isSecretSaved ||= read(this.#path) !== undefined;
    if (!this.#isSecretSaved) readOrCreate(this.#path, this.#scope, this.#secret);
  }
}

function hexOf({ publicKey }: SigningKey): string {
  return Buffer.from(publicKey).toString('hex');
}

function lastOf(counter: VersionCounter, signer: SigningKey): Promise<Version | undefined> {
  return counter.later({ key: hexOf(signer), number: 0 });
}

function readOrCreate(path: string, { logger, random }: Scope, unsaved?: Uint8Array): Uint8Array {
  const secret = read(path);
  if (secret && isUsable(secret)) return secret;
  const made = unsaved ?? random.bytes(SECRET_BYTES);
  const part = ownPartOf(path);
  try {
    makeFolder(dirname(path), PRIVATE_FOLDER);
    writeFileSync(part, made, { mode: PRIVATE_FILE, flush: true });
    if (secret) removeDamaged(path, secret, logger);
    publish(part, path, made);
  } catch {
    // If the file cannot be created, contents of this run replace none of other runs. Sharing them works as usual.
  }
  try {
    rmSync(part, { force: true });
  } catch {
    // It does not exist either.
  }
  const stored = read(path);
  return stored && isUsable(stored) ? stored : made;
}

/** Unlike renaming, both ways fail if another process has created the file in the meantime. */
function publish(part: string, path: string, secret: Uint8Array): void {
  try {
    linkSync(part, path);
  } catch {
    // exFAT has no hard links. This way, other processes can see the file empty for a moment.
    writeFileSync(path, secret, { flag: 'wx', mode: PRIVATE_FILE, flush: true });
  }
}

function read(path: string): Uint8Array | undefined {
  try {
    return readFileSync(path);
  } catch {
    return undefined;
  }
}

/** After a power failure, a file may be empty, or have the right length but only zeros. */
function isUsable(secret: Uint8Array): boolean {
  return secret.length === SECRET_BYTES && secret.some((byte) => byte !== 0);
}

function removeDamaged(path: string, content: Uint8Array, logger: Logger): void {
  if (content.length > SECRET_BYTES) {
    logger.warn(`${path} is not a key of this program, so new versions replace no old ones in the list; move it away`);
    return;
  }
  logger.warn(`${path} was damaged and is replaced; what was shared before stays in the list beside its new versions`);
  rmSync(path);
}
