import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { DEADLINE_MS, waitFor } from '../../src/runtime/testing/wait-for.ts';
import { freePorts } from './free-ports.ts';
import { findProgram } from './programs.ts';

export interface EtcdNodesOptions {
  /** Number of nodes; 1 by default. */
  readonly count?: number;
  /** More arguments for each node. */
  readonly args?: readonly string[];
  readonly scheme?: 'http' | 'https';
}

/** Real etcd nodes on loopback, each a process with its own folder. Tests end them with `close`. */
export class EtcdNodes {
  readonly nodes: readonly EtcdNode[];
  readonly #folder: string;

  static async start(options: EtcdNodesOptions = {}): Promise<EtcdNodes> {
    const nodes = await EtcdNodes.prepare(options);
    await nodes.startAll();
    return nodes;
  }

  /** Chooses ports and folders, but starts nothing yet. */
  static async prepare({ count = 1, args = [], scheme = 'http' }: EtcdNodesOptions = {}): Promise<EtcdNodes> {
    const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-etcd-'));
    const ports = freePorts(2 * count);
    const peers = Array.from({ length: count }, (_, i) => `http://127.0.0.1:${ports[count + i]}`);
    const initial = peers.map((url, i) => `n${i}=${url}`).join(',');
    const nodes = peers.map((peer, i) => {
      const url = `${scheme}://127.0.0.1:${ports[i]}`;
      return new EtcdNode(url, join(folder, `n${i}`), [
        ...['--name', `n${i}`, '--data-dir', join(folder, `n${i}`)],
        ...['--listen-client-urls', url, '--advertise-client-urls', url],
        ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
        ...['--initial-cluster', initial, '--logger', 'zap', '--log-level', 'fatal'],
        ...args,
      ]);
    });
    return new EtcdNodes(folder, nodes);
  }

  private constructor(folder: string, nodes: readonly EtcdNode[]) {
    this.#folder = folder;
    this.nodes = nodes;
  }

  get urls(): string[] {
    return this.nodes.map(({ url }) => url);
  }

  async startAll(): Promise<void> {
    for (const node of this.nodes) node.start();
    await Promise.all(this.nodes.map((node) => node.ready()));
  }

  /** Returns the node that leads the others. */
  async leader(): Promise<EtcdNode> {
    return await waitFor('a leader of etcd', async () => {
      for (const node of this.nodes) {
        const status = await node.call<{ header: { member_id: string }; leader?: string }>('maintenance/status', {});
        if (status?.leader !== undefined && status.leader === status.header.member_id) return node;
      }
      return undefined;
    });
  }

  async close(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

export class EtcdNode {
  readonly url: string;
  /** Where it keeps its data. */
  readonly folder: string;
  readonly #args: readonly string[];
  #process: ChildProcess | undefined;

  constructor(url: string, folder: string, args: readonly string[]) {
    this.url = url;
    this.folder = folder;
    this.#args = args;
  }

  /** Starts the node, or restarts it on its folder. */
  start(): void {
    // The system ends the node if this process dies without `close`.
    const command = ['--pdeathsig', 'KILL', findProgram('etcd')!, ...this.#args];
    this.#process = spawn('setpriv', command, { stdio: 'ignore' });
  }

  /** Resolves when the node knows a leader. */
  async ready(): Promise<void> {
    // With TLS, only the test's own client has a certificate.
    const isReady = () =>
      this.url.startsWith('https:') ? shakesHands(this.url) : this.call('kv/range', { key: 'YQ==' });
    await waitFor<unknown>('etcd to start', isReady);
  }

  /** Pauses the process with SIGSTOP, or continues it with SIGCONT. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#process?.kill(signal);
  }

  async kill(): Promise<void> {
    const child = this.#process;
    this.#process = undefined;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, 'exit');
    child.kill('SIGKILL');
    await ended;
  }

  /** Calls the JSON gateway. Returns undefined if the node does not reply; refusals count as replies. */
  async call<Reply>(method: string, body: object, timeoutMs = CALL_MS): Promise<Reply | undefined> {
    const signal = AbortSignal.timeout(timeoutMs);
    const request = fetch(`${this.url}/v3/${method}`, { method: 'POST', body: JSON.stringify(body), signal });
    const response = await request.catch(() => undefined);
    if (response === undefined || response.status >= 500) return undefined;
    return (await response.json().catch(() => undefined)) as Reply | undefined;
  }

  /** Like `call`, for a node that must reply. */
  async ask<Reply>(method: string, body: object): Promise<Reply> {
    const reply = await this.call<Reply>(method, body, DEADLINE_MS);
    assert.ok(reply !== undefined, `etcd did not reply to ${method}`);
    return reply;
  }
}

const CALL_MS = 1_000;

async function shakesHands(url: string): Promise<boolean> {
  const { hostname, port } = new URL(url);
  const socket = connect({ host: hostname, port: Number(port), rejectUnauthorized: false });
  try {
    await once(socket, 'secureConnect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
