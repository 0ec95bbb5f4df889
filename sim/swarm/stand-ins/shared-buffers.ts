import { SharedBuffers as RealBuffers } from '../../../src/peer/store/base/shared-buffers.ts';
import { filler, payloadFile } from '../world/payload.ts';

export * from '../../../src/peer/store/base/shared-buffers.ts';

export class SharedBuffers extends RealBuffers {
  override take(allocate?: (bytes: number) => Uint8Array[]): Uint8Array | undefined {
    return super.take(payloadFile() ? (bytes) => [filler(bytes)] : allocate);
  }
}
