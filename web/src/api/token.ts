// The token that this page sends with its requests.

import { signal } from '@preact/signals';

/** In sessionStorage for a token that the user typed, and in localStorage for one that came with a link. */
const KEY = 'adminToken';

/** '' without one. */
export const token = signal(storedToken());

export interface Credential {
  readonly token: string;
  /** Whether other tabs get it too, and it outlasts this one. */
  readonly isLasting: boolean;
}

/** Uses the token from now on. '' deletes it. */
export function keepToken({ token: next, isLasting }: Credential): void {
  token.value = next;
  try {
    localStorage.removeItem(KEY);
    sessionStorage.removeItem(KEY);
    if (next !== '') (isLasting ? localStorage : sessionStorage).setItem(KEY, next);
  } catch {
    // Storage is disabled, so the token lasts until the page is closed.
  }
}

/** Returns the token in the page's address. */
export function tokenOfLink(): Credential | undefined {
  const fields = new URLSearchParams(location.hash.slice(1));
  const brought = fields.get('token');
  return brought === null ? undefined : { token: brought, isLasting: !fields.has('tab') };
}

/** Removes the token from the page's address, so that nobody copies it with the address. Store it first, or a reload loses it. */
export function hideTokenOfLink(): void {
  history.replaceState(history.state, '', location.pathname + location.search);
}

/** Adds the token to the address of another instance's page, for one tab. */
export function linkWithToken(url: string): string {
  return token.value === '' ? url : `${url}#${new URLSearchParams({ token: token.value, tab: '' })}`;
}

function storedToken(): string {
  try {
    return sessionStorage.getItem(KEY) ?? localStorage.getItem(KEY) ?? '';
  } catch {
    return '';
  }
}

// Signing in or out in one tab applies to all that share the token.
addEventListener('storage', () => {
  token.value = storedToken();
});
