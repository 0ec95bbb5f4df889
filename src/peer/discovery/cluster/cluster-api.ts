import { isIP } from 'node:net';
import { z } from 'zod';
import { MAX_CONTENT_NAME_BYTES } from '../../../bittorrent/content-query.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { authority } from '../../../net/address.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { HttpReply, httpGet } from '../trackers/http-get.ts';
import { TrackerError } from '../trackers/tracker-error.ts';
import { refuseRedirect } from './cluster-identity.ts';
import { findOwnInstance } from './own-instance.ts';

/** Maximum number of contents per page. */
export const PAGE = 1_000;
/** Longest accepted reply, in bytes. A full page of contents takes about a tenth of it. */
export const MAX_ANSWER_BYTES = 16 * 1024 * 1024;
export const API_TIMEOUT_MS = 10_000;
/** Instances that may fail in a row before a request fails. */
export const MAX_FAILURES = 5;

/** Finds instances to ask. */
export interface InstanceFinder {
  readonly scope: Scope;
  readonly httpGet: typeof httpGet;
  /** Ends all requests. */
  readonly signal: AbortSignal;
  /** @throws {TrackerError} NO_TRACKER, STOPPED */
  locate(): Promise<PeerEndpoint>;
  /** Returns the addresses of this machine. */
  ownHosts(): readonly string[];
  /** Reports that an instance did not reply. */
  forget(instance: PeerEndpoint): void;
}

/** A content in the cluster's list. */
export interface ListedContent {
  /** The info-hash, 40 lowercase hexadecimal digits. */
  readonly sha1: string;
  readonly name: string | null;
  /** Bytes. */
  readonly size: number | null;
  readonly seeders: number;
  readonly leechers: number;
  /** Number of completed downloads. */
  readonly completed: number;
  /** When it was shared, Unix time in milliseconds; null if the cluster does not know. */
  readonly sharedAt: number | null;
  /** Only when asked by name: the key that published it first, 64 digits. */
  readonly publisher?: string | undefined;
  /** Only for contents that peers in this network have: see `NearbyContent`. */
  readonly sharedBy?: readonly string[];
  readonly origin?: string;
}

/**
 * Returns the contents with this name. If an instance dies between pages, another one continues.
 * @throws {TrackerError} like `findContents`
 */
export async function listNamed(finder: InstanceFinder, typed: string): Promise<ListedContent[]> {
  const found: ListedContent[] = [];
  const name = typed.length > MAX_CONTENT_NAME_BYTES ? typed.normalize() : typed;
  if (name === '' || name.length > MAX_CONTENT_NAME_BYTES) return found;
  for (let after: string | undefined; ;) {
    // A cluster that lacks the name lists the longer ones, or refuses because they are too many.
    const page = await ask(finder, pathOf({ limit: PAGE, name, after }), PAGE_SCHEMA).catch((error: TrackerError) => {
      if (error.code !== 'AMBIGUOUS_NAME') throw error;
      return { contents: [], next: null };
    });
    const { contents, next } = page;
    found.push(...contents.filter((each) => each.name?.normalize() === name.normalize()));
    if (next === null) return found;
    // Without this check, a wrong reply could make us request the same page forever.
    if (next <= (after ?? '')) {
      const problem = 'the next page of the list of contents does not continue after the last one';
      throw new TrackerError('MALFORMED_REPLY', problem);
    }
    after = next;
  }
}

/** Which part of the list to return, and in which order. The HTTP API of the instances defines the possible values. */
export interface ContentsQuery {
  readonly name?: string | undefined;
  readonly search?: string | undefined;
  readonly sort?: string | undefined;
  readonly order?: string | undefined;
  /** `next` of the previous page. */
  readonly after?: string | undefined;
  /** At most PAGE. */
  readonly limit: number;
  /** Accepts an older list from a large tracker. */
  readonly stale?: boolean | undefined;
}

export interface ContentsPage {
  readonly contents: readonly ListedContent[];
  /** `after` for the next page; null on the last page. */
  readonly next: string | null;
  /** Total number of matches; null if they were not counted. */
  readonly total: number | null;
  /** Only with `stale`: the age of the list, and whether the instance has read only a part of it so far. */
  readonly ageMs?: number | undefined;
  readonly isPartial?: boolean | undefined;
}

/**
 * Returns one page of matching contents from any instance that replies.
 * @throws {TrackerError} NO_TRACKER, UNREACHABLE, NO_ANSWER, MALFORMED_REPLY, STOPPED
 */
