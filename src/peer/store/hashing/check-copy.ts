// Compares the files in a folder with a torrent, without a store, and without changing anything.
//
// A torrent has hashes of pieces, not of files. So a file is known to be damaged only if its length is wrong, or a wrong
// piece lies in it alone. If its only doubtful pieces reach into other files, nobody can tell, and it is `unverified`.

import { join } from 'node:path';
import { piecesOf } from '../../../bittorrent/content-layout.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { wantedPieces } from '../../base/file-choice.ts';
import { FileError } from '../../disk/file-layer.ts';
import { storedSpans } from '../base/piece-parts.ts';
import { StoreError } from '../messages/storage-messages.ts';
import { type CopyPlace, type FoundCopy, findCopy } from './find-copy.ts';
import { PieceHashing } from './piece-hashing.ts';

/** Enough to keep all threads of the pool busy. */
const CHECKED_TOGETHER = 16;

/** `unfinished`: it has the temporary name of a download. */
export const FILE_VERDICTS = ['whole', 'damaged', 'missing', 'unfinished', 'unreadable', 'unverified'] as const;
export type FileVerdict = (typeof FILE_VERDICTS)[number];

export interface CheckedFile {
  /** Its final path in the download folder, with slashes. */
  readonly path: string;
  /** Bytes, as the torrent says. */
  readonly size: number;
  readonly state: FileVerdict;
  /** For the user: why it has this state. */
  readonly reason?: string;
}

export interface CheckedCopy {
  /** The path of its file or folder. */
  readonly path: string;
  /** The wanted files, without pad files and links. */
  readonly files: readonly CheckedFile[];
}

/** A piece that is not known to be right. `absent`: one of its files is missing, too short, or cannot be opened. */
type Fault = ({ readonly kind: 'wrong' | 'absent' } | { readonly kind: 'unreadable'; readonly message: string }) & {
  /** The indexes of its files. For `absent`, only those that lack their part. */
  readonly suspects: readonly number[];
};

type Verdict = Pick<CheckedFile, 'state' | 'reason'>;

/**
 * @param unwanted indexes of the files to leave out
 * @throws {FileError} as `findCopy` {@link StoreError} if the scope closes
 */
export async function checkCopy(scope: Scope, place: CopyPlace, unwanted?: Bitfield): Promise<CheckedCopy> {
  const copy = findCopy(place);
  const { files } = copy.info;
  const leftOut = unwanted ?? new Bitfield(files.length);
  const faults = await findFaults(scope, place, copy, wantedPieces(copy.info, leftOut));
  const wanted = files.stored().filter((index) => !leftOut.has(index));
  const checked = wanted.map((index) => ({
    path: files.textOf(index),
    size: files.lengthOf(index),
    ...verdictOf(copy, index, faults),
  }));
  return { path: join(place.folder, files.top), files: checked.toArray() };
}

/** @returns the faults by piece */
async function findFaults(parent: Scope, { sha1, folder }: CopyPlace, copy: FoundCopy, wanted: Bitfield) {
  const { info, names } = copy;
  const scope = parent.child();
  const hashing = new PieceHashing(scope);
  hashing.open({ sha1, folder, info, parts: names.shared });
  const faults = new Map<number, Fault>();
  let next = 0;
  const work = async () => {
    while (next < info.pieceCount) {
      const piece = next++;
      const fault = wanted.has(piece) && (await faultOf(copy, piece, () => hashing.check(sha1, piece)));
      if (fault) faults.set(piece, fault);
    }
  };
  try {
    await Promise.all(Array.from({ length: CHECKED_TOGETHER }, work));
    return faults;
  } finally {
    await scope.close();
  }
}

async function faultOf(copy: FoundCopy, piece: number, isRight: () => Promise<boolean>): Promise<Fault | undefined> {
  const spans = storedSpans(copy.info, piece);
  const lacking = spans.filter(({ file, offset, length }) => {
    const found = copy.files.get(file);
    return typeof found !== 'number' || found < offset + length;
  });
  if (lacking.length > 0) return { kind: 'absent', suspects: lacking.map(({ file }) => file) };
  const suspects = spans.map(({ file }) => file);
  try {
    return (await isRight()) ? undefined : { kind: 'wrong', suspects };
  } catch (error) {
    if (!(error instanceof StoreError) || error.code === 'STORE_CLOSED') throw error;
    return { kind: 'unreadable', message: error.message, suspects };
  }
}

function verdictOf(copy: FoundCopy, index: number, faults: ReadonlyMap<number, Fault>): Verdict {
  const { info, names } = copy;
  const found = copy.files.get(index);
  if (found === undefined) return { state: 'missing' };
  if (found instanceof FileError) return { state: 'unreadable', reason: found.message };
  const pieces = piecesOf(info, index);
  const itsFaults = pieces.flatMap((piece) => faults.get(piece) ?? []);
  const ofAll = (count: number) => `${count} of ${pieces.length} ${pieces.length === 1 ? 'piece' : 'pieces'}`;
  if (names.isPart(index)) {
    const right = ofAll(pieces.length - itsFaults.length);
    return { state: 'unfinished', reason: `${right} verified in ${names.partPath(index).at(-1)}` };
  }
  const size = info.files.lengthOf(index);
  if (found !== size) {
    return { state: 'damaged', reason: `too ${found > size ? 'long' : 'short'}: ${found} bytes instead of ${size}` };
  }
  if (itsFaults.length === 0) return { state: 'whole' };
  const own = itsFaults.filter(({ suspects }) => suspects.every((each) => each === index));
  if (own.some(({ kind }) => kind === 'wrong')) {
    return { state: 'damaged', reason: `${ofAll(itsFaults.filter(({ kind }) => kind === 'wrong').length)} wrong` };
  }
  const unreadable = own.find((fault) => fault.kind === 'unreadable');
  if (unreadable) return { state: 'unreadable', reason: unreadable.message };
  return { state: 'unverified', reason: sharedFault(copy, index, itsFaults[0]) };
}

function sharedFault({ info }: FoundCopy, index: number, fault: Fault): string {
  const { suspects } = fault;
  const other = info.files.textOf(suspects.find((each) => each !== index)!);
  if (fault.kind === 'absent') return `shares a piece with ${other}, whose part of it cannot be read`;
  const others = suspects.length > 2 ? `${other} and ${suspects.length - 2} more` : other;
  if (fault.kind === 'unreadable') return `shares an unreadable piece with ${others}: ${fault.message}`;
  return `shares a wrong piece with ${others}; the damage may be in any of them`;
}
