import { CodedError } from '../../../runtime/coded-error.ts';
import type { ContentsSort } from '../../base/content.ts';

// A cursor says where a page of searched or sorted contents ended. It is `SHA1.` of the last content, followed by the
// value by which the page was sorted: a number, or the folded name as base64url. So it works at every instance, and
// after the content has changed.

/** A client sent an invalid cursor, or one for another order. */
export class CursorError extends CodedError<'BAD_CURSOR'> {
  override readonly name = 'CursorError';
  constructor() {
    super('BAD_CURSOR', '`after` must be the `next` of the page before, of the same query');
  }
}

export interface Cursor {
  readonly sha1: string;
  /** Undefined if the content has no name or size, or if the order is that of the sha1. */
  readonly value: number | Uint8Array | undefined;
}

export function formatCursor(sha1: string, value: Cursor['value']): string {
  if (value === undefined) return `${sha1}.`;
  return `${sha1}.${typeof value === 'number' ? value : Buffer.from(value).toString('base64url')}`;
}

/** @throws {CursorError} */
export function parseCursor(cursor: string, sort: ContentsSort): Cursor {
  const [, sha1, text] = /^([0-9a-f]{40})\.([\w-]*)$/.exec(cursor) ?? [];
  if (sha1 === undefined || (sort === 'sha1' && text !== '')) throw new CursorError();
  if (text === '') return { sha1, value: undefined };
  if (sort === 'name') return { sha1, value: Buffer.from(text, 'base64url') };
  if (!/^\d{1,16}$/.test(text)) throw new CursorError();
  return { sha1, value: Number(text) };
}
