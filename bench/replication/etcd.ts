/** Measures a new etcd of three members with default settings, under puts at a fixed rate. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { mountCountedDisk } from '../counted-disk.ts';
import { distributionOf } from '../failover/distribution.ts';
import { startEtcd } from '../failover/etcd.ts';
import type { Load } from './loads.ts';
import { type Cost, type Window, watchUsage } from './usage.ts';

const CONNECTIONS = 128;
/** As for a peer: an info hash with an address and a port, and the bytes left. */
const KEY_BYTES = 26;
const VALUE = Buffer.alloc(8).toString('base64');

export async function measureEtcd(folder: string, { rate }: Load, window: Window): Promise<Cost> {
  await using cleanup = new AsyncDisposableStack();
  const disks = ['m0', 'm1', 'm2'].map((name) => cleanup.use(mountCountedDisk(join(folder, name))));
  const etcd = await startEtcd(folder);
  cleanup.defer(() => etcd.close());
  const leader = await etcd.settled();
  await delay(window.warmUpSeconds * 1000);
  const members = etcd.members.map((member, index) => ({ ...disks[index], pid: member.pid }));
  const stop = watchUsage(members, leader.pid, window.seconds);
  const [latenciesMs] = await Promise.all([
    putSteadily(leader.url, rate, window.seconds),
    delay(window.seconds * 1000),
  ]);
  const { count, median, p99 } = distributionOf(latenciesMs);
  return {
    instances: stop(),
    rate: count / window.seconds,
    ...(count > 0 && { latency: { medianMs: median, p99Ms: p99 } }),
  };
}

/** Returns the latency of each put. The rate falls if all connections are waiting. */
async function putSteadily(url: string, rate: number, seconds: number): Promise<number[]> {
  const agent = new Agent({ keepAlive: true });
  const beganMs = performance.now();
  const latenciesMs: number[] = [];
  let next = 0;
  const putInTurn = async () => {
    while (next < rate * seconds && performance.now() < beganMs + seconds * 1000) {
      const waitMs = beganMs + (next++ * 1000) / rate - performance.now();
      if (waitMs > 0) await delay(waitMs);
      const sentMs = performance.now();
      await put(url, agent);
      latenciesMs.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: CONNECTIONS }, putInTurn)).finally(() => agent.destroy());
  return latenciesMs;
}

async function put(url: string, agent: Agent): Promise<void> {
  const body = JSON.stringify({ key: randomBytes(KEY_BYTES).toString('base64'), value: VALUE });
  const [response] = await once(request(`${url}/v3/kv/put`, { method: 'POST', agent }).end(body), 'response');
  const reply = await text(response);
  if (response.statusCode !== 200) throw new Error(`etcd refused a put: ${reply}`);
}
