import type { CallerReply, Rights } from '../../../../src/api/schemas.ts';
import { ApiFailure, getJsonWith } from '../../api/api-client.ts';
import { type Credential, hideTokenOfLink, keepToken, tokenOfLink } from '../../api/token.ts';
import { toastError } from '../../components/toasts.tsx';

/**
 * Keeps a token if the instance accepts it. Otherwise the present one stays.
 * @throws {Error} with a message for the user
 */
export async function signIn(credential: Credential, needed: Rights): Promise<void> {
  // No header could carry other characters, and no token has them.
  if (!/^[\x21-\x7e]+$/.test(credential.token)) throw new Error(WRONG);
  const { rights } = await getJsonWith<CallerReply>('/api/v1/caller', credential.token).catch((failure: unknown) => {
    throw failure instanceof ApiFailure && failure.status === 401 ? new Error(WRONG) : failure;
  });
  if (needed === 'administrator' && rights !== needed)
    throw new Error('This token allows only reading. Enter an admin token.');
  keepToken(credential);
}

export function signOut(): void {
  keepToken({ token: '', isLasting: false });
}

/** Signs in with the link that opened this page, and with each one that is pasted into its tab later. Call it once, at startup. */
export async function signInByLink(): Promise<void> {
  const follow = async () => {
    const credential = tokenOfLink();
    if (credential === undefined) return;
    try {
      await signIn(credential, 'viewer');
    } catch (failure) {
      // The instance has not judged the token, so it stays in the address for a reload.
      if (failure instanceof ApiFailure) return toastError(failure);
      toastError(new Error(OUTDATED_LINK));
    }
    hideTokenOfLink();
  };
  addEventListener('hashchange', () => void follow());
  await follow();
}

const WRONG = 'Wrong token';
const OUTDATED_LINK =
  'This link does not sign you in. Run “swarmkeeper status” on the machine of an instance for a new one.';
