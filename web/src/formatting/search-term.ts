import { formatInfoHash } from '../../../src/bittorrent/info-hash.ts';
import { MagnetError, parseMagnet } from '../../../src/bittorrent/magnet.ts';

/** Returns the info hash of a magnet link, and any other text without the spaces that were pasted with it. */
export function searchTerm(text: string): string {
  try {
    return formatInfoHash(parseMagnet(text).infoHash);
  } catch (error) {
    if (!(error instanceof MagnetError)) throw error;
    return text.trim();
  }
}
