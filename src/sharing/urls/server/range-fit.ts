// Decides where the bytes of a reply belong. Two versions of a file must never be joined.

import { sourceOf, type WebAddress } from '../typed-url.ts';
import type { Part, PartVersion } from './part.ts';
import { mayContinue } from './parts.ts';
import { type Reply, START_BYTES } from './reply.ts';

/** The bytes of the file that a reply must carry: from `start` up to but not including `end`. */
export interface Span {
  readonly start: number;
  readonly end: number | undefined;
}

export type Fit =
  /** The reply adds to the part. It may repeat some of its bytes. */
  | ({ readonly kind: 'continues'; readonly size: number | undefined } & Span)
  /** The reply has the beginning of a file, or all of it. */
  | ({ readonly kind: 'begins'; readonly version: PartVersion } & Span)
  /** The server says that the part is the whole file. */
  | { readonly kind: 'ends' }
  | { readonly kind: 'unusable' };

const UNUSABLE: Fit = { kind: 'unusable' };

/** Returns the version that a reply carries. @param sha256 the user's digest. It takes precedence over the server's */
export function versionIn({ file }: Reply, address: WebAddress, sha256: string | undefined): PartVersion {
  return { ...file, source: sourceOf(address), sha256: sha256 ?? file.sha256 };
}

/**
 * @param version of the reply
 * @param part that the request was to continue, if any
 * @throws as `Reply` and `Part`
 */
export async function fitOf(reply: Reply, version: PartVersion, part: Part | undefined): Promise<Fit> {
  const { range, source } = reply;
  if (part && source.from > 0) return range ? fitOfRange(reply, version, part) : await fitOfWhole(reply, version, part);
  if (!range) return beginning(version);
  const hasEnd = version.size !== undefined || version.sha256 !== undefined;
  return range.start === 0 && hasEnd ? { kind: 'begins', version, ...range } : UNUSABLE;
}

/** Returns whether the reply begins with the same bytes as the part. @throws as `fitOf` */
export async function hasSameStart(reply: Reply, part: Part): Promise<boolean> {
  const begun = await part.start();
  return begun.equals((await reply.peek(START_BYTES)).subarray(0, begun.length));
}

function fitOfRange(reply: Reply, version: PartVersion, part: Part): Fit {
  if (!mayContinue(part.version, withOmitted(reply, version, part))) return UNUSABLE;
  const { start, end } = reply.range!;
  const size = version.size ?? part.version.size;
  if (reply.status === 416 && size === part.bytes && version.sha256 !== undefined) return { kind: 'ends' };
  const hasEnd = size === undefined ? version.sha256 !== undefined : end <= size;
  return start <= part.bytes && part.bytes < end && hasEnd ? { kind: 'continues', start, end, size } : UNUSABLE;
}

/** Some servers send only the rest, but like a whole file. Its length or its first bytes show that. */
async function fitOfWhole(reply: Reply, version: PartVersion, part: Part): Promise<Fit> {
  const known = part.version;
  const { size = known.size } = version;
  if (known.size !== undefined && size === known.size - part.bytes) return UNUSABLE;
  if (!mayContinue({ ...known, size: undefined }, version)) return beginning(version);
  if (!(await hasSameStart(reply, part))) return UNUSABLE;
  // A digest notices a wrong length in the end.
  if (version.sha256 !== undefined) return beginning(version);
  return size === (known.size ?? size) ? beginning({ ...version, size }) : UNUSABLE;
}

function beginning(version: PartVersion): Fit {
  return { kind: 'begins', version, start: 0, end: version.size };
}

/** A range need not repeat the time, which `If-Range` has covered. Status 416 need not repeat the encoding. */
function withOmitted(reply: Reply, version: PartVersion, part: Part): PartVersion {
  const { validator, encoding } = part.version;
  const omitsTime = validator?.endsWith(' GMT') && reply.headers['last-modified'] === undefined;
  return {
    ...version,
    validator: version.validator ?? (omitsTime ? validator : undefined),
    encoding: reply.status === 416 ? encoding : version.encoding,
  };
}
