// Turns what the user has typed beside a URL into the options of a request.

export interface TypedUrlOptions {
  /** A digest, or the URL of a list. */
  readonly sha256: string;
  /** One `Name: value` per line. */
  readonly headers: string;
  readonly share: boolean;
}

export interface UrlOptions {
  readonly sha256?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly share?: boolean;
}

export const NOTHING_TYPED: TypedUrlOptions = { sha256: '', headers: '', share: false };

export function isWebUrl(text: string): boolean {
  return /^https?:\/\//i.test(text.trim());
}

/** @throws {Error} if a line is not a header */
export function urlOptions(typed: TypedUrlOptions): UrlOptions {
  const sha256 = typed.sha256.trim();
  const lines = typed.headers.split('\n').filter((line) => line.trim() !== '');
  return {
    ...(sha256 !== '' && { sha256 }),
    ...(lines.length > 0 && { headers: Object.fromEntries(lines.map(parseHeader)) }),
    ...(typed.share && { share: true }),
  };
}

function parseHeader(line: string): [name: string, value: string] {
  const colon = line.indexOf(':');
  // The line may be a secret, so the message does not repeat it.
  if (colon < 1) throw new Error('A header has no name. Write each one as “Name: value”.');
  return [line.slice(0, colon).trim(), line.slice(colon + 1).trim()];
}
