// What users type and see of a feed. Commands need this without a peer.

import { resolve } from 'node:path';
import { isWebUrl, withoutSecrets } from '../../peer/base/web-url.ts';

/** Other sites put passkeys into the path. A long word with a digit counts as one, and so do 32 letters. */
const LIKE_PASSKEY = /(?<=[^/]\/)(?:(?=[\w-]*\d)[\w-]{16,}|\w{32,})/g;

/** Returns a URL as it is, and a folder as an absolute path. */
export function absoluteSource(source: string): string {
  return isAnyUrl(source) ? source : resolve(source);
}

/** Returns a folder as it is, and a URL without anything that may be a passkey or a password. */
export function shownSource(source: string): string {
  if (isWebUrl(source)) return withoutSecrets(source).replace(LIKE_PASSKEY, '***');
  // It may be a mistyped URL.
  return source.replace(/\?\w+=.*/s, '');
}

export function isAnyUrl(source: string): boolean {
  return /^[a-z]{2,}:\/\//i.test(source);
}
