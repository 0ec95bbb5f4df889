import { type ContentFile, fileSpans } from '../../bittorrent/content-layout.ts';
import type { FileLayer } from '../disk/file-layer.ts';
import type { PartNames } from './part-names.ts';

/**
 * Reads a content from `offset` until `into` is full. Pad files read as zeros.
 * @param names needed if some of the files may be unfinished
 * @throws {FileError}
 */
export function readContent(
  files: readonly ContentFile[],
  layer: Pick<FileLayer, 'read'>,
  offset: number,
  into: Uint8Array,
  names?: PartNames,
): void {
  let at = 0;
  for (const span of fileSpans(files, offset, offset + into.length)) {
    const part = into.subarray(at, at + span.length);
    const { kind, path } = files[span.file];
    if (kind !== 'file') part.fill(0);
    else if (names) names.use(span.file, (now) => layer.read(now, span.offset, part));
    else layer.read(path, span.offset, part);
    at += span.length;
  }
}
