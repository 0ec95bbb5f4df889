import { type BencodeInput, encode } from '../../../bittorrent/bencode.ts';
import type { TestTree } from '../../base/manifest/testing/test-manifest.ts';
import { readMetainfo } from '../base/local-metainfo.ts';

/** Each is `path -> target` with slashes, or the fields of an entry in `files` besides its attribute. */
export type TestLinks = readonly (string | Readonly<Record<string, BencodeInput>>)[];

/** Returns the same files in a torrent that also lists links (BEP 47), as other programs do. Its manifest no longer fits. */
export function withLinks(tree: TestTree, links: TestLinks): TestTree {
  const { name, files, pieceLength, pieceHashes } = tree.info;
  const stored = Array.from(files, ({ path, length }) => ({ path: path.slice(1), length }));
  const listed = links.map((link) => {
    if (typeof link !== 'string') return { attr: 'l', ...link };
    const [path, target] = link.split(' -> ');
    return { attr: 'l', length: 0, path: path.split('/'), 'symlink path': target.split('/') };
  });
  const info = { name, files: [...stored, ...listed], 'piece length': pieceLength, pieces: pieceHashes };
  const metainfo = encode({ info });
  return { ...tree, metainfo, info: readMetainfo(metainfo).info };
}
