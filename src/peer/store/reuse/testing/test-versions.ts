import assert from 'node:assert/strict';
import { createCipheriv } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { tlsKey } from '../../../base/encryption/psk-tls.ts';
import type { AddOptions } from '../../../content/peer-content.ts';
import { peer, reached, type TestManager } from '../../../content/testing/test-managers.ts';
import type { Download } from '../../../swarm/download.ts';
import { type MakeTorrentOptions, makeTorrent } from '../../create-torrent/make-torrent.ts';

/** The bytes of each file, by its path with slashes. */
export type Files = Readonly<Record<string, Uint8Array>>;

/**
 * Returns bytes without any pattern. The same seed gives the same ones, so chunks end at the same places in each run.
 */
export function noise(length: number, seed: number): Buffer {
  const key = Buffer.alloc(16);
  key.writeUInt32BE(seed);
  return createCipheriv('aes-128-ctr', key, Buffer.alloc(16)).update(Buffer.alloc(length));
}

export const MIB = 1024 * 1024;
export const video = noise(MIB + 1_234, 1);
export const photos = (folder: string): Files =>
  Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`${folder}/${i}`, noise(5_000 + i, 100 + i)]));
export const first: Files = { ...photos('photos'), video };
export const NO_MANIFEST = { manifest: () => undefined };

export interface PublishOptions extends MakeTorrentOptions {
  /** Default: `trip`. */
  readonly name?: string;
  /** Changes the manifest. Undefined stands for a seeder that has none. */
  readonly manifest?: (made: Uint8Array, metainfo: Uint8Array) => Uint8Array | undefined;
}

/** One version of a folder, which a peer shares. */
export interface PublishedFolder {
  readonly files: Files;
  readonly metainfo: Uint8Array;
  readonly download: Download;
  readonly publisher: TestManager;
  /**
   * Starts to download it. The receiver has the manifest beforehand: a download waits for it only briefly, even on a
   * busy machine.
   */
  begin(receiver: TestManager, options?: Partial<AddOptions>): Promise<Download>;
  /** Downloads it, and compares all files. */
  get(receiver: TestManager, options?: Partial<AddOptions>): Promise<Download>;
}

export async function publish(
  t: TestContext,
  publisher: TestManager | undefined,
  files: Files,
  { name = 'trip', manifest = (made) => made, ...options }: PublishOptions = {},
): Promise<PublishedFolder> {
  const from = publisher ?? (await peer(t));
  const source = join(from.folder, `version-${from.manager.contents.all.length}`, name);
  for (const [path, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(source, path)), { recursive: true });
    writeFileSync(join(source, path), bytes);
  }
  const made = await makeTorrent(source, { scope: from.manager.scope, ...options });
  const { metainfo, folder, states: hashedStates } = made;
  const told = manifest(made.manifest, metainfo);
  const download = await from.manager.add({
    metainfo,
    folder,
    hashedStates,
    manifest: told,
  });
  await reached(download, 'seeding');
  const admit = ({ manager }: Pick<TestManager, 'manager'>) => {
    const { sent } = download.info;
    if (sent) manager.sentKeys.open(manager.contents.get(download.sha1)!, tlsKey(sent.secret, 'test'));
  };
  admit(from);
  const begin: PublishedFolder['begin'] = async ({ manager, folder }, more) => {
    const begun = await manager.add({ metainfo, folder, manifest: told, peers: [from.manager.address!], ...more });
    admit({ manager });
    return begun;
  };
  const get: PublishedFolder['get'] = async (receiver, more) => {
    const got = await begin(receiver, more);
    await reached(got, 'seeding');
    assertCopy(receiver, got, files);
    return got;
  };
  return { files, metainfo, download, publisher: from, begin, get };
}

export function assertCopy({ folder }: TestManager, { savedAs }: Pick<Download, 'savedAs'>, files: Files): void {
  for (const [path, bytes] of Object.entries(files)) {
    assert.ok(readFileSync(join(folder, savedAs, path)).equals(bytes), `${savedAs}/${path} differs`);
  }
}

/** Returns the bytes of blocks that peers have sent. */
export function fetched({ connections }: Download): number {
  return connections.downMeter.total;
}

/** Checks that each byte is counted once, and that nobody is suspected. */
export function assertCounts(download: Download, fetchedBytes: number): void {
  assert.equal(fetched(download), fetchedBytes);
  assert.equal(download.filler.meter.total, download.info.size - fetchedBytes);
  assertNoBlame(download);
}

export function assertNoBlame({ judge }: Download): void {
  assert.deepEqual([judge.wrongPieces, judge.lastFault], [0, undefined]);
}
