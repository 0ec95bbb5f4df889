import { constants } from 'node:crypto';
import tls from 'node:tls';
import * as openssl from './openssl.ts';
import { TlsSession } from './tls-session.ts';

/** What a server needs for its handshakes. */
export interface Credentials {
  /** The certificate with its chain, in PEM. */
  readonly cert: Uint8Array;
  readonly key: Uint8Array;
  /** TICKET_KEY_BYTES random bytes. A client can resume its session at every context that has the same. */
  readonly ticketKeys: Uint8Array;
}

export const TICKET_KEY_BYTES = 80;

/** The settings and the certificate of a server. It accepts the same versions and ciphers as Node's own servers. */
export class TlsContext {
  #context: openssl.Pointer;

  /** @throws if OpenSSL refuses the credentials. It does not if Node's `createSecureContext` takes them */
  constructor({ cert, key, ticketKeys }: Credentials) {
    this.#context = openssl.allocated(openssl.SSL_CTX_new(openssl.TLS_server_method()));
    try {
      this.#choosePolicy();
      this.#useTickets(ticketKeys);
      readPem(cert, (bio) => this.#useChain(bio));
      readPem(key, (bio) => this.#useKey(bio));
    } catch (error) {
      this.close();
      throw error;
    } finally {
      openssl.ERR_clear_error();
    }
  }

  /** Returns the server's side of a new connection. */
  accept(): TlsSession {
    const ssl = openssl.allocated(openssl.SSL_new(this.#context));
    const input = openssl.newMemoryBio();
    const output = openssl.newMemoryBio();
    openssl.SSL_set_bio(ssl, input, output);
    openssl.SSL_set_accept_state(ssl);
    return new TlsSession({ ssl, input, output });
  }

  /** Its sessions continue. Can be called twice. */
  close(): void {
    openssl.SSL_CTX_free(this.#context);
    this.#context = 0;
  }

  #choosePolicy(): void {
    const context = this.#context;
    const ciphers = tls.DEFAULT_CIPHERS.split(':').filter((name) => name !== '');
    const suites = ciphers.filter((name) => /^!?TLS_/.test(name));
    const older = ciphers.filter((name) => !suites.includes(name));
    // Without a list of its own, OpenSSL would accept its default ciphers in older versions.
    const oldest = VERSIONS[older.length === 0 ? 'TLSv1.3' : tls.DEFAULT_MIN_VERSION];
    const newest = VERSIONS[tls.DEFAULT_MAX_VERSION];
    check('the oldest version', openssl.SSL_CTX_ctrl(context, openssl.SSL_CTRL_SET_MIN_PROTO_VERSION, oldest, 0));
    check('the newest version', openssl.SSL_CTX_ctrl(context, openssl.SSL_CTRL_SET_MAX_PROTO_VERSION, newest, 0));
    const isUsualOrder = tls.DEFAULT_CIPHERS === constants.defaultCoreCipherList;
    if (isUsualOrder) suites.sort((a, b) => Number(b === CHEAPEST_SUITE) - Number(a === CHEAPEST_SUITE));
    if (suites.length > 0) check('the ciphers', openssl.SSL_CTX_set_ciphersuites(context, suites.join(':')));
    if (older.length > 0) check('the ciphers', openssl.SSL_CTX_set_cipher_list(context, older.join(':')));
    // A renegotiation would be a handshake that nobody has admitted.
    openssl.SSL_CTX_set_options(context, constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_CIPHER_SERVER_PREFERENCE);
    // Otherwise OpenSSL looks for a chain in each handshake, and an idle connection keeps its buffers.
    const mode = openssl.SSL_MODE_NO_AUTO_CHAIN | openssl.SSL_MODE_RELEASE_BUFFERS;
    openssl.SSL_CTX_ctrl(context, openssl.SSL_CTRL_MODE, mode, 0);
  }

  /** The server keeps no sessions. With TLS 1.3, it sends tickets only on `TlsSession.offerResumption`. */
  #useTickets(keys: Uint8Array): void {
    const context = this.#context;
    openssl.SSL_CTX_ctrl(context, openssl.SSL_CTRL_SET_SESS_CACHE_MODE, openssl.SSL_SESS_CACHE_OFF, 0);
    openssl.SSL_CTX_set_num_tickets(context, 0);
    const command = openssl.SSL_CTRL_SET_TLSEXT_TICKET_KEYS;
    check('the ticket keys', openssl.SSL_CTX_ctrlWithBytes(context, command, keys.length, keys));
  }

  #useChain(bio: openssl.Pointer): void {
    const next = () => openssl.PEM_read_bio_X509_AUX(bio, null, null, null);
    const own = next();
    const isUsed = own && openssl.SSL_CTX_use_certificate(this.#context, own);
    openssl.X509_free(own);
    check('the certificate', isUsed);
    for (let issuer = next(); issuer !== 0; issuer = next()) {
      // With 1, the context takes a reference of its own.
      const isAdded = openssl.SSL_CTX_ctrl(this.#context, openssl.SSL_CTRL_CHAIN_CERT, 1, issuer);
      openssl.X509_free(issuer);
      check('the chain of the certificate', isAdded);
    }
  }

  #useKey(bio: openssl.Pointer): void {
    // Without a password, OpenSSL would ask for one on the terminal.
    const key = openssl.PEM_read_bio_PrivateKey(bio, null, null, '');
    const isUsed = key && openssl.SSL_CTX_use_PrivateKey(this.#context, key);
    openssl.EVP_PKEY_free(key);
    check('the private key', isUsed);
  }
}

function readPem(text: Uint8Array, read: (bio: openssl.Pointer) => void): void {
  const bio = openssl.newMemoryBio();
  try {
    openssl.BIO_write(bio, text, text.length);
    read(bio);
  } finally {
    openssl.BIO_free(bio);
  }
}

function check(what: string, result: number): void {
  if (result !== 1) throw new Error(`OpenSSL refuses ${what}`);
}

const VERSIONS = { TLSv1: 0x301, 'TLSv1.1': 0x302, 'TLSv1.2': 0x303, 'TLSv1.3': 0x304 } as const;
/** Most of a handshake's symmetric work is hashing, and SHA-256 does it faster than SHA-384. */
const CHEAPEST_SUITE = 'TLS_AES_128_GCM_SHA256';
