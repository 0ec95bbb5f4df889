import assert from 'node:assert/strict';
import type { z } from 'zod';
import { AdmissionSchema, AdmissionSummarySchema } from '../../src/api/admission-schemas.ts';
import {
  type Cluster,
  ClusterSchema,
  type ContentDetail,
  ContentDetailSchema,
  type Contents,
  ContentsSchema,
  HealthSchema,
} from '../../src/api/schemas.ts';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { askApi, ownTokens } from '../../src/cli/tracker-client/api-client.ts';
import { authority } from '../../src/net/address.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { AdmissionList, AdmissionMode } from '../../src/tracker/base/admission.ts';
import { exchange, type HttpReply } from './raw-connection.ts';

/** A client for the API of one instance, with the rights of its operator. Uses a new connection for every request. */
export class TrackerApi {
  readonly #host: string;
  readonly #port: number;
  #token: string | undefined;

  constructor({ host = '127.0.0.1', clientPort }: { readonly host?: string; readonly clientPort: number }) {
    this.#host = host;
    this.#port = clientPort;
  }

  cluster(): Promise<Cluster> {
    return this.#get('/api/v1/cluster', ClusterSchema);
  }

  /** Waits until the instance has applied all committed entries and shows its state hash, then returns the cluster. */
  settled(): Promise<Cluster> {
    return waitFor('the state hash of the last entry', async () => {
      const cluster = await this.cluster();
      const self = cluster.members.find(({ id }) => id === cluster.self);
      return self?.appliedIndex === cluster.commitIndex && self.stateHash !== '' ? cluster : undefined;
    });
  }

  /** Returns `ok` if `/readyz` says so, and otherwise the code of the reason. */
  readiness(): Promise<string> {
    return this.#get('/readyz', HealthSchema).then(
      ({ status }) => status,
      ({ code }) => code,
    );
  }

  async ready(): Promise<void> {
    await waitFor(`/readyz at port ${this.#port}`, () => this.#get('/readyz', HealthSchema));
  }

  /** Returns all contents, from as many pages as necessary. */
  async contents(): Promise<Contents['contents']> {
    const contents: Contents['contents'] = [];
    for (let after = ''; ;) {
      const page = await this.#get(`/api/v1/contents?limit=1000${after}`, ContentsSchema);
      contents.push(...page.contents);
      if (page.next === null) return contents;
      after = `&after=${page.next}`;
    }
  }

  /** Returns a content with all its peers, or undefined if the tracker does not know it. */
  async content(infoHash: Uint8Array): Promise<ContentDetail | undefined> {
    const path = `/api/v1/contents/${formatInfoHash(infoHash)}`;
    const adminToken = await this.token();
    const first = await this.#get(path, ContentDetailSchema, adminToken).catch((error: { code?: string }) => {
      if (error.code === 'NOT_FOUND') return undefined;
      throw error;
    });
    if (first === undefined) return undefined;
    const peers = [...first.peers];
    for (let { next } = first; next !== null;) {
      const page = await this.#get(`${path}?after=${next}`, ContentDetailSchema, adminToken);
      peers.push(...page.peers);
      next = page.next;
    }
    return { ...first, peers };
  }

  admission(list: AdmissionList) {
    return this.#get(`/api/v1/admission?list=${list}&limit=1000`, AdmissionSchema.partial({ names: true }));
  }

  admissionSummary() {
    return this.#get('/api/v1/admission/summary', AdmissionSummarySchema);
  }

  blockNetworks(...networks: string[]): Promise<void> {
    return this.#change('POST', '/api/v1/admission/networks', { networks });
  }

  setAdmissionMode(mode: AdmissionMode): Promise<void> {
    return this.#change('PUT', '/api/v1/admission/mode', { mode });
  }

  addToList(list: AdmissionList, ...infoHashes: Uint8Array[]): Promise<void> {
    return this.#change('POST', `/api/v1/admission/${list}`, { sha1s: infoHashes.map((hash) => formatInfoHash(hash)) });
  }

  removeFromList(list: AdmissionList, ...infoHashes: Uint8Array[]): Promise<void> {
    return this.#change('DELETE', `/api/v1/admission/${list}`, {
      sha1s: infoHashes.map((hash) => formatInfoHash(hash)),
    });
  }

  /** Returns the value of a metric. @param name without `swarmkeeper_`, for example `udp_malformed_total` */
  async metric(name: string): Promise<number> {
    const { body } = await this.request('GET', '/metrics');
    const value = new RegExp(`^swarmkeeper_${name} (\\S+)$`, 'm').exec(body.toString())?.[1];
    assert.ok(value !== undefined, `there is no metric ${name}`);
    return Number(value);
  }

  /** Returns the header with the operator's token. Release 0.8.0 has none, and needs none on its own machine. */
  async authorization(): Promise<{ authorization?: string }> {
    const token = await this.token();
    return token === undefined ? {} : { authorization: `Bearer ${token}` };
  }

  async token(): Promise<string | undefined> {
    this.#token ??= (await ownTokens({ host: this.#host, port: this.#port }))?.operatorToken;
    return this.#token;
  }

  /** Returns the address of a page that signs the operator in. */
  async link(path = '/'): Promise<string> {
    return `http://${authority(this.#host, this.#port)}${path}#token=${await this.token()}`;
  }

  /** Like `fetch`, with the operator's token. */
  async fetch(path: string, init: RequestInit = {}): Promise<Response> {
    const headers = { ...(await this.authorization()), ...init.headers };
    return await fetch(`http://${authority(this.#host, this.#port)}${path}`, { ...init, headers });
  }

  async request(method: string, path: string, body?: unknown): Promise<HttpReply> {
    const { authorization } = await this.authorization();
    const signedIn = authorization === undefined ? '' : `Authorization: ${authorization}\r\n`;
    const json = body === undefined ? '' : JSON.stringify(body);
    const headers = json === '' ? '' : `Content-Type: application/json\r\nContent-Length: ${json.length}\r\n`;
    const head = `${method} ${path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n${signedIn}${headers}\r\n`;
    return await exchange(this.#port, head + json, { host: this.#host });
  }

  async #change(method: string, path: string, body: unknown): Promise<void> {
    const reply = await this.request(method, path, body);
    assert.equal(reply.status, 204, reply.body.toString());
  }

  #get<Schema extends z.ZodType>(path: string, schema: Schema, adminToken?: string): Promise<z.output<Schema>> {
    return askApi({ host: this.#host, port: this.#port }, path, schema, { adminToken });
  }
}
