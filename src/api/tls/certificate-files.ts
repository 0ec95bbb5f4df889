import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import type { FastifyBaseLogger } from 'fastify';
import { formatIp, parseIp } from '../../net/address.ts';
import type { Certificate } from '../../net/tls/certificate.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import { readUserText } from '../../runtime/files/user-text.ts';
import { type CertificateProblem, type CertificateState, explainProblem } from '../warnings/https-warnings.ts';
import { plainText } from '../warnings/phrase.ts';
import { type ChainFacts, type CheckedCertificate, examineChain } from './certificate-chain.ts';

/** A certificate or its key cannot be used. The message says what to do. */
export class CertificateError extends CodedError<'BAD_CERTIFICATE'> {
  override readonly name = 'CertificateError';

  constructor(message: string, options?: ErrorOptions) {
    super('BAD_CERTIFICATE', message, options);
  }
}

export interface CertificatePaths {
  readonly certFile: string;
  readonly keyFile: string;
  /** Further certificates that the user has named. A server can use only one. */
  readonly unusedFiles?: readonly string[];
}

interface Follower {
  readonly onChange: (certificate: Certificate) => void;
  readonly logger: FastifyBaseLogger;
}

/** How often the files are checked for changes. */
const CHECK_MS = 2_000;
const NONE = new Uint8Array(0);
const DAY_MS = 24 * 60 * 60 * 1_000;

/** The certificate of a server in two files, which may be replaced at any time. */
export class CertificateFiles {
  readonly #paths: CertificatePaths;
  #certificate: Certificate;
  /** Of `#certificate`; undefined until it is needed. */
  #chain: ChainFacts | undefined;
  /** Identifies the version of the files that was read last, whether or not it could be used. */
  #read: string;
  /** Why the last reload failed; undefined if it did not. */
  #failure: string | undefined;
  #logged: { readonly warnings: readonly string[]; readonly atMs: number } = { warnings: [], atMs: 0 };
  #follower: Follower | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** @throws {CertificateError} */
  static async open(paths: CertificatePaths): Promise<CertificateFiles> {
    // The version is read first, so that a change in between is noticed later.
    const version = await versionOf(paths);
    return new CertificateFiles(paths, readCertificate(paths), version);
  }

  private constructor(paths: CertificatePaths, certificate: Certificate, version: string) {
    this.#paths = paths;
    this.#certificate = certificate;
    this.#read = version;
  }

  get certificate(): Certificate {
    return this.#certificate;
  }

