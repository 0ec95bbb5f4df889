// Reads the many formats in which projects publish digests. A line of unknown form is skipped.

import { decodeDigest } from '../../base/typed-digest.ts';
import { UrlError } from '../url-error.ts';

/** Longer lines have no path that a system accepts. */
const MAX_LINE_LENGTH = 5_000;
/** SHA-512 in pairs of digits. */
const LONGEST_GROUPS = 3 * 64;
/** Of MD5, in hexadecimal digits. */
const SHORTEST_DIGEST = 32;
const MAX_LINES = 1_000_000;
const MAX_CELLS = 32;
const MAX_JSON_DEPTH = 20;
const MAX_JSON_NAMES = 4;

/** One digest of a list, as it is written there. */
export interface Listed {
  /** If the list names it. */
  readonly algorithm?: string | undefined;
  readonly value: string;
  /** The texts that may be the file's path. Empty if it names no file. */
  readonly paths: readonly string[];
}

const ALGORITHM = '(?:md[45]|sha\\d?[-_/]?\\d{0,3}(?:[-/]\\d{3})?|blake\\d[bs]?(?:-\\d{3})?|sm3|ripemd-?160|rmd160)';
const IS_ALGORITHM = new RegExp(`^${ALGORITHM}$`, 'i');
/** `Checksums-Sha256:` in Debian, `# SHA256 HASH` in Gentoo. */
const HEADING = new RegExp(`^(?:#+ *)?(?:Checksums-)?(${ALGORITHM})(?:sums?| hash| checksums?)?:?$`, 'i');
/** The beginning of `SHA256 (NAME) = DIGEST`. */
const TAG = new RegExp(`^\\\\?(${ALGORITHM}) ?\\(`, 'i');
const LABELLED = new RegExp(`^(${ALGORITHM})(?:sum)?(?:\\s*[:=]\\s*|\\s+)(\\S.*)$`, 'i');
const LABEL_AT_END = new RegExp(`(?:^|\\s)(${ALGORITHM})(?:sum)? ?[:=]?$`, 'i');
const CERTUTIL = new RegExp(`^(${ALGORITHM})[ -]hash (?:of|von) (?:file )?(.*):$`, 'i');
/** `gpg --print-md` writes groups of digits, and wraps them. */
const HEX_GROUPS = /^[0-9A-F]{2,8}(?: {1,2}[0-9A-F]{2,8}){0,63}$/;
const OTHER_HEX = /^(?:[\w-]+:)?[0-9a-f]{32,128}$/i;
const JSON_NAME = /(?:name|file|path|url)$/i;

/** @param called the list's name in messages @throws {UrlError} BAD_DIGEST for too many lines */
export function* parseList(text: string, called: string): Generator<Listed> {
  const json = jsonIn(text);
  if (json !== undefined) return yield* listedInJson(json, [], 0);
  // `sha256sum -z` ends its lines with a zero.
  const all = text.split(/[\r\n\0]+/, MAX_LINES + 1);
  if (all.length > MAX_LINES) {
    throw new UrlError('BAD_DIGEST', `${called} has more than ${MAX_LINES} lines; give the digest itself`);
  }
  const lines = all.filter(({ length }) => length <= MAX_LINE_LENGTH);
  /** Debian's `Packages` names a file some lines before its digests. */
  let fileName: string | undefined;
  let heading: string | undefined;
  for (let at = 0; at < lines.length; ) {
    const line = lines[at].trim();
    const { listed, count } = fromSeveral(lines, at) ?? { listed: fromLine(line, heading), count: 1 };
    if (listed) yield fileName && listed.paths.length === 0 ? { ...listed, paths: [fileName] } : listed;
    else if (line.startsWith('Filename: ')) fileName = line.slice('Filename: '.length);
    else heading = HEADING.exec(line)?.[1] ?? (/sha-?256/i.test(line) ? 'SHA256' : heading);
    at += count;
  }
}

/** Reads an entry that may have several lines: of PowerShell's `Format-List`, `certutil` or `gpg`. */
function fromSeveral(lines: readonly string[], at: number): { listed: Listed; count: number } | undefined {
  const lineAt = (offset: number) => lines[at + offset]?.trim() ?? '';
  const first = lineAt(0);
  const colon = first.lastIndexOf(':');
  if (colon < 1) return undefined;
  const [, algorithm] = /^Algorithm\s*: (.*)$/.exec(first) ?? [];
  const [, hash] = (algorithm && /^Hash\s*: (.*)$/.exec(lineAt(1))) || [];
  if (hash) {
    const path = /^Path\s*: (.*)$/.exec(lineAt(2))?.[1];
    return { listed: { algorithm, value: hash, paths: path ? [path] : [] }, count: path ? 3 : 2 };
  }
  const [, used, hashed] = CERTUTIL.exec(first) ?? [];
  if (hashed) return { listed: { algorithm: used, value: lineAt(1).replaceAll(' ', ''), paths: [hashed] }, count: 2 };
  const path = first.slice(0, colon);
  // As in YAML.
  const isNamed = first.endsWith(':') && /^\s/.test(lines[at + 1] ?? '') && path.includes('.');
  if (isNamed && LABELLED.test(lineAt(1)) && decodeDigest(lineAt(1))) {
    return { listed: { value: lineAt(1), paths: [path] }, count: 2 };
  }
  const [, label, groups = first.slice(colon + 1).trim()] = LABELLED.exec(first.slice(colon + 1).trim()) ?? [];
  if (groups !== '' && !HEX_GROUPS.test(groups)) return undefined;
  let value = groups;
  let count = 1;
  while (value.length < LONGEST_GROUPS && HEX_GROUPS.test(lineAt(count))) value += lineAt(count++);
  const listed = { algorithm: label, value: value.replaceAll(' ', ''), paths: [path] };
  return listed.value.length < SHORTEST_DIGEST ? undefined : { listed, count };
}

