import { CodedError } from '../../runtime/coded-error.ts';
import type { ContentStatus } from './peer-control.ts';

/** A peer refuses or cannot do what it was asked. The message says what is wrong and what to do. */
export class PeerError extends CodedError {
  override readonly name: string = 'PeerError';
}

/** A problem has stopped a download. */
export class PausedError extends PeerError {
  readonly content: ContentStatus;

  constructor(content: ContentStatus) {
    const remedy = content.reasonCode === 'FILE_EXISTS' && !content.isShared ? ', or use the option `overwrite`' : '';
    super('PAUSED', `${content.name ?? content.sha1} is incomplete: ${content.reason}${remedy}`);
    this.content = content;
  }
}

/** A name is valid, but too many files have it already. */
export class NameTakenError extends PeerError {
  constructor(message: string) {
    super('BAD_NAME', message);
  }
}

export function closedError(): PeerError {
  return new PeerError('CLOSED', 'the peer has stopped, or the connection to it is closed');
}

export function unknownContent(sha1: string): PeerError {
  return new PeerError('NOT_FOUND', `this peer does not have the content ${sha1}`);
}

export function unknownFeed(id: string): PeerError {
  return new PeerError('NOT_FOUND', `this peer does not follow the feed ${id}`);
}

/** @param subject what was awaited, such as the name of a content */
export function timedOut(subject: string, timeoutMs: number, reason: string): PeerError {
  return new PeerError('TIMED_OUT', `${subject} made no progress for ${timeoutMs / 1_000} s: ${reason}`);
}

export function noLimits(what: string): PeerError {
  return new PeerError('BAD_REQUEST', `${what} cannot have seeding limits; leave them out`);
}
