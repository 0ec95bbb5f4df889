import { z } from 'zod';
import { CodedError, codeOf } from '../../runtime/coded-error.ts';
import { formatBytes } from '../../runtime/text/format-bytes.ts';
import { MAX_TORRENT_BYTES } from '../../tracker/base/catalogue.ts';
import { PublishedSchema, RetiredSchema, TorrentSchema, TorrentsSchema, WaitedSchema } from '../catalogue-schemas.ts';
import { type Cluster, ClusterSchema, MAX_PAGE, Sha1Schema } from '../schemas.ts';
import type { Publication, PublishedTorrent, Retirement, TorrentQuery } from './catalogue-control.ts';

export interface ApiRequest {
  readonly method?: 'POST' | 'PUT' | 'DELETE';
  /** Sent as JSON. */
  readonly body?: object;
  readonly torrent?: Uint8Array;
}

/** Sends a request to an instance, and repeats it through a failover. @param path follows `/api/v1/`, unless it begins with a slash */
export type AskInstance = <Schema extends z.ZodType>(
  path: string,
  schema: Schema,
  request?: ApiRequest,
) => Promise<z.output<Schema>>;

export interface ChangeOptions {
  /** If false, the change is only durable. Call `waitForInstances` after the last one. */
  readonly wait: boolean;
}

/** The routes of the catalogue. Its methods reject with the codes of the API. */
export class CatalogueClient {
  readonly ask: AskInstance;

  constructor(ask: AskInstance) {
    this.ask = ask;
  }

  cluster(): Promise<Cluster> {
    return this.ask('cluster', ClusterSchema);
  }

  async publish(torrent: Uint8Array, { wait }: ChangeOptions): Promise<Publication> {
    requireTorrentSize(torrent.length);
    return await this.ask(`torrents?wait=${wait}`, PublishedSchema, { method: 'POST', torrent });
  }

  async retire(sha1: string, { wait }: ChangeOptions): Promise<Retirement> {
    return await this.ask(`${pathOf(sha1)}?wait=${wait}`, RetiredSchema, { method: 'DELETE' });
  }

  /** Waits until every living instance has all changes so far, and returns those that still lack some. */
  async waitForInstances(): Promise<string[]> {
    return (await this.ask('torrents/wait', WaitedSchema, { method: 'POST' })).behind;
  }

  /** Fails unless the instance has a catalogue, and lets this client change it. It changes nothing. */
  async requireRights(): Promise<void> {
    await this.waitForInstances();
  }

  /** For a private tracker. @throws {CodedError} BAD_PASSKEY */
  async requirePasskey(passkey: string): Promise<void> {
    try {
      await this.ask(`/torrents/changes.json?${new URLSearchParams({ passkey })}`, z.object({}));
    } catch (cause) {
      throw codeOf(cause) === 'UNAUTHORIZED'
        ? new CodedError('BAD_PASSKEY', (cause as Error).message, { cause })
        : cause;
    }
  }

  /** Also finds a retired one. */
  async torrent(sha1: string): Promise<PublishedTorrent> {
    return await this.ask(pathOf(sha1), TorrentSchema);
  }

  async *list(query: TorrentQuery = {}, limit = Number.POSITIVE_INFINITY): AsyncGenerator<PublishedTorrent> {
    const given = Object.entries(query).filter(([, value]) => value !== undefined);
    const parameters = new URLSearchParams(given);
    for (let offset = 0; offset < limit;) {
      parameters.set('offset', String(offset));
      parameters.set('limit', String(Math.min(limit - offset, MAX_PAGE)));
      const { torrents, total } = await this.ask(`torrents?${parameters}`, TorrentsSchema);
      yield* torrents;
      offset += torrents.length;
      if (torrents.length === 0 || offset >= total) return;
    }
  }
}

/** @throws {CodedError} TOO_LARGE */
export function requireTorrentSize(bytes: number): void {
  if (bytes <= MAX_TORRENT_BYTES) return;
  throw new CodedError('TOO_LARGE', `a torrent file may have at most ${formatBytes(MAX_TORRENT_BYTES)}`);
}

/** Other text could name another route. @throws {CodedError} BAD_REQUEST */
function pathOf(sha1: string): string {
  if (Sha1Schema.safeParse(sha1).success) return `torrents/${sha1}`;
  throw new CodedError('BAD_REQUEST', `"${sha1}" is no info hash; give 40 hexadecimal digits`);
}