function fromLine(line: string, heading: string | undefined): Listed | undefined {
  if (line.length < SHORTEST_DIGEST) return undefined;
  if (decodeDigest(line)) return { algorithm: heading, value: line, paths: [] };
  const listed = tagged(line) ?? digestFirst(line, heading !== undefined) ?? fromCells(line) ?? digestLast(line);
  return listed && { ...listed, algorithm: listed.algorithm ?? heading };
}

function tagged(line: string): Listed | undefined {
  const tag = TAG.exec(line);
  const end = line.lastIndexOf(')');
  const value = tag && /^ ?= ?(\S+)$/.exec(line.slice(end + 1))?.[1];
  return value ? { algorithm: tag[1], value, paths: [line.slice(tag[0].length, end)] } : undefined;
}

/** As `sha256sum` writes it. Below a heading, Debian has the size before the path. */
function digestFirst(line: string, mayHaveSize: boolean): Listed | undefined {
  const [, algorithm, rest = line] = LABELLED.exec(line) ?? [];
  const [, value = '', path] = /^\\?(\S+)(?:\s+[*^]?(.*))?$/s.exec(rest) ?? [];
  if (!isDigest(value)) return undefined;
  if (path === undefined) return { algorithm, value, paths: [] };
  // `shasum -U` marks a text with one space and a U.
  const plain = mayHaveSize ? path.replace(/^\d+\s+/, '') : rest.includes(`${value} U`) ? path.slice(1) : path;
  return { algorithm, value, paths: plain === path ? [path] : [path, plain] };
}

/** A row of CSV, or of a table in Markdown. */
function fromCells(line: string): Listed | undefined {
  const cells = line.split(/[,;|\t]/, MAX_CELLS).map((cell) => cell.trim().replaceAll(/^["`]|["`]$/g, ''));
  const value = cells.find(decodeDigest) ?? cells.find(isDigest);
  if (cells.length < 2 || value === undefined) return undefined;
  const algorithm = cells.find((cell) => IS_ALGORITHM.test(cell));
  return { algorithm, value, paths: cells.filter((cell) => cell !== '' && cell !== algorithm && !isDigest(cell)) };
}

/** `NAME DIGEST` or `NAME: SHA256 = DIGEST`. A pointer of Git LFS has `oid` in place of a name. */
function digestLast(line: string): Listed | undefined {
  const space = line.lastIndexOf(' ');
  const value = line.slice(space + 1);
  if (!isDigest(value)) return undefined;
  const before = line.slice(0, space).trimEnd();
  const label = LABEL_AT_END.exec(before);
  const path = before
    .slice(0, label?.index)
    .trimEnd()
    .replace(/ ?[:=]$/, '');
  return { algorithm: label?.[1], value, paths: path === 'oid' ? [] : [path] };
}

/** Also for other algorithms, so that a message can name them. */
function isDigest(text: string): boolean {
  return OTHER_HEX.test(text) || decodeDigest(text) !== undefined;
}

function jsonIn(text: string): unknown {
  try {
    return /^\s*[[{]/.test(text) ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}

/** A digest belongs to the name in its object, or else to a name or key further out. */
function* listedInJson(json: unknown, outer: readonly string[], depth: number): Generator<Listed> {
  if (typeof json !== 'object' || json === null || depth > MAX_JSON_DEPTH) return;
  const fields = Object.entries(json);
  const names = fields.flatMap(([key, value]) => (JSON_NAME.test(key) && typeof value === 'string' ? value : []));
  const own = names.filter(({ length }) => length <= MAX_LINE_LENGTH).slice(0, MAX_JSON_NAMES);
  for (const [key, value] of fields) {
    const isFileName = names.length === 0 && key.includes('.');
    const paths = isFileName ? [key] : own.length > 0 ? own : outer;
    const algorithm = IS_ALGORITHM.exec(key.replace(/sum$/i, ''))?.[0];
    const mayBeDigest = isFileName || algorithm !== undefined || /^(?:digest|checksum|hash|oid|integrity)$/i.test(key);
    if (typeof value !== 'string') yield* listedInJson(value, paths, depth + 1);
    else if (mayBeDigest && isDigest(value)) yield { algorithm, value, paths };
  }
}