  /** The SHA-256 hash that browsers show too, such as `0A:1B:...`. */
  get fingerprint(): string {
    return new X509Certificate(this.#certificate.cert).fingerprint256;
  }

  /** The host names and IP addresses for which it is valid, without patterns such as `*.example.org`. */
  get hosts(): string[] {
    const names = new X509Certificate(this.#certificate.cert).subjectAltName ?? '';
    return Array.from(
      names.matchAll(/(?:DNS|IP Address):([\w.:-]+)(?=,|$)/g),
      ([, host]) => formatIp(parseIp(host) ?? NONE) ?? host,
    );
  }

  /** @param now Unix time, milliseconds */
  state(now = Date.now()): CertificateState {
    this.#chain ??= examineChain(this.#certificate.cert.toString());
    const { path, lacksIntermediate } = this.#chain;
    const validFrom = Math.max(...path.map((each) => each.validFrom));
    const expiresAt = Math.min(...path.map((each) => each.expiresAt));
    const overdue = firstOverdue(path, now);
    const problems: CertificateProblem[] = [];
    if (now >= expiresAt) problems.push('expired');
    else if (now < validFrom) problems.push('not-yet-valid');
    else if (overdue !== undefined) problems.push('expiring');
    if (lacksIntermediate) problems.push('missing-intermediate');
    if (this.#failure !== undefined) problems.push('reload-failed');
    const state = { validFrom, expiresAt, problems };
    if (overdue === undefined || overdue.role === 'server') return state;
    const expiringIssuer = { name: overdue.name, isRoot: overdue.role === 'root', expiresAt: overdue.expiresAt };
    return { ...state, expiringIssuer };
  }

  /** Returns what is wrong with the certificate in use, each as a sentence that names the file. */
  warnings(): string[] {
    const { certFile, unusedFiles = [] } = this.#paths;
    const state = this.state();
    const explained = state.problems
      .filter((each) => each !== 'reload-failed')
      .map((each) => explainProblem(each, state));
    return [
      ...explained.map(({ cause, advice }) => `the certificate ${certFile} ${cause}; ${plainText(advice)}`),
      ...unusedFiles.map(
        (file) =>
          `the certificate ${file} is ignored, because only the last --tls-cert counts; use one certificate that has all names`,
      ),
    ];
  }

  /**
   * Calls back with each new certificate until `close`. If the new files cannot be used, the old certificate stays, and they are
   * tried again at each check. The log says so, and has the `warnings` when they change and once a day.
   */
  follow(onChange: (certificate: Certificate) => void, logger: FastifyBaseLogger, checkMs = CHECK_MS): void {
    this.#follower = { onChange, logger };
    let seen = this.#read;
    const check = async () => {
      const version = await versionOf(this.#paths);
      if (this.#follower === undefined) return;
      // The two files are replaced one after the other. Wait until both stay the same.
      const isSettled = version === seen;
      seen = version;
      if (isSettled && (version !== this.#read || this.#failure !== undefined)) {
        this.#read = version;
        this.reload();
      }
      this.#logWarnings(logger);
      this.#timer = setTimeout(check, isSettled ? checkMs : checkMs / 2).unref();
    };
    this.#logWarnings(logger);
    this.#timer = setTimeout(check, checkMs).unref();
  }

  /** Reads the files now, even if they look unchanged. Does nothing unless they are followed. */
  reload(): void {
    if (this.#follower === undefined) return;
    const { onChange, logger } = this.#follower;
    try {
      const next = readCertificate(this.#paths);
      if (!isDeepStrictEqual(next, this.#certificate)) {
        const chain = examineChain(next.cert.toString());
        onChange(next);
        this.#certificate = next;
        this.#chain = chain;
        logger.info(`using the new certificate ${this.#paths.certFile}`);
      }
      this.#failure = undefined;
    } catch (error) {
      const { message } = error as Error;
      if (message !== this.#failure) logger.error(`still using the old certificate: ${message}`);
      this.#failure = message;
    }
  }

  /** Stops following the files. Can be called twice. */
  close(): void {
    clearTimeout(this.#timer);
    this.#follower = undefined;
  }

  #logWarnings(logger: FastifyBaseLogger): void {
    const warnings = this.warnings();
    const atMs = performance.now();
    if (isDeepStrictEqual(warnings, this.#logged.warnings) && atMs - this.#logged.atMs < DAY_MS) return;
    this.#logged = { warnings, atMs };
    for (const warning of warnings) logger.warn(warning);
  }
}

/** Of two that expire together, this returns the issuer, because renewing the other would not help. */
function firstOverdue(path: readonly CheckedCertificate[], now: number): CheckedCertificate | undefined {
  const overdue = path.filter(({ renewBy }) => now >= renewBy);
  const earliest = Math.min(...overdue.map(({ expiresAt }) => expiresAt));
  return overdue.findLast(({ expiresAt }) => expiresAt === earliest);
}

/** Returns text that changes whenever one of the files does. Links are followed, as renewal programs replace them. */
async function versionOf({ certFile, keyFile }: CertificatePaths): Promise<string> {
  const versions = await Promise.all(
    [certFile, keyFile].map((file) =>
      stat(file).then(
        ({ dev, ino, size, mtimeMs }) => `${dev} ${ino} ${size} ${mtimeMs}`,
        (error: NodeJS.ErrnoException) => error.code,
      ),
    ),
  );
  return versions.join();
}

function readCertificate({ certFile, keyFile }: CertificatePaths): Certificate {
  const cert = read('certificate', certFile);
  const key = read('private key', keyFile);
  const parsed = parse(certFile, 'certificate', () => new X509Certificate(cert));
  if (!parsed.checkPrivateKey(privateKey(keyFile, key))) {
    throw new CertificateError(
      `the private key ${keyFile} does not belong to the certificate ${certFile}; give the key with which it was requested`,
    );
  }
  // Checks the rest of the chain, and whether the key is long enough.
  parse(certFile, 'certificate', () => createSecureContext({ cert, key }));
  return { cert, key };
}

function read(what: string, file: string): Buffer {
  try {
    return Buffer.from(readUserText(file).text);
  } catch (cause) {
    throw new CertificateError(`cannot read the ${what} ${file}: ${fileProblem(cause as Error)}`, { cause });
  }
}

function privateKey(file: string, key: Buffer): KeyObject {
  if (/-----BEGIN ENCRYPTED|^Proc-Type: 4,ENCRYPTED/m.test(key.toString('latin1'))) {
    throw new CertificateError(
      `the private key ${file} is protected by a passphrase; remove it with: openssl pkey -in ${file} -out NEW_FILE`,
    );
  }
  return parse(file, 'private key', () => createPrivateKey(key));
}

function parse<T>(file: string, what: string, make: () => T): T {
  try {
    return make();
  } catch (cause) {
    throw new CertificateError(`${file} is not a usable ${what} in PEM format (${(cause as Error).message})`, {
      cause,
    });
  }
}
