import { createHash, randomBytes } from 'node:crypto';
import type { FastifyRequest } from 'fastify';

/** 128 bits cannot be guessed, and a link with them still fits into one line of a terminal. */
const TOKEN_BYTES = 16;

export function newToken(): string {
  return randomBytes(TOKEN_BYTES).toString('base64url');
}

/** Servers keep and compare only digests. The time of such a comparison tells nothing about the token. */
export function digestOf(token: string): string {
  return createHash('sha256').update(token).digest('base64url');
}

/** Reads the token from the header, or from the URL, because a link cannot have a header (RFC 6750 §2.3). */
export function tokenOf({ headers, query }: FastifyRequest): string | undefined {
  // A reverse proxy may pass on a login of its own, which has another scheme.
  const [, bearer] = /^Bearer +(.*?) *$/i.exec(headers.authorization ?? '') ?? [];
  const { access_token: inUrl } = (query ?? {}) as Record<string, unknown>;
  return bearer ?? (typeof inUrl === 'string' ? inUrl : undefined);
}
