import { type ContentLayout, fileAt } from '../../../bittorrent/content-layout.ts';

/** Consecutive pieces. If there are several, they all lie within one file. */
export interface PieceRun {
  readonly first: number;
  readonly pieces: Uint8Array[];
}

/** Divides pieces into the fewest runs, in the order of the content.  */
export function runsOf({ files, pieceLength }: ContentLayout, byPiece: ReadonlyMap<number, Uint8Array>): PieceRun[] {
  const runs: PieceRun[] = [];
  /** Of the file in which the last run begins. */
  let fileEnd = 0;
  for (const piece of Uint32Array.from(byPiece.keys()).sort()) {
    const bytes = byPiece.get(piece)!;
    const start = piece * pieceLength;
    if (byPiece.has(piece - 1) && start + bytes.length <= fileEnd) {
      runs.at(-1)!.pieces.push(bytes);
      continue;
    }
    const kind = files.kindOf(fileAt(files, start));
    const offset = files.offsetOf(fileAt(files, start));
    const length = files.lengthOf(fileAt(files, start));
    fileEnd = kind === 'file' ? offset + length : 0;
    runs.push({ first: piece, pieces: [bytes] });
  }
  return runs;
}
