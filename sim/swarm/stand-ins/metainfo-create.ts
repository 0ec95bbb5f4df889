import { planContent as plan } from '../../../src/bittorrent/metainfo-create.ts';

export * from '../../../src/bittorrent/metainfo-create.ts';

let pieceLength: number | undefined;

/** Sets the piece length of new torrents, for which no command has an option. Undefined lets the peer choose. */
export function forcePieceLength(length: number | undefined): void {
  pieceLength = length;
}

export const planContent: typeof plan = (name, files, options) =>
  plan(name, files, { ...options, ...(pieceLength && { pieceLength }) });
