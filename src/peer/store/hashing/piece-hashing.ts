import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { sentBytes } from '../../base/zeros.ts';
import { passInfo } from '../base/content-info.ts';
import { hashOfPiece } from '../base/piece-hash.ts';
import { type ArrivedPiece, type ContentLocation, notOpen, toStoreError } from '../messages/storage-messages.ts';
import { Batches } from '../pool/batches.ts';
import { type Lease, poolOf, type Spread, type Thread, withLease } from '../pool/thread-pool.ts';
import type { PieceCalls, PieceToVerify } from './piece-calls.ts';

/**
 * Another thread costs time and memory, so several batches must wait first. One processor stays free to receive them.
 */
const VERIFYING: Spread = { leases: 3, threads: (most) => Math.max(1, most - 1) };
/** Pieces on the disk are all available from the start. */
const CHECKING: Spread = { leases: 2, threads: (most) => most };

interface CheckedContent {
  readonly content: ContentLocation;
  /** Its name on the threads, which may serve several stores with the same content. */
  readonly number: number;
  /** Those that have opened it. */
  readonly threads: Set<Thread>;
}

/** Hashes the pieces of one store on the pool. Its methods throw `StoreError`. */
export class PieceHashing {
  readonly #contents = new Map<string, CheckedContent>();
  readonly #scope: Scope;
  readonly #verifying = new Batches((pieces: PieceToVerify[]) =>
    withLease(this.#scope, 'pieces', ({ call }: Lease<PieceCalls>) => call('verify', pieces), VERIFYING),
  );

  constructor(scope: Scope) {
    this.#scope = scope;
    scope.defer(() => Promise.allSettled([...this.#contents.keys()].map((sha1) => this.closeContent(sha1))));
  }

  /** Registers a content. Its pieces can be checked only after this. */
  open(content: ContentLocation): void {
    void this.closeContent(content.sha1).catch(() => {});
    this.#contents.set(content.sha1, { content, number: poolOf(this.#scope).newNumber(), threads: new Set() });
  }

  /** Returns for each piece whether it has the SHA-1 that the torrent gives. @param totalBytes of all pieces */
  verify(info: ContentInfo, pieces: readonly ArrivedPiece[], totalBytes: number): Promise<boolean[]> {
    // A view would take the whole torrent along.
    const hashOf = (piece: number) => new Uint8Array(hashOfPiece(info, piece));
    const sent = pieces.map(({ piece, bytes }) => ({ bytes: sentBytes(bytes), hash: hashOf(piece) }));
    return this.#verifying.add(sent, totalBytes);
  }

  /** Hashes a piece on the disk and returns whether it is correct. */
  async check(sha1: string, piece: number): Promise<boolean> {
    if (!this.#contents.has(sha1)) throw this.#scope.isClosed ? toStoreError() : notOpen(sha1);
    const { content, number, threads } = this.#contents.get(sha1)!;
    return await withLease(
      this.#scope,
      'pieces',
      ({ thread, call }: Lease<PieceCalls>) => {
        // Most threads never check a piece. `check` reports errors.
        if (!threads.has(thread))
          call('openFiles', number, { ...content, info: passInfo(content.info) }).catch(() => threads.delete(thread));
        threads.add(thread);
        return call('check', number, sha1, piece);
      },
      CHECKING,
    );
  }

  /** Closes the files of a content, because they may have been replaced. */
  async forgetFiles(sha1: string): Promise<void> {
    await this.#tell(sha1, 'forgetFiles');
  }

  async closeContent(sha1: string): Promise<void> {
    const closed = this.#tell(sha1, 'closeFiles');
    this.#contents.delete(sha1);
    await closed;
  }

  async #tell(sha1: string, name: 'forgetFiles' | 'closeFiles'): Promise<void> {
    const { number, threads } = this.#contents.get(sha1) ?? {};
    const pool = poolOf(this.#scope);
    await Promise.all([...(threads ?? [])].map((thread) => pool.callIfRunning(thread, 'pieces', name, number)));
  }
}
