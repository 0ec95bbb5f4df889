import type { Download } from '../../../peer/swarm/download.ts';
import { MAX_AVAILABILITY, PIECE_ACTIVE, PIECE_HERE } from '../../base/limits.ts';

/** Writes the current state of each piece into `map`, one byte per piece. */
export function mapPieces({ have, picker }: Pick<Download, 'have' | 'picker'>, map: Uint8Array): void {
  for (let piece = 0; piece < map.length; piece++) {
    if (have.has(piece)) map[piece] = PIECE_HERE;
    else if (picker.active(piece) !== undefined) map[piece] = PIECE_ACTIVE;
    else map[piece] = Math.min(MAX_AVAILABILITY, picker.availability.of(piece));
  }
}
