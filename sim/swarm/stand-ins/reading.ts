import { Reading as RealReading } from '../../../src/peer/store/reading/reading.ts';
import { isFiller } from '../world/payload.ts';

export * from '../../../src/peer/store/reading/reading.ts';

export class Reading extends RealReading {
  /** Filler is always in the page cache. */
  override readCached(sha1: string, offset: number, into: Uint8Array): boolean {
    return isFiller(into) || super.readCached(sha1, offset, into);
  }
}
