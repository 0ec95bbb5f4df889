import { requiredCall } from '../linux/native-calls.ts';

// The functions of the OpenSSL inside Node, which Node exports for its addons. See README.md. Importing this file fails if one is missing.
// They keep their own names, so that OpenSSL's manual applies.

/** The address of an object of OpenSSL; 0 for none. */
export type Pointer = number;

export const TLS_server_method: () => Pointer = requiredCall('uint64_t TLS_server_method()');
export const SSL_CTX_new: (method: Pointer) => Pointer = requiredCall('uint64_t SSL_CTX_new(uint64_t method)');
export const SSL_CTX_free: (context: Pointer) => void = requiredCall('void SSL_CTX_free(uint64_t context)');
export const SSL_CTX_set_options: (context: Pointer, options: number) => unknown = requiredCall(
  'uint64_t SSL_CTX_set_options(uint64_t context, uint64_t options)',
);
export const SSL_CTX_set_cipher_list: (context: Pointer, names: string) => number = requiredCall(
  'int SSL_CTX_set_cipher_list(uint64_t context, const char *names)',
);
export const SSL_CTX_set_ciphersuites: (context: Pointer, names: string) => number = requiredCall(
  'int SSL_CTX_set_ciphersuites(uint64_t context, const char *names)',
);
export const SSL_CTX_set_num_tickets: (context: Pointer, count: number) => number = requiredCall(
  'int SSL_CTX_set_num_tickets(uint64_t context, size_t count)',
);
export const SSL_CTX_use_certificate: (context: Pointer, certificate: Pointer) => number = requiredCall(
  'int SSL_CTX_use_certificate(uint64_t context, uint64_t certificate)',
);
export const SSL_CTX_use_PrivateKey: (context: Pointer, key: Pointer) => number = requiredCall(
  'int SSL_CTX_use_PrivateKey(uint64_t context, uint64_t key)',
);
export const SSL_CTX_ctrl: (context: Pointer, command: number, value: number, data: Pointer) => number = requiredCall(
  'long SSL_CTX_ctrl(uint64_t context, int command, long value, uint64_t data)',
);
export const SSL_CTX_ctrlWithBytes: (context: Pointer, command: number, value: number, data: Uint8Array) => number =
  requiredCall('long SSL_CTX_ctrl(uint64_t context, int command, long value, void *data)');

export const PEM_read_bio_X509_AUX: (bio: Pointer, into: null, askPassword: null, password: null) => Pointer =
  requiredCall('uint64_t PEM_read_bio_X509_AUX(uint64_t bio, void *into, void *askPassword, void *password)');
export const PEM_read_bio_PrivateKey: (bio: Pointer, into: null, askPassword: null, password: string) => Pointer =
  requiredCall('uint64_t PEM_read_bio_PrivateKey(uint64_t bio, void *into, void *askPassword, const char *password)');
export const X509_free: (certificate: Pointer) => void = requiredCall('void X509_free(uint64_t certificate)');
export const EVP_PKEY_free: (key: Pointer) => void = requiredCall('void EVP_PKEY_free(uint64_t key)');

export const BIO_s_mem: () => Pointer = requiredCall('uint64_t BIO_s_mem()');
export const BIO_new: (method: Pointer) => Pointer = requiredCall('uint64_t BIO_new(uint64_t method)');
export const BIO_free: (bio: Pointer) => number = requiredCall('int BIO_free(uint64_t bio)');
export const BIO_read: (bio: Pointer, into: Uint8Array, bytes: number) => number = requiredCall(
  'int BIO_read(uint64_t bio, void *into, int bytes)',
);
export const BIO_write: (bio: Pointer, data: Uint8Array, bytes: number) => number = requiredCall(
  'int BIO_write(uint64_t bio, const void *data, int bytes)',
);
export const BIO_ctrl_pending: (bio: Pointer) => number = requiredCall('size_t BIO_ctrl_pending(uint64_t bio)');

export const SSL_new: (context: Pointer) => Pointer = requiredCall('uint64_t SSL_new(uint64_t context)');
export const SSL_free: (ssl: Pointer) => void = requiredCall('void SSL_free(uint64_t ssl)');
export const SSL_set_bio: (ssl: Pointer, input: Pointer, output: Pointer) => void = requiredCall(
  'void SSL_set_bio(uint64_t ssl, uint64_t input, uint64_t output)',
);
export const SSL_set_accept_state: (ssl: Pointer) => void = requiredCall('void SSL_set_accept_state(uint64_t ssl)');
export const SSL_is_init_finished: (ssl: Pointer) => number = requiredCall('int SSL_is_init_finished(uint64_t ssl)');
export const SSL_read: (ssl: Pointer, into: Uint8Array, bytes: number) => number = requiredCall(
  'int SSL_read(uint64_t ssl, void *into, int bytes)',
);
export const SSL_write: (ssl: Pointer, data: Uint8Array, bytes: number) => number = requiredCall(
  'int SSL_write(uint64_t ssl, const void *data, int bytes)',
);
export const SSL_shutdown: (ssl: Pointer) => number = requiredCall('int SSL_shutdown(uint64_t ssl)');
export const SSL_new_session_ticket: (ssl: Pointer) => number = requiredCall(
  'int SSL_new_session_ticket(uint64_t ssl)',
);
export const SSL_get_error: (ssl: Pointer, result: number) => number = requiredCall(
  'int SSL_get_error(uint64_t ssl, int result)',
);
export const ERR_clear_error: () => void = requiredCall('void ERR_clear_error()');

/** From openssl/ssl.h. */
export const SSL_CTRL_MODE = 33;
export const SSL_CTRL_SET_SESS_CACHE_MODE = 44;
export const SSL_CTRL_SET_TLSEXT_TICKET_KEYS = 59;
export const SSL_CTRL_CHAIN_CERT = 89;
export const SSL_CTRL_SET_MIN_PROTO_VERSION = 123;
export const SSL_CTRL_SET_MAX_PROTO_VERSION = 124;
export const SSL_MODE_NO_AUTO_CHAIN = 0x08;
export const SSL_MODE_RELEASE_BUFFERS = 0x10;
export const SSL_SESS_CACHE_OFF = 0;
export const SSL_ERROR_WANT_READ = 2;
export const SSL_ERROR_ZERO_RETURN = 6;

/** Returns a new queue of bytes in memory. */
export function newMemoryBio(): Pointer {
  return allocated(BIO_new(MEMORY));
}

/** @throws if OpenSSL has returned no object */
export function allocated(pointer: Pointer): Pointer {
  if (pointer === 0) throw new Error('OpenSSL has run out of memory');
  return pointer;
}

const MEMORY = BIO_s_mem();