export function findContents(finder: InstanceFinder, query: ContentsQuery): Promise<ContentsPage> {
  return ask(finder, pathOf(query), FOUND_SCHEMA);
}

function pathOf({ limit, ...parts }: ContentsQuery): string {
  const query = new URLSearchParams({ limit: String(limit) });
  for (const [name, value] of Object.entries(parts)) if (value !== undefined) query.set(name, String(value));
  return `/api/v1/contents?${query}`;
}

/** Returns the addresses of the cluster's instances. @throws {TrackerError} */
export async function listInstances(finder: InstanceFinder): Promise<PeerEndpoint[]> {
  const { members } = await ask(finder, '/api/v1/cluster', CLUSTER_SCHEMA);
  return members
    .filter(({ address, clientPort }) => isIP(address) !== 0 && clientPort !== 0)
    .map(({ address, clientPort }) => ({ host: address, port: clientPort }));
}

/** Asks one instance after another until one replies. */
async function ask<Answer>(finder: InstanceFinder, path: string, schema: z.ZodType<Answer>): Promise<Answer> {
  const read = async (endpoint: PeerEndpoint, path: string) => parseJson((await get(finder, endpoint, path)).body);
  for (let failures = 0; ; failures++) {
    const endpoint = await finder.locate();
    const at = authority(endpoint.host, endpoint.port);
    let reply: HttpReply;
    try {
      reply = await get(finder, endpoint, path);
      const own = reply.status === 401 ? await findOwnInstance(endpoint, finder.ownHosts(), read) : undefined;
      if (own !== undefined) reply = await get(finder, own.endpoint, path, own.token);
    } catch (error) {
      const { code } = error as TrackerError;
      finder.forget(endpoint);
      if ((code !== 'UNREACHABLE' && code !== 'NO_ANSWER') || failures === MAX_FAILURES) throw error;
      continue;
    }
    const json = parseJson(reply.body);
    const answer = schema.safeParse(json);
    if (reply.status === 200 && answer.success) return answer.data;
    const { code, message = '' } = ERROR_SCHEMA.safeParse(json).data?.error ?? {};
    if (code === 'TOO_MANY_MATCHES') throw new TrackerError('AMBIGUOUS_NAME', message);
    if (code === 'TABLES_BEHIND') throw new TrackerError('NO_ANSWER', `${at}: ${message}`);
    if (code === 'UNAUTHORIZED') {
      const advice =
        'use an info hash, a magnet link or a torrent file, or ask its operator to allow this machine with --viewer';
      throw new TrackerError('REFUSED', `the tracker at ${at} does not show its list to this machine; ${advice}`);
    }
    throw new TrackerError(
      'MALFORMED_REPLY',
      `the server at ${at} is not Swarmkeeper, or an incompatible version of it (HTTP status ${reply.status})`,
    );
  }
}

function get(
  { httpGet, scope, signal }: InstanceFinder,
  { host, port }: PeerEndpoint,
  path: string,
  token?: string,
): Promise<HttpReply> {
  const limits = { maxBytes: MAX_ANSWER_BYTES, timeoutMs: API_TIMEOUT_MS, follow: refuseRedirect };
  return httpGet(`http://${authority(host, port)}${path}`, { ...limits, scope, signal, token });
}

function parseJson(body: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(body));
  } catch {
    return undefined;
  }
}

const count = z.int().nonnegative();
const sha1 = z.string().regex(/^[0-9a-f]{40}$/);

const PAGE_SCHEMA = z.object({
  contents: z
    .array(
      z.object({
        sha1,
        name: z.string().nullable(),
        size: z.number().nonnegative().nullable(),
        seeders: count,
        leechers: count,
        completed: count,
        sharedAt: z.number().nullable(),
        publisher: z
          .string()
          .regex(/^[0-9a-f]{64}$/)
          .optional(),
      }),
    )
    .max(PAGE),
  next: sha1.nullable(),
});

const FOUND_SCHEMA = PAGE_SCHEMA.extend({
  next: z.string().nullable(),
  total: count.nullable(),
  ageMs: count.optional(),
  isPartial: z.boolean().optional(),
});

const ERROR_SCHEMA = z.object({ error: z.object({ code: z.string(), message: z.string().max(1_000) }) });

const CLUSTER_SCHEMA = z.object({
  members: z.array(z.object({ address: z.string(), clientPort: z.int().min(0).max(65_535) })),
});
