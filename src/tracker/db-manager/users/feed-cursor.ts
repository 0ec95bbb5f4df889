import { CodedError } from '../../../runtime/coded-error.ts';

export class CursorError extends CodedError<'BAD_CURSOR' | 'FOREIGN_CURSOR'> {
  override readonly name = 'CursorError';
}

/**
 * The ID of the feed, and the number of the last operation that the reader has seen. `0` is the beginning of every
 * feed.
 */
const CURSOR = /^(?:0|([0-9a-f]{16})-([1-9][0-9]{0,14}))$/;

/** Returns the number of the last operation that the owner of a cursor has seen. @throws {CursorError} */
export function positionOf(cursor: string, feedId: string): number {
  const parts = CURSOR.exec(cursor);
  if (parts === null) throw new CursorError('BAD_CURSOR', 'cursor is not one that the feed has returned');
  const [, id = feedId, position = '0'] = parts;
  if (id === feedId) return Number(position);
  throw new CursorError(
    'FOREIGN_CURSOR',
    'the cursor belongs to another cluster, or this one was restored from a backup; read the feed again without a cursor',
  );
}

export function cursorAt(position: number, feedId: string): string {
  return position === 0 ? '0' : `${feedId}-${position}`;
}
