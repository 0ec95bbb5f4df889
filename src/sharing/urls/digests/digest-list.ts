import { isPage } from '../server/not-the-file.ts';
import { START_BYTES } from '../server/reply.ts';
import { decodeDigest } from '../typed-digest.ts';
import { UrlError } from '../url-error.ts';
import { type Listed, parseList } from './list-formats.ts';

/** A list of 200,000 files. */
export const MAX_LIST_BYTES = 32 << 20;

/** By the number of hexadecimal digits. */
const ALGORITHMS: Readonly<Record<number, string>> = { 32: 'MD5', 40: 'SHA-1', 96: 'SHA-384', 128: 'SHA-512' };
/** BSD and OpenSSL call it so. The digests of some other algorithms have the same length. */
const SHA256 = /^sha2?-?256$/i;
const OTHER_LIST = /^(sha3[-_]?256|b3|blake\w*)sums/i;
const NAMELESS: ReadonlySet<string> = new Set(['', '-', 'stdin']);
const NAMED_ALGORITHMS = 3;
/** A longer word is no algorithm's name. */
const LONGEST_ALGORITHM = 12;

/** A list such as `SHA256SUMS`. All digests are in lower-case hex. */
export class DigestList {
  readonly #called: string;
  /** The digests of each path, by its last name. */
  readonly #lines = new Map<string, Map<string, Set<string>>>();
  readonly #digests = new Set<string>();

  /**
   * @param called its path or URL, without secrets
   * @throws {UrlError} BAD_DIGEST if it has no SHA-256
   */
  constructor(text: string, called: string) {
    this.#called = called;
    const others = new Set<string>();
    const [, usual] = OTHER_LIST.exec(namesOf(called).at(-1) ?? '') ?? [];
    for (const line of parseList(text, called)) {
      const listed = { ...line, algorithm: line.algorithm ?? usual?.replace(/^b3$/i, 'BLAKE3') };
      const digest = SHA256.test(listed.algorithm ?? 'SHA256') ? decodeDigest(listed.value) : undefined;
      if (digest) this.#add(digest, listed.path);
      else if (others.size < NAMED_ALGORITHMS) others.add(algorithmOf(listed));
    }
    if (this.#digests.size > 0) return;
    others.delete('');
    if (others.size === 0) throw this.#error(`has no SHA-256 in the format of sha256sum or BSD; ${adviceFor(text)}`);
    throw this.#error(`has no SHA-256, only ${[...others].join(' and ')}; look for a list such as SHA256SUMS`);
  }

  /**
   * Finds a file. The line whose path has the longest common end with the URL's counts.
   * @param names of the URL's path
   * @param saveAs the user's name for the file. It counts if the URL's is not listed
   * @throws {UrlError} BAD_DIGEST
   */
  digestOf(names: readonly string[], saveAs?: string): string {
    const name = names.at(-1) ?? '';
    const digests = this.#bestFor(names) ?? (saveAs === undefined ? undefined : this.#bestFor([saveAs]));
    if (digests?.size === 1) return [...digests][0];
    if (digests) throw this.#error(`has several digests for ${JSON.stringify(name)}; give the right one`);
    // A wrong digest would bring another file from a neighbour, so a line with another name needs some evidence.
    const isForFile = this.#lines.size === 0 || this.#isNamedAfter(name) || this.#isNamedAfter(saveAs);
    if (this.#digests.size === 1 && isForFile) return [...this.#digests][0];
    throw this.#error(`has no line for ${JSON.stringify(name)}; give the digest itself`);
  }

  #add(digest: string, path: string): void {
    this.#digests.add(digest);
    if (NAMELESS.has(path)) return;
    const name = path.slice(Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1).normalize();
    const lines = this.#lines.get(name) ?? new Map<string, Set<string>>();
    lines.set(path, (lines.get(path) ?? new Set<string>()).add(digest));
    this.#lines.set(name, lines);
  }

  #bestFor(typed: readonly string[]): Set<string> | undefined {
    const names = typed.map((name) => name.normalize());
    const lines = this.#lines.get(names.at(-1) ?? '');
    if (!lines) return undefined;
    const ranked = Array.from(lines, ([path, digests]) => ({ digests, rank: rankOf(namesOf(path), names) }));
    const best = ranked.reduce((most, { rank }) => Math.max(most, rank), 0);
    return new Set(ranked.filter(({ rank }) => rank === best).flatMap(({ digests }) => [...digests]));
  }

  /** Such as `latest.iso.sha256` or `latest.sha256` for `latest.iso`. */
  #isNamedAfter(name: string | undefined): boolean {
    const stem = namesOf(this.#called)
      .at(-1)
      ?.replace(/[.-](?:sha-?256(?:sums?)?|checksums?|digests?)(?:\.txt)?$/i, '');
    return !!name && (name === stem || name.replace(/(?:\.tar)?\.\w+$/, '') === stem);
  }

  #error(problem: string): UrlError {
    return new UrlError('BAD_DIGEST', `${this.#called} ${problem}`);
  }
}

/** Returns the usual name of the algorithm that has this many hexadecimal digits. */
export function algorithmWith(digits: number): string | undefined {
  return ALGORITHMS[digits];
}

function adviceFor(text: string): string {
  if (isPage(text.slice(0, START_BYTES), '')) return 'it is a web page, perhaps to log in';
  if (text.startsWith('-----BEGIN PGP SIGNATURE')) return 'it is a signature, so give the list that it signs';
  return 'give such a list, or the digest itself';
}

/** Empty if it is unknown. */
function algorithmOf({ algorithm = '', value }: Listed): string {
  if (algorithm === '') return algorithmWith(value.length) ?? '';
  return SHA256.test(algorithm) || algorithm.length > LONGEST_ALGORITHM ? '' : algorithm.toUpperCase();
}

function namesOf(path: string): string[] {
  const names = path.normalize().split(/[/\\]/);
  return names.filter((name) => name !== '' && name !== '.');
}

/** A path that is all in the URL beats one with other folders. */
function rankOf(listed: readonly string[], names: readonly string[]): number {
  let common = 0;
  while (common < listed.length && listed.at(-1 - common) === names.at(-1 - common)) common++;
  return 2 * common + Number(common === listed.length);
}
