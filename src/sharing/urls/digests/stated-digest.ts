import type { IncomingHttpHeaders } from 'node:http';

/**
 * Returns the SHA-256 that a server states for the whole file, in lower-case hex. Hugging Face has it on its redirect.
 * An `ETag` never counts, even if it looks like one.
 */
export function statedDigest(reply: {
  readonly headers: IncomingHttpHeaders;
  readonly redirects: readonly IncomingHttpHeaders[];
}): string | undefined {
  const linked = [...reply.redirects, reply.headers].map((each) =>
    /^"?([0-9a-f]{64})"?$/i.exec(`${each['x-linked-etag']}`),
  );
  // RFC 9530. On a redirect, it would describe the redirect's own body.
  const repr = /(?:^|,)\s*sha-256=:([A-Za-z0-9+/]{43}=):/.exec(`${reply.headers['repr-digest']}`);
  return linked.find(Boolean)?.[1].toLowerCase() ?? (repr ? Buffer.from(repr[1], 'base64').toString('hex') : undefined);
}
