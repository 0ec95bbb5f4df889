import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { inProcessScope } from '../../store/testing/in-process-machine.ts';
import type { TestContent } from '../../store/testing/test-content.ts';
import type { Download } from '../../swarm/download.ts';
import type { DownloadState } from '../../swarm/download-status.ts';
import { DownloadManager, type DownloadManagerOptions } from '../download-manager.ts';
import type { PeerContent } from '../peer-content.ts';

// Download managers with real files, for tests.

export const KIB = 1024;

export async function reached(download: Download, state: DownloadState): Promise<void> {
  await waitFor(`the state ${state}`, () => {
    if (download.state === state) return true;
    throw new Error(
      `it is ${download.state} ${download.reason ?? ''} with ${download.connections.sessions.size} peers`,
    );
  });
}

/** Resolves as soon as a content has its metadata and its files are open. */
export async function opened(content: PeerContent): Promise<Download> {
  if (!content.download) await new Promise<void>((resolve) => content.on(() => content.download && resolve()));
  return content.download!;
}

/** For a seeder whose leecher must not be complete before the test has acted. Then the test calls `setRates`. */
export const SLOW_AT_FIRST = { uploadRate: 300_000 };
export const AS_FAST_AS_POSSIBLE = { upload: Number.POSITIVE_INFINITY };

export interface TestManager {
  readonly manager: DownloadManager;
  readonly folder: string;
}

export async function peer(
  t: TestContext,
  options: Partial<DownloadManagerOptions> & { host?: string; folder?: string } = {},
): Promise<TestManager> {
  const folder = options.folder ?? temporaryFolder();
  const manager = new DownloadManager({ dataFolder: join(folder, 'data'), scope: inProcessScope(), ...options });
  t.after(() => manager.close());
  await manager.listen(options.host ?? '127.0.0.1', 0);
  return { manager, folder };
}

export function writeFiles(folder: string, content: TestContent): void {
  for (const [index, { path, kind }] of [...content.info.files].entries()) {
    if (kind !== 'file') continue;
    mkdirSync(join(folder, dirname(join(...path))), { recursive: true });
    writeFileSync(join(folder, ...path), content.file(index));
  }
}

export function assertFiles(folder: string, content: TestContent): void {
  for (const [index, { path, kind }] of [...content.info.files].entries()) {
    if (kind === 'file') assert.ok(readFileSync(join(folder, ...path)).equals(content.file(index)), path.join('/'));
  }
}

export async function seeder(
  t: TestContext,
  content: TestContent,
  options: Parameters<typeof peer>[1] = {},
): Promise<TestManager & { download: Download }> {
  const made = await peer(t, options);
  writeFiles(made.folder, content);
  // Without a name, a sent content would avoid the files that are there.
  const saveAs = content.info.sent && content.info.name;
  const download = await made.manager.add({ metainfo: content.metainfo, folder: made.folder, saveAs });
  await reached(download, 'seeding');
  return { ...made, download };
}
