import { CodedError } from '../../../runtime/coded-error.ts';

export type UpdateErrorCode =
  /** The folder has no download of that name. */
  | 'NO_EARLIER'
  /** The user shares the folder. */
  | 'SHARED'
  /** The peer has the new version under another path. */
  | 'ELSEWHERE'
  /** Another process updates the folder. */
  | 'IN_USE'
  | 'OTHER_PUBLISHER'
  | 'NO_PREVIOUS'
  /** The previous version is back, except for some files. */
  | 'PARTLY_RESTORED'
  /** The work folder is not this user's, or a file in it is damaged or of a later release. */
  | 'BAD_WORK_FOLDER'
  /** An update to another version has taken its place. */
  | 'SUPERSEDED'
  | 'REMOVED';

export class UpdateError extends CodedError<UpdateErrorCode> {
  override readonly name = 'UpdateError';
}

export function sharedError(path: string): UpdateError {
  return new UpdateError(
    'SHARED',
    `${path} is shared from your own files, so it is never updated; choose another folder`,
  );
}
