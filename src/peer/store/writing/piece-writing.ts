import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import { sentBytes } from '../../base/zeros.ts';
import { Batches } from '../pool/batches.ts';
import type { PieceHashing } from '../pool/piece-hashing.ts';
import type { ArrivedPiece, ChunkToWrite } from '../storage-messages.ts';

/** Hashing a content of this size takes less time than starting another thread for it. */
export const SMALL_CONTENT_BYTES = 32 * 1024 * 1024;
/** The writing thread needs help if more than this waits for it. The rest of a download's memory can still fill. */
export const BACKLOG_BYTES = 8 * 1024 * 1024;

/** Calls the writing thread. @returns for each chunk whether it was right */
type Write = (sha1: string, chunks: readonly ChunkToWrite[]) => Promise<readonly boolean[]>;

/**
 * Takes the pieces of all contents to the writing thread. That thread also hashes them while it keeps up, which saves
 * a thread and half of the messages. Otherwise the pool hashes them first.
 */
export class PieceWriting {
  readonly #hashing: PieceHashing;
  readonly #write: Write;
  /** By sha1. */
  readonly #batches = new Map<string, Batches<ChunkToWrite, boolean>>();
  /** Bytes that wait for the writing thread, or that it works on. */
  #backlog = 0;

  constructor(hashing: PieceHashing, write: Write) {
    this.#hashing = hashing;
    this.#write = write;
  }

  /** See `Storage.put`. @param isCold true if the pieces need not stay in the page cache */
  async put(sha1: string, info: ContentInfo, pieces: readonly ArrivedPiece[], isCold: boolean): Promise<boolean[]> {
    const bytes = pieces.reduce((sum, each) => sum + each.bytes.length, 0);
    // The writing thread waits for the disk during each write of a cold piece.
    const needsHelp = isCold || (info.size > SMALL_CONTENT_BYTES && this.#backlog + bytes > BACKLOG_BYTES);
    const verdicts = needsHelp ? await this.#hashing.verify(info, pieces, bytes) : [];
    const chunks = pieces.map((each, index) => ({
      piece: each.piece,
      bytes: sentBytes(each.bytes),
      isRight: verdicts.at(index),
      isCold,
    }));
    const batches = this.#batches.get(sha1) ?? new Batches((batch: ChunkToWrite[]) => this.#write(sha1, batch));
    this.#batches.set(sha1, batches);
    this.#backlog += bytes;
    try {
      return await batches.add(chunks, bytes);
    } finally {
      this.#backlog -= bytes;
      if (batches.isIdle && this.#batches.get(sha1) === batches) this.#batches.delete(sha1);
    }
  }

  /** Sends the waiting pieces now, so that no later call overtakes them. */
  flush(): void {
    for (const batches of this.#batches.values()) batches.flush();
  }
}
