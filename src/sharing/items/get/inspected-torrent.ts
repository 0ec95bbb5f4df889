// What a torrent contains, and whether its copy is whole. This needs no peer, and writes nothing.

import { resolve } from 'node:path';
import { contentBytes } from '../../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { Metainfo } from '../../../bittorrent/metainfo.ts';
import type { Bitfield } from '../../../peer/base/bitfield.ts';
import { unwantedFiles } from '../../../peer/base/file-choice.ts';
import { fileFilter } from '../../../peer/base/file-filter.ts';
import { withoutSecrets } from '../../../peer/base/web-url.ts';
import { checkedName, fromFile, wantedTorrent } from '../../../peer/content/wanted-content.ts';
import { maskedUrl } from '../../../peer/discovery/trackers/masked-url.ts';
import { readMetainfo } from '../../../peer/store/base/local-metainfo.ts';
import { type CheckedCopy, checkCopy } from '../../../peer/store/hashing/check-copy.ts';
import { Scope } from '../../../runtime/scope.ts';
import type { GetOptions } from '../../base/peer-control.ts';
import { noMatch } from '../status/completion.ts';
import type { TorrentBytes } from './start-download.ts';

export { type CheckedFile, FILE_VERDICTS } from '../../../peer/store/hashing/check-copy.ts';

/** What a torrent says, apart from its files. The URLs contain no secrets. */
export interface TorrentFacts {
  readonly sha1: string;
  readonly name: string;
  readonly size: number;
  readonly isPrivate: boolean;
  readonly trackers: readonly string[];
  readonly webSeeds: readonly string[];
  /** The paths of its symbolic links, which have no hashes. */
  readonly links: readonly string[];
}

export interface InspectedTorrent {
  readonly facts: TorrentFacts;
  /** Hashes its copy in a download folder. @throws {PeerError} NO_SUCH_FILE; as `checkedName` and `checkCopy` */
  check(folder: string, choices: Pick<GetOptions, 'saveAs' | 'files'>): Promise<CheckedCopy>;
}

/** @param torrent the path of a torrent file, or its bytes @throws {WantedError} NO_SUCH_FILE, NOT_A_TORRENT */
export async function inspectTorrent(torrent: string | TorrentBytes): Promise<InspectedTorrent> {
  const wanted = typeof torrent === 'string' ? await fromFile(torrent) : wantedTorrent(torrent.bytes, torrent.called);
  const metainfo = readMetainfo(wanted.metainfo!);
  const facts = factsOf(metainfo);
  return {
    facts,
    async check(folder, { saveAs, files }) {
      const savedAs = saveAs === undefined ? undefined : checkedName(saveAs);
      const place = { info: metainfo.info, sha1: facts.sha1, folder: resolve(folder), savedAs };
      const unwanted = files && unwantedBy(files, metainfo);
      const scope = Scope.root();
      return await checkCopy(scope, place, unwanted).finally(() => scope.close());
    },
  };
}

function factsOf({ info, trackers, webSeeds }: Metainfo): TorrentFacts {
  const { files } = info;
  return {
    sha1: formatInfoHash(info.infoHash),
    name: info.name,
    size: contentBytes(info),
    isPrivate: info.isPrivate,
    trackers: [...new Set(trackers.flat())].map(maskedUrl),
    webSeeds: webSeeds.map(withoutSecrets),
    links: files.where((index) => files.kindOf(index) === 'link').map((index) => files.textOf(index)),
  };
}

/** @throws {PeerError} NO_SUCH_FILE if a pattern matches nothing, because a mistyped one must not pass for whole */
function unwantedBy(patterns: readonly string[], { info }: Metainfo): Bitfield {
  const stored = info.files.count((index) => info.files.isStored(index));
  const unmatched = patterns.filter((pattern) => unwantedFiles(info, fileFilter([pattern])).count === stored);
  if (unmatched.length > 0) throw noMatch(info.name, unmatched);
  return unwantedFiles(info, fileFilter(patterns));
}
