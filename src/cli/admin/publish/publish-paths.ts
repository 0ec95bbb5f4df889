// The work of `publish`. A bad file does not stop the others, but a problem of the cluster stops all.

import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { findPeerNote } from '../../../api/peer/client/find-peer.ts';
import type { Publication } from '../../../api/publishing/catalogue-control.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { forEachAtOnce } from '../../../runtime/for-each-at-once.ts';
import { CommandError } from '../../command-error.ts';
import { tellFailure } from '../../peer/all-or-report.ts';
import { dataOfPeer } from '../../peer/running/peer-data.ts';
import { TransferView } from '../../peer/view/transfer-view.ts';
import { stopSignal } from '../../stop-signal.ts';
import { shownPath } from '../../terminal/output.ts';
import { formatBytes } from '../../terminal/table.ts';
import { mayPass } from '../../tracker-client/repeated.ts';
import { adminCatalogue, REQUESTS_AT_ONCE, requireEverywhere } from './admin-catalogue.ts';
import { replaceNamesakes, tellOfNamesakes } from './namesakes.ts';
import type { PublishOptions } from './publish-options.ts';
import { sourcesAmong } from './publish-sources.ts';
import { type Publishing, rulesOf, SeedingPeer } from './seeding-peer.ts';
import { errorAbout, readTorrentFile } from './torrent-file.ts';
import { type Release, waitForSeeders } from './wait-for-seeders.ts';

/** After one of these, and after one that `mayPass` but did not, every further file would fail too. */
const CLUSTER_PROBLEMS: ReadonlySet<string | undefined> = new Set([
  'UNREACHABLE',
  'NOT_A_TRACKER',
  'UNAUTHORIZED',
  'TOO_MANY_TRIES',
  'OLD_MEMBERS',
  'CATALOGUE_FULL',
]);

const OUTCOMES: Readonly<Record<Publication['outcome'], string>> = {
  added: 'published',
  updated: 'updated',
  unchanged: 'unchanged',
};

interface Batch {
  /** By path. */
  readonly published: ReadonlyMap<string, Release>;
  /** Set unless all paths are published. */
  readonly failure: Error | undefined;
}

/** @param paths absolute and distinct */
export async function publishPaths(
  paths: readonly string[],
  options: PublishOptions,
  command: CommandUnknownOpts,
): Promise<void> {
  const sources = sourcesAmong(paths, options, command);
  const client = await adminCatalogue(options);
  const stop = new AbortController();
  void stopSignal().then(() => stop.abort());
  const view = new TransferView(options.json === true);
  const publishing = { client, options, view, signal: stop.signal };
  let peer: SeedingPeer | undefined;
  try {
    // Whoever gives a passkey expects a private tracker, also for torrent files.
    const rules = sources.size > 0 || options.passkeyFile !== undefined ? await rulesOf(publishing) : undefined;
    peer = sources.size > 0 ? await SeedingPeer.open(publishing, rules!, command) : undefined;
    const publish = async (path: string) =>
      sources.has(path)
        ? await peer!.publish(path)
        : await client.publish(await readTorrentFile(path), { wait: false });
    const { published, failure } = await publishEach(paths, publish, publishing);
    if (published.size > 0) await requireEverywhere(client);
    if (failure) throw failure;
    const releases = [...new Map(published.values().map((each) => [each.sha1, each])).values()];
    if (options.waitFor !== undefined) {
      const port = peer?.port ?? (await findPeerNote(await dataOfPeer(options)))?.peerPort;
      await waitForSeeders(releases, options.waitFor, port, publishing);
    }
    const seeded = Array.from(sources, (path) => published.get(path)!);
    await (options.replace ? replaceNamesakes(releases, publishing) : tellOfNamesakes(seeded, releases, publishing));
  } catch (error) {
    if (!stop.signal.aborted) throw error;
    throw new CommandError(
      'INTERRUPTED',
      'interrupted; what is listed above stays published. Repeat this command to finish',
    );
  } finally {
    await peer?.close();
    view.close();
  }
}

/** @throws a problem of the cluster, once the requests under way have ended; the reason of the signal */
async function publishEach(
  paths: readonly string[],
  publish: (path: string) => Promise<Publication>,
  { view, signal }: Publishing,
): Promise<Batch> {
  const published = new Map<string, Release>();
  let failure: Error | undefined;
  let fatal: Error | undefined;
  await forEachAtOnce(paths, REQUESTS_AT_ONCE, async (path) => {
    if (fatal || signal.aborted) return;
    try {
      const publication = await publish(path);
      const { sha1, name } = publication.torrent;
      published.set(path, { sha1, name });
      tellPublished(path, publication, view);
    } catch (error) {
      failure = errorAbout(shownPath(path), error as Error);
      if (mayPass(error) || CLUSTER_PROBLEMS.has(codeOf(error))) fatal ??= failure;
      else if (paths.length > 1 && !signal.aborted) tellFailure(failure, view);
    }
  });
  signal.throwIfAborted();
  const missing = `${paths.length - published.size} of ${paths.length}`;
  if (fatal && paths.length > 1) view.warn(`${missing} are not published; repeat this command to finish`);
  if (fatal) throw fatal;
  if (!failure || paths.length === 1) return { published, failure };
  return { published, failure: new CommandError('SOME_FAILED', `${missing} failed; see the messages above`) };
}

function tellPublished(path: string, { outcome, torrent, warnings }: Publication, view: TransferView): void {
  const { sha1, sha256, name, size, magnet, url } = torrent;
  view.say(
    [
      `${name}  ${formatBytes(size)}  ${OUTCOMES[outcome]}`,
      `  sha1     ${sha1}`,
      ...(sha256 === null ? [] : [`  sha256   ${sha256}`]),
      `  magnet   ${magnet}`,
      `  torrent  ${url}`,
    ],
    { event: 'torrent', outcome, path, sha1, sha256, name, size, magnet, url, warnings },
  );
  for (const warning of warnings) view.warn(`${shownPath(path)}: ${warning}`);
}
