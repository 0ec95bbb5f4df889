// Says why a request got no reply, in words that name the cause.

import { codeOf } from '../../runtime/coded-error.ts';
import { isUntrusted } from '../client-tls.ts';
import type { HttpErrorCode } from './http-error.ts';

export interface RequestFailure {
  readonly code: HttpErrorCode;
  /** See `HttpError`. */
  readonly message: string;
}

/** @param cause from the system, TLS or Node's parser */
export function failureOf(cause: Error, hasProxy: boolean): RequestFailure {
  // The message of a proxy's error may have its password.
  const code = codeOf(cause) ?? (hasProxy ? cause.name : cause.message);
  const certificate = certificateProblem(code);
  if (certificate) return { code: 'UNTRUSTED', message: certificate };
  if (code.startsWith('HPE_')) return { code: 'MALFORMED', message: `sends a reply that is not valid HTTP (${code})` };
  if (code === 'EPROTO' || code.startsWith('ERR_SSL_')) {
    return { code: 'MALFORMED', message: `does not answer with a TLS that this machine accepts (${code})` };
  }
  if (code === 'ECONNRESET' || code === 'EPIPE') {
    const orProxy = hasProxy ? ', or the proxy did' : '';
    return { code: 'DROPPED', message: `dropped the connection without a reply${orProxy} (${code})` };
  }
  return { code: 'UNREACHABLE', message: `cannot be reached${hasProxy ? ' through the proxy' : ''} (${code})` };
}

/** Returns undefined unless the code is about a certificate. The words follow the name of its server. */
export function certificateProblem(code: string): string | undefined {
  if (!/CERT|UNABLE_TO_VERIFY|^INVALID_(?:CA|PURPOSE)$/.test(code)) return undefined;
  return `has a certificate that this machine does not trust (${code}); ${adviceFor(code)}`;
}

function adviceFor(code: string): string {
  if (isUntrusted(code)) return "to trust it, set SSL_CERT_FILE to a file with its authority's certificate";
  if (/EXPIRED|NOT_YET_VALID/.test(code)) return "check this machine's clock, or tell the server's operator";
  if (/ALTNAME/.test(code)) return 'it is for another host, so check the name, or log in to this network';
  return "tell the server's operator, or name its authority in SSL_CERT_FILE";
}
