import { fileSpans } from '../../../bittorrent/content-layout.ts';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import type { FileLayer } from '../../disk/file-layer.ts';
import type { PartNames } from './part-names.ts';

/** Reads the files of a content by their indexes. */
export interface FileReader {
  /** Fills `into`. @throws {FileError} */
  read(index: number, offset: number, into: Uint8Array): void;
}

/** Reads a content from `offset` until `into` is full. Pad files read as zeros. @throws {FileError} */
export function readContent(files: FileTable, reader: FileReader, offset: number, into: Uint8Array): void {
  let at = 0;
  for (const span of fileSpans(files, offset, offset + into.length)) {
    const part = into.subarray(at, at + span.length);
    if (files.isStored(span.file)) reader.read(span.file, span.offset, part);
    else part.fill(0);
    at += span.length;
  }
}

/** Returns a reader for files of which some may be unfinished. */
export function readerOf(layer: Pick<FileLayer, 'read'>, names: PartNames): FileReader {
  return { read: (index, offset, into) => names.use(index, (path) => layer.read(path, offset, into)) };
}
