import assert from 'node:assert/strict';
import type { Downloads, Published, Torrent } from '../../src/api/catalogue-schemas.ts';
import { decodeDictionary } from '../../src/bittorrent/bencode.ts';
import type { SwarmkeeperInstance } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

/** The catalogue of one instance, as its operator and a visitor use it. */
export class CatalogueApi extends TrackerApi {
  readonly #url: string;

  constructor(instance: Pick<SwarmkeeperInstance, 'url' | 'clientPort'> & { readonly host?: string }) {
    super(instance);
    this.#url = instance.url;
  }

  upload(file: Uint8Array<ArrayBuffer>, query = ''): Promise<Response> {
    const headers = { 'content-type': 'application/x-bittorrent' };
    return this.fetch(`/api/v1/torrents${query}`, { method: 'POST', headers, body: file });
  }

  async publish(file: Uint8Array<ArrayBuffer>, query = ''): Promise<Published> {
    return await jsonOf(await this.upload(file, query));
  }

  async retire(sha1: string): Promise<void> {
    await jsonOf(await this.fetch(`/api/v1/torrents/${sha1}`, { method: 'DELETE' }));
  }

  async torrent(sha1: string): Promise<Torrent> {
    return await jsonOf(await this.fetch(`/api/v1/torrents/${sha1}`));
  }

  async days(sha1: string): Promise<Downloads['days']> {
    return (await jsonOf<Downloads>(await this.fetch(`/api/v1/downloads?sha1=${sha1}`))).days;
  }

  /** Asks without a token. */
  visit(path: string): Promise<Response> {
    return fetch(`${this.#url}/torrents/${path}`);
  }

  /** Returns undefined if the torrent is not served. */
  async file(
    sha1: string,
    query = '',
  ): Promise<{ bytes: Uint8Array; info: Uint8Array; trackers: string[] } | undefined> {
    const reply = await this.visit(`${sha1}.torrent${query}`);
    const bytes = await reply.bytes();
    if (reply.status === 404) return undefined;
    assert.equal(reply.status, 200, Buffer.from(bytes).toString());
    const root = decodeDictionary(bytes);
    const trackers = (root.get('announce-list') as Uint8Array[][]).flat().map((url) => Buffer.from(url).toString());
    return { bytes, info: root.span('info')!, trackers };
  }
}

async function jsonOf<Body>(reply: Response): Promise<Body> {
  const text = await reply.text();
  assert.equal(reply.status, 200, text);
  return JSON.parse(text);
}
