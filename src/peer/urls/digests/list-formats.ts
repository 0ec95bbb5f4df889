// Reads the many formats in which projects publish digests. A line of unknown form is skipped.

import { decodeDigest } from '../../base/typed-digest.ts';

/** Longer lines have no path that a system accepts. */
export const MAX_LINE_LENGTH = 5_000;
const MAX_JSON_DEPTH = 20;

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
/** `SHA256 (NAME) = DIGEST` */
const TAGGED = new RegExp(`^\\\\?(${ALGORITHM}) ?\\((.*)\\) ?= ?(\\S+)$`, 'i');
const LABELLED = new RegExp(`^(${ALGORITHM})(?:sum)?(?:\\s*[:=]\\s*|\\s+)(\\S.*)$`, 'i');
const LABEL_AT_END = new RegExp(`(?:^|\\s)(${ALGORITHM})(?:sum)? ?[:=]?$`, 'i');
const CERTUTIL = new RegExp(`^(${ALGORITHM})[ -]hash (?:of|von) (?:file )?(.*):$`, 'i');
/** `gpg --print-md` writes groups of digits, and wraps them. */
const HEX_GROUPS = /^[0-9A-F]{2,8}(?: {1,2}[0-9A-F]{2,8}){0,63}$/;
const OTHER_HEX = /^(?:[\w-]+:)?[0-9a-f]{32,128}$/i;
const JSON_NAME = /^(?:file_?name|name|file|path|url)$/i;

export function* parseList(text: string): Generator<Listed> {
  const json = jsonIn(text);
  if (json !== undefined) return yield* listedInJson(json, [], 0);
  const lines = text.split(/[\r\n]+/).filter(({ length }) => length <= MAX_LINE_LENGTH);
  let heading: string | undefined;
  for (let at = 0; at < lines.length; ) {
    const line = lines[at].trim();
    heading = HEADING.exec(line)?.[1] ?? heading;
    const { listed, count } = fromSeveral(lines, at) ?? { listed: fromLine(line, heading), count: 1 };
    if (listed) yield listed;
    at += count;
  }
}

/** Reads an entry that may have several lines: of PowerShell's `Format-List`, `certutil` or `gpg`. */
function fromSeveral(lines: readonly string[], at: number): { listed: Listed; count: number } | undefined {
  const lineAt = (offset: number) => lines[at + offset]?.trim() ?? '';
  const first = lineAt(0);
  const [, algorithm] = /^Algorithm\s*: (.*)$/.exec(first) ?? [];
  const [, hash] = (algorithm && /^Hash\s*: (.*)$/.exec(lineAt(1))) || [];
  if (hash) {
    const path = /^Path\s*: (.*)$/.exec(lineAt(2))?.[1];
    return { listed: { algorithm, value: hash, paths: path ? [path] : [] }, count: path ? 3 : 2 };
  }
  const [, used, hashed] = CERTUTIL.exec(first) ?? [];
  if (hashed) return { listed: { algorithm: used, value: lineAt(1).replaceAll(' ', ''), paths: [hashed] }, count: 2 };
  const colon = first.lastIndexOf(':');
  const [, label, groups = first.slice(colon + 1).trim()] = LABELLED.exec(first.slice(colon + 1).trim()) ?? [];
  if (colon < 1 || (groups !== '' && !HEX_GROUPS.test(groups))) return undefined;
  let value = groups;
  let count = 1;
  while (value.length < MAX_LINE_LENGTH && HEX_GROUPS.test(lineAt(count))) value += lineAt(count++);
  const listed = { algorithm: label, value: value.replaceAll(' ', ''), paths: [first.slice(0, colon)] };
  return value === '' ? undefined : { listed, count };
}

function fromLine(line: string, heading: string | undefined): Listed | undefined {
  const [, tag, path, value] = TAGGED.exec(line) ?? [];
  if (value) return { algorithm: tag, value, paths: [path] };
  const listed = digestFirst(line, heading !== undefined) ?? fromCells(line) ?? digestLast(line);
  return listed && { ...listed, algorithm: listed.algorithm ?? heading };
}

/** As `sha256sum` writes it. Below a heading, Debian has the size before the path. */
function digestFirst(line: string, mayHaveSize: boolean): Listed | undefined {
  const [, algorithm, rest = line] = LABELLED.exec(line) ?? [];
  const [, value = '', path] = /^\\?(\S+)(?:\s+\*?(.*))?$/s.exec(rest) ?? [];
  if (!isDigest(value)) return undefined;
  if (path === undefined) return { algorithm, value, paths: [] };
  return { algorithm, value, paths: mayHaveSize ? [path, path.replace(/^\d+\s+/, '')] : [path] };
}

/** A row of CSV, or of a table in Markdown. */
function fromCells(line: string): Listed | undefined {
  const cells = line.split(/[,;|\t]/).map((cell) => cell.trim().replaceAll(/^["`]|["`]$/g, ''));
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
  for (const [key, value] of fields) {
    const isFileName = names.length === 0 && key.includes('.');
    const paths = isFileName ? [key] : names.length > 0 ? names : outer;
    const algorithm = IS_ALGORITHM.exec(key.replace(/sum$/i, ''))?.[0];
    const mayBeDigest = isFileName || algorithm !== undefined || /digest|checksum|hash/i.test(key);
    if (typeof value !== 'string') yield* listedInJson(value, paths, depth + 1);
    else if (mayBeDigest && isDigest(value)) yield { algorithm, value, paths };
  }
}
