import assert from 'node:assert/strict';
import type { ClusterContentsView, PeerContentView } from '../../src/api/peer/peer-schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import type { Stage } from '../peer/stage.ts';

/** A peer daemon. Its pages are at `url`. */
export class PeerDaemon {
  readonly process: SwarmkeeperProcess;
  readonly url: string;
  readonly apiPort: number;

  static async start(stage: Stage, name: string, ...args: string[]): Promise<PeerDaemon> {
    const folders = ['--data', stage.path(name), '--downloads', stage.path(`${name}-downloads`)];
    const process = stage.run('peer', ...folders, '--api-port', '0', ...args);
    const { url, apiPort } = await process.until('it listens', () =>
      process.jsonLines.find(({ event }) => event === 'listening'),
    );
    return new PeerDaemon(process, url as string, apiPort as number);
  }

  private constructor(process: SwarmkeeperProcess, url: string, apiPort: number) {
    this.process = process;
    this.url = url;
    this.apiPort = apiPort;
  }

  async contents(): Promise<PeerContentView[]> {
    const reply = await fetch(`${this.url}api/v1/contents`);
    return ((await reply.json()) as { contents: PeerContentView[] }).contents;
  }

  async liftLimits(): Promise<void> {
    const reply = await fetch(`${this.url}api/v1/rates`, {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ upload: null, download: null }),
    });
    assert.equal(reply.status, 200, await reply.text());
  }

  /** Waits until the tracker lists a content. It learns of it a moment after another peer shares it. */
  async finds(name: string): Promise<void> {
    await waitFor(`${name} to be listed`, async () => {
      const reply = await fetch(`${this.url}api/v1/cluster/contents?search=${encodeURIComponent(name)}`);
      const { contents } = (await reply.json()) as ClusterContentsView;
      return contents.some((each) => each.name === name);
    });
  }

  /** Downloads a content by its name, and waits until it is complete. */
  async download(name: string): Promise<void> {
    await this.finds(name);
    const reply = await fetch(`${this.url}api/v1/contents`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ content: name }),
    });
    assert.equal(reply.status, 201, await reply.text());
    await waitFor(`${name} to be complete`, async () =>
      (await this.contents()).some((each) => each.name === name && each.state === 'seeding'),
    );
  }

  /** Shares a path through the API instead of a page. Returns its sha1. */
  async share(path: string, name: string): Promise<string> {
    const reply = await fetch(`${this.url}api/v1/shares`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ path }),
    });
    assert.equal(reply.status, 202);
    return await waitFor(
      `${path} to be shared`,
      async () => (await this.contents()).find((each) => each.name === name && each.state === 'seeding')?.sha1,
    );
  }
}
