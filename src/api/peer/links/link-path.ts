// The addresses below a link. They are laid out as BEP 19 expects, so the link is also the URL of a web seed.
//
//   /TOKEN/              a page that lists the files
//   /TOKEN/NAME[/PATH]   a file; /TOKEN alone is the file of a content that has only one
//   /TOKEN/NAME.zip      all files
//   /TOKEN/NAME.torrent  a torrent file with this web seed

import { randomBytes } from 'node:crypto';

/** 128 random bits in base64url. */
export const TOKEN = /^[\w-]{22}$/;
const TOKEN_BYTES = 16;
const TARGET = /^\/([\w-]{22})(?:\/([^?]*))?(?:\?(.*))?$/s;

export interface LinkPath {
  readonly token: string;
  /** Decoded. It is only ever compared with the names of the torrent, never used on a disk. Undefined without a slash after the token. */
  readonly path: string | undefined;
  /** The number of files that a page skips. */
  readonly after: number;
  /** Whether a browser should save the file instead of showing it. */
  readonly saves: boolean;
}

export function newToken(): string {
  return randomBytes(TOKEN_BYTES).toString('base64url');
}

/** Parses the target of a request from a stranger. Returns undefined if it cannot be below a link. */
export function parseLinkPath(target: string): LinkPath | undefined {
  const [, token, path, query] = TARGET.exec(target) ?? [];
  if (token === undefined) return undefined;
  const fields = new URLSearchParams(query);
  const after = Number(/^\d{1,9}$/.exec(fields.get('after') ?? '')?.[0] ?? 0);
  try {
    return { token, path: path === undefined ? undefined : decodeURIComponent(path), after, saves: fields.has('save') };
  } catch {
    return undefined;
  }
}

/** Returns the target for a path. Its characters have no meaning in HTML, in a header or in a shell. */
export function formatLinkPath(token: string, path: string): string {
  const escaped = (character: string) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
  const encoded = encodeURIComponent(path.toWellFormed()).replaceAll(/[!'()*]/g, escaped);
  return `/${token}/${encoded.replaceAll('%2F', '/')}`;
}
