// What a text that the user typed is, without parsing it.

export function isWebUrl(text: string): boolean {
  return /^https?:\/\//i.test(text);
}

/** Returns a URL without its query and its password, which may be secret, and any other text unchanged. */
export function withoutSecrets(text: string): string {
  return isWebUrl(text) ? text.replace(/[?#].*/s, '').replace(/\/\/[^/]*@/, '//') : text;
}

/** Returns the SHA-256 in lower case if the text is one. */
export function typedDigest(text: string): string | undefined {
  return /^(?:sha256[:=])?([0-9a-f]{64})$/i.exec(text.trim())?.[1].toLowerCase();
}
