import { randomFillSync } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { listenTo, type ServerSentEvent } from '../../../../test/harness/server-sent-events.ts';
import { inProcessScope } from '../../../peer/store/testing/in-process-machine.ts';
import { Logger, SILENT } from '../../../runtime/logger.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { LocalPeer } from '../../../sharing/items/local-peer.ts';
import { Peer, type PeerOptions } from '../../../sharing/items/peer.ts';
import type { ServiceOptions } from '../../../sharing/items/service/peer-service.ts';
import { type PeerApi, type PeerApiOptions, startPeerApi } from '../peer-server.ts';

/**
 * A peer without a tracker, and its API. Both are closed after the test. Their folder stays longer, because other peers
 * may use it.
 */
export class TestPeerApi {
  /** The insides of `control`. */
  readonly peer: Peer;
  readonly control: LocalPeer;
  readonly api: PeerApi;
  /** Contains `downloads`, `uploads` and the files of the test. */
  readonly folder: string;

  static async start(
    t: TestContext,
    options: Partial<PeerApiOptions & ServiceOptions> & Pick<PeerOptions, 'uploadRate' | 'downloadRate'> = {},
  ): Promise<TestPeerApi> {
    const folder = temporaryFolder();
    // One hook for everything: if a hook fails, those after it do not run.
    let control: LocalPeer | undefined;
    let api: PeerApi | undefined;
    t.after(async () => {
      await api?.close();
      await control?.close();
    });
    const { uploadRate, downloadRate, ...rest } = options;
    const dataFolder = join(folder, 'data');
    // Nothing answers at these addresses.
    const lan = { group: { host: '239.1.2.3', port: 9 }, interfaces: ['127.0.0.1'] };
    const peer = await Peer.open({
      scope: inProcessScope(),
      dataFolder,
      host: '127.0.0.1',
      // Only a peer that was given an address connects. Otherwise chance would decide which side does.
      localDiscovery: false,
      cluster: { ...lan, instances: [{ host: '127.0.0.1', port: 9 }] },
      ...(uploadRate === undefined ? {} : { uploadRate }),
      ...(downloadRate === undefined ? {} : { downloadRate }),
    });
    control = new LocalPeer(peer, { key: null, dataFolder, downloads: join(folder, 'downloads') });
    const service = await control.serve({ uploadFolder: join(folder, 'uploads'), ...rest });
    api = await startPeerApi(control, service, { port: 0, logger: new Logger(SILENT), ...rest });
    return new TestPeerApi(peer, control, api, folder);
  }

  private constructor(peer: Peer, control: LocalPeer, api: PeerApi, folder: string) {
    this.peer = peer;
    this.control = control;
    this.api = api;
    this.folder = folder;
  }

  get url(): string {
    return `http://127.0.0.1:${this.api.port}/api/v1`;
  }

  path(...names: string[]): string {
    return join(this.folder, ...names);
  }

  /** Writes a file of random bytes and returns its path. */
  async write(name: string, bytes: number): Promise<string> {
    const path = this.path(name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, randomFillSync(new Uint8Array(bytes)));
    return path;
  }

  /** Sends a request and returns the status and JSON of the reply. A plain object is sent as JSON. */
  async ask(
    method: string,
    path: string,
    body?: object | Uint8Array<ArrayBuffer>,
    headers: Record<string, string> = {},
    // biome-ignore lint/suspicious/noExplicitAny: each test knows the type it expects
  ): Promise<{ status: number; body: any }> {
    const isBytes = body instanceof Uint8Array;
    const type =
      body === undefined ? {} : { 'content-type': isBytes ? 'application/octet-stream' : 'application/json' };
    const sent = body === undefined ? {} : { body: isBytes ? body : JSON.stringify(body) };
    const reply = await fetch(this.url + path, { method, headers: { ...type, ...headers }, ...sent });
    const text = await reply.text();
    return { status: reply.status, body: text === '' ? undefined : JSON.parse(text) };
  }

  /** Returns an array that grows as the events of a stream arrive. */
  listen(t: TestContext, path: string): Promise<ServerSentEvent[]> {
    return listenTo(t, this.url + path);
  }
}
