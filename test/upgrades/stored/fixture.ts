import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { type TestNetwork, testNetwork } from '../../harness/test-network.ts';
import type { View } from './view.ts';

/**
 * The data that a killed cluster of an old release has left. Its archive has:
 *
 * - `0/`, `1/`, `2/`: the data folders. With etcd there are only two.
 * - `backup`: a backup of the last state, unless the log is in etcd or the release has no backups.
 * - `etcd/`: a file for each key in etcd.
 * - `expected.json`: see `Expected`.
 */
export interface Fixture {
  /** The first release with this feature level. */
  readonly release: string;
  readonly level: number;
  readonly kind: 'public' | 'private';
  readonly engine: 'raft' | 'etcd';
}

/** What the old program said just before it was killed. */
export interface Expected {
  readonly view: View;
  readonly stateHash: string;
  /** Only for a private tracker: the end of the feed of totals. */
  readonly cursor?: string;
}

/** By feature level, from 1 on. After a release with a new level, add it here and make its fixtures. */
const FIRST_RELEASES = ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.8.0'];

export const FIXTURES: readonly Fixture[] = FIRST_RELEASES.flatMap((release, at) => {
  const level = at + 1;
  const kinds = level >= 3 ? (['public', 'private'] as const) : (['public'] as const);
  const engines = level >= 2 ? (['raft', 'etcd'] as const) : (['raft'] as const);
  return kinds.flatMap((kind) => engines.map((engine) => ({ release, level, kind, engine })));
});

export function hasBackup({ level, engine }: Fixture): boolean {
  return level >= 2 && engine === 'raft';
}

/** Also the name of its cluster, so that all fixtures can share one etcd. */
export function nameOf({ level, kind, engine }: Fixture): string {
  return `level-${level}-${kind}-${engine}`;
}

/** Returns new multicast groups for the fixture's cluster. */
export function networkOf(fixture: Fixture): TestNetwork {
  const network = testNetwork();
  const cluster = nameOf(fixture);
  return { ...network, cluster, args: network.args.map((arg) => (arg === network.cluster ? cluster : arg)) };
}

export function unpack(fixture: Fixture, folder: string): Expected {
  const input = zstdDecompressSync(readFileSync(pathOf(fixture)));
  execFileSync('tar', ['-xf', '-', '-C', folder, '--no-same-owner'], { input });
  return JSON.parse(readFileSync(join(folder, 'expected.json'), 'utf8'));
}

/** @throws Error if the folder contains one of the forbidden texts */
export function pack(fixture: Fixture, folder: string, forbidden: readonly string[]): void {
  const anonymous = ['--owner=0', '--group=0', '--numeric-owner', '--mtime=@0', '--sort=name'];
  const archive = execFileSync('tar', ['-cf', '-', ...anonymous, '-C', folder, '.'], { maxBuffer: 2 ** 30 });
  const found = forbidden.find((text) => archive.includes(text));
  if (found !== undefined) throw new Error(`${nameOf(fixture)} would contain "${found}"`);
  // The window spans all folders, which are nearly equal.
  const params = {
    [constants.ZSTD_c_compressionLevel]: 17,
    [constants.ZSTD_c_windowLog]: 26,
    [constants.ZSTD_c_enableLongDistanceMatching]: 1,
  };
  writeFileSync(pathOf(fixture), zstdCompressSync(archive, { params }));
}

function pathOf(fixture: Fixture): string {
  return join(import.meta.dirname, 'fixtures', `${nameOf(fixture)}.tar.zst`);
}
