import { CodedError } from '../../runtime/coded-error.ts';
import { type MemberId, NotMasterError, RemovalError, UncertainError } from '../replicated-log.ts';
import type { Refusal, Rejection } from './log-messages.ts';

// Errors that mean a proposal is not in the log and never will be, like NotMasterError: nothing was written to any
// disk.

/** The instance is stopping, or this client was closed. */
export class LogClosedError extends CodedError<'LOG_CLOSED'> {
  override readonly name = 'LogClosedError';
  constructor() {
    super('LOG_CLOSED', 'the log is closed; the change was not made');
  }
}

/** Too many proposals are already waiting for the disk. */
export class LogOverloadedError extends CodedError<'LOG_OVERLOADED'> {
  override readonly name = 'LogOverloadedError';
  constructor(waiting: number) {
    super('LOG_OVERLOADED', `${waiting} changes wait for the log already; the change was not made, try again later`);
  }
}

/** The log does not have the next entry that a subscriber needs: it was trimmed, or does not exist yet. */
export class LogGapError extends CodedError<'LOG_GAP'> {
  override readonly name = 'LogGapError';

  constructor(message: string, options?: ErrorOptions) {
    super('LOG_GAP', message, options);
  }
}

/** Returns the message of a `LogGapError` for a subscriber at `after` and a log with the entries `first` to `last`. */
export function gapReason(after: number, first: number, last: number): string {
  return (
    `the tables are at entry ${after}, the log has entries ${first} to ${last}: the files of the data folder do not belong ` +
    'together; restore them from one copy, or start again with an empty folder'
  );
}

/** Returns the error of a member that was not removed. */
export function refusalError(refusal: Refusal, member: MemberId): Error {
  switch (refusal.code) {
    case 'NOT_MASTER':
      return new NotMasterError(refusal.master);
    case 'UNCERTAIN':
      return new UncertainError(refusal.why);
    default:
      return new RemovalError(refusal.code, member);
  }
}

/** Returns the error of a proposal that is not in the log, or whose outcome is unknown. */
export function rejectionError(reason: Rejection): Error {
  switch (reason.code) {
    case 'NOT_MASTER':
      return new NotMasterError(reason.master);
    case 'OVERLOADED':
      return new LogOverloadedError(reason.waiting);
    case 'UNCERTAIN':
      return new UncertainError(reason.why);
  }
}
