import type { SecureContext } from 'node:tls';

/** The certificates of a client, each as PEM. */
export interface ClientCertificates {
  /** The only authorities to trust. Default: those of the system, and those that Node trusts. */
  readonly ca?: string | undefined;
  /** The client's own certificate and key, if the server asks for one. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/**
 * Returns the `secureContext` for every TLS connection that checks a server's certificate:
 *
 *     https.request(url, { secureContext: clientTls() });
 *
 * Node ignores the system's store unless it was started with a flag. Its function that changes the defaults affects one thread only, and
 * would change the connections of a program that uses us as a library. The store is read once, at the first call.
 */
export function clientTls({ ca, cert, key }: ClientCertificates = {}): SecureContext {
  if (ca !== undefined || cert !== undefined) return create({ ca, cert, key });
  usual ??= create({});
  return usual;
}

/** Returns true if a connection failed with this code because no trusted authority has signed the server's certificate. */
export function isUntrusted(code: string): boolean {
  return /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY)/.test(code);
}

/** Returns the certificates that the system or Node trusts, each as PEM. */
export function trustedAuthorities(): string[] {
  const { getCACertificates } = process.getBuiltinModule('node:tls');
  // Node's own list includes NODE_EXTRA_CA_CERTS, and serves containers that have no store.
  return [...new Set([...getCACertificates('system'), ...getCACertificates('default')])];
}

/** Parsing a few hundred authorities is too slow to repeat for each connection. */
let usual: SecureContext | undefined;

function create({ ca, cert, key }: ClientCertificates): SecureContext {
  // Most runs never need TLS, and so need not load it.
  const { createSecureContext } = process.getBuiltinModule('node:tls');
  return createSecureContext({ ca: ca ?? trustedAuthorities(), cert, key });
}
