import { type ContentLayout, fileAt } from '../../bittorrent/content-layout.ts';

/** Consecutive chunks. If there are several, they all lie within one file. */
export interface ChunkRun {
  readonly first: number;
  readonly chunks: Uint8Array[];
}

/** Divides chunks into the fewest runs, in the order of the content. @param chunks by piece */
export function runsOf({ files, pieceLength }: ContentLayout, chunks: ReadonlyMap<number, Uint8Array>): ChunkRun[] {
  const runs: ChunkRun[] = [];
  /** Of the file in which the last run begins. */
  let fileEnd = 0;
  for (const piece of Uint32Array.from(chunks.keys()).sort()) {
    const bytes = chunks.get(piece)!;
    const start = piece * pieceLength;
    if (chunks.has(piece - 1) && start + bytes.length <= fileEnd) {
      runs.at(-1)!.chunks.push(bytes);
      continue;
    }
    const kind = files.kindOf(fileAt(files, start));
    const offset = files.offsetOf(fileAt(files, start));
    const length = files.lengthOf(fileAt(files, start));
    fileEnd = kind === 'file' ? offset + length : 0;
    runs.push({ first: piece, chunks: [bytes] });
  }
  return runs;
}
