// What a text that the user typed is, and which parts of it may be secret.

export function isWebUrl(text: string): boolean {
  return /^https?:\/\//i.test(text);
}

/** Returns a URL without its query and its password, which may be secret, and any other text unchanged. */
export function withoutSecrets(text: string): string {
  return isWebUrl(text) ? text.replace(/[?#].*/s, '').replace(/\/\/[^/]*@/, '//') : text;
}
