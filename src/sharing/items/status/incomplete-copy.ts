// A download may have all its bytes, and still lack something of its source. Waiting for it then fails.

import { isIncomplete, type Lack, lacksInWords, MAX_LACK_PATHS, missingAmong } from '../../../peer/base/lacks.ts';
import type {
  CompleteContent,
  ContentHandle,
  ContentStatus,
  PeerControl,
  WaitOptions,
} from '../../base/peer-control.ts';
import { PeerError } from '../../base/peer-error.ts';

const NO_MANIFEST = 'no peer sent its modes, times, links and empty folders; get it again while its publisher runs';
const OF_SOURCE = 'Ask its publisher to include what could not be sent, then get it again with --update';
const OF_DISK =
  'Move away what is in the way and get it again, choose another disk with -o, or select less with --files';

/** A download with all its bytes. */
export interface Arrival {
  readonly content: CompleteContent;
  readonly shortfall?: IncompleteError | undefined;
}

export class IncompleteError extends PeerError {
  readonly content: CompleteContent;

  /** @param lacks those of the content that the user has asked for */
  constructor(content: CompleteContent, lacks: readonly Lack[]) {
    const missing = missingAmong(lacks);
    const advice = new Set(missing.map(({ what }) => (what === 'file' ? OF_SOURCE : OF_DISK)));
    const problems = [
      ...(missing.length > 0 ? [`it ${lacksInWords(missing)}`, ...advice] : []),
      ...(content.isManifestMissing ? [NO_MANIFEST] : []),
    ];
    super('INCOMPLETE', `${content.path} is incomplete: ${problems.join('. ')}`);
    this.content = content;
  }
}

/**
 * @param files the patterns that chose its files, if any
 * @throws {IncompleteError}
 */
export async function requireWhole(
  peer: PeerControl,
  content: CompleteContent,
  files: readonly string[] | undefined,
): Promise<void> {
  const chosen = (lack: Lack) => (files && lack.what === 'file' ? chosenOf(lack, files, content, peer) : [lack]);
  const lacks = (await Promise.all((content.lacks ?? []).map(chosen))).flat();
  if (isIncomplete({ ...content, lacks })) throw new IncompleteError(content, lacks);
}

/** Like `ContentHandle.completed`, for a caller that continues with an incomplete copy. */
export async function arrivalOf(download: ContentHandle, options: WaitOptions<ContentStatus>): Promise<Arrival> {
  try {
    return { content: await download.completed(options) };
  } catch (error) {
    if (!(error instanceof IncompleteError)) throw error;
    return { content: error.content, shortfall: error };
  }
}

/** Returns the part of a lack of files that the patterns select. A status names only the first paths. */
async function chosenOf(
  lack: Lack,
  patterns: readonly string[],
  { sha1 }: ContentStatus,
  peer: PeerControl,
): Promise<Lack[]> {
  const { readMetainfo } = await import('../../../peer/store/base/local-metainfo.ts');
  const { fileFilter } = await import('../../../peer/base/file-filter.ts');
  const { name, withheld = [] } = readMetainfo(await peer.torrent(sha1)).info;
  const entries = withheld.map((path) => ({ path: [name, ...path.split('/')] }));
  const isSelected = fileFilter(patterns);
  const leadsInto = (folder: string) => patterns.some((pattern) => `/${pattern}`.includes(`/${folder}/`));
  const paths = withheld.filter((path, index) => isSelected(entries[index], index, entries) || leadsInto(path));
  return paths.length > 0 ? [{ ...lack, count: paths.length, paths: paths.slice(0, MAX_LACK_PATHS) }] : [];
}
