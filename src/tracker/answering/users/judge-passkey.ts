import type { User } from '../../base/user-records.ts';
import type { PrivateState } from '../../state/users/private-state.ts';
import { hashPasskey } from './passkeys.ts';
import * as refusals from './refusals.ts';

/** Returns the owner of a passkey that is valid now, or else the reason for its user. */
export function judgePasskey(users: PrivateState, passkey: string): User | string {
  const user = users.ownerOf(hashPasskey(passkey));
  if (user === undefined) return passkey === '' ? refusals.NO_PASSKEY : refusals.WRONG_PASSKEY;
  if (!user.isEnabled) return refusals.DISABLED;
  return user.expiresAt !== null && Date.now() >= user.expiresAt ? refusals.EXPIRED : user;
}
