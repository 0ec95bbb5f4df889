/** Measures a new etcd of three members with default settings, under puts at a fixed rate. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { distributionOf } from '../failover/distribution.ts';
import { startEtcd } from '../failover/etcd.ts';
import { type Cost, measureUsage } from './usage.ts';

const CONNECTIONS = 128;
/** As for a peer: an info hash with an address and a port, and the bytes left. */
const KEY_BYTES = 26;
const VALUE = Buffer.alloc(8).toString('base64');

/** @returns a function that measures the cluster, and then stops it */
export async function prepareEtcd(folder: string, rate: number, seconds: number): Promise<() => Promise<Cost>> {
  const etcd = await startEtcd(folder);
  return async () => {
    await using _members = { [Symbol.asyncDispose]: () => etcd.close() };
    const leader = await etcd.settled();
    const ordered = [leader, ...etcd.members.filter((member) => member !== leader)];
    const [latenciesMs, ...instances] = await Promise.all([
      putSteadily(leader.url, rate, seconds),
      ...ordered.map(({ pid }) => measureUsage(pid, { seconds, maxSeconds: seconds })),
    ]);
    const { count, median, p99 } = distributionOf(latenciesMs);
    return {
      instances,
      rate: count / instances[0].seconds,
      ...(count > 0 && { latency: { medianMs: median, p99Ms: p99 } }),
    };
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
