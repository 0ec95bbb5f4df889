import type { PieceStore } from '../pieces/piece-store.ts';

/** Writes verified pieces, and ends each full group immediately. */
export function writePieces(store: PieceStore, pieces: ReadonlyMap<number, Uint8Array>): void {
  store.writer.write(pieces, () => {
    if (store.isGroupFull) store.flush();
  });
}

export function writePiece(store: PieceStore, piece: number, bytes: Uint8Array): void {
  writePieces(store, new Map([[piece, bytes]]));
}
