import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { madeUpTorrent } from '../../test/harness/made-up-torrent.ts';
import { Instance, type InstanceOptions } from '../instances.ts';
import { scratchFolder } from '../runner/folders.ts';

const AT_A_TIME = 2;

export interface Catalogue {
  readonly torrents: number;
  /** Of each torrent file. */
  readonly bytes: number;
}

/** An instance with its operator. */
export class Publisher {
  readonly instance: Instance;
  readonly url: string;
  readonly sha1s: string[] = [];
  readonly #folder: string;

  static async start(options: Omit<InstanceOptions, 'directory'>): Promise<Publisher> {
    const directory = scratchFolder();
    return new Publisher(await Instance.start({ ...options, directory }), directory);
  }

  private constructor(instance: Instance, folder: string) {
    this.instance = instance;
    this.url = `http://127.0.0.1:${instance.port}`;
    this.#folder = folder;
  }

  /** Publishes until the catalogue has this many torrents. */
  async fill({ torrents, bytes }: Catalogue): Promise<void> {
    const token = readFileSync(join(this.#folder, 'operator.token'), 'utf8').trim();
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/x-bittorrent' };
    const publishNext = async (): Promise<void> => {
      while (this.sha1s.length < torrents) {
        const { file, sha1 } = madeUpTorrent(`encyclopedia_all_maxi_${this.sha1s.length}_2027-01.zim`, bytes);
        this.sha1s.push(sha1);
        const reply = await fetch(`${this.url}/api/v1/torrents?wait=false`, { method: 'POST', headers, body: file });
        const text = await reply.text();
        if (!reply.ok) throw new Error(`publishing failed: ${text}`);
      }
    };
    await Promise.all(Array.from({ length: AT_A_TIME }, publishNext));
  }
}
