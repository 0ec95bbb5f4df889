import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { TestContext } from 'node:test';
import { freePorts } from '../../../../../test/harness/free-ports.ts';
import { formatEndpoint, type PeerEndpoint } from '../../../../bittorrent/magnet.ts';
import { groupText, TRACKER_SERVICE } from '../../../../bittorrent/tracker-service.ts';
import { newClusterId } from '../../../../cluster/engine/cluster-uuid.ts';
import { advertise } from '../../../../net/discovery/service-discovery.ts';
import { type Heard, TestUdpTracker } from '../../trackers/testing/test-udp-tracker.ts';

const LOOPBACK = '127.0.0.1';
const BROADCAST = '127.255.255.255';

export interface TestClusterOptions {
  readonly name: string;
  readonly group: PeerEndpoint;
  /** How peers reach it, besides by its address. Default: by multicast. */
  readonly way?: 'multicast' | 'broadcast' | 'multicast DNS' | 'memory';
  /** `nothing`: it refuses to tell its identity. Default: `identity`. */
  readonly says?: 'identity' | 'nothing';
  /** Unix time in milliseconds. */
  readonly foundedAt?: number;
  readonly port?: number;
}

/** The master of a cluster, on loopback, that a test can silence. */
export interface TestCluster {
  readonly endpoint: PeerEndpoint;
  readonly udp: TestUdpTracker;
  isSilent: boolean;
  /** While true, HTTP requests get no reply. */
  isBusy: boolean;
  /** How often it was asked for its identity. */
  questions: number;
  /** The requests that named a content, even those that it ignored. */
  readonly told: readonly Heard[];
  close(): Promise<void>;
}

export async function openTestCluster(t: TestContext, options: TestClusterOptions): Promise<TestCluster> {
  const { name, group, way = 'multicast', says = 'identity', port = freePorts(1)[0] } = options;
  const udp = await TestUdpTracker.open(LOOPBACK, port);
  udp.checksConnectionId = true;
  udp.manner = () => (cluster.isSilent ? 'silence' : 'reply');
  const clusterId = newClusterId(options.foundedAt);
  const http = createServer(({ url }, response) => {
    if (url === '/api/v1/identity') cluster.questions++;
    if (cluster.isBusy) return;
    if (url !== '/api/v1/identity' || says === 'nothing') response.writeHead(404).end();
    else response.end(JSON.stringify({ cluster: name, group: formatEndpoint(group), clusterId }));
  });
  let closed: Promise<void> | undefined;
  const parts: { close(): unknown }[] = [http];
  const cluster: TestCluster = {
    endpoint: { host: LOOPBACK, port },
    udp,
    isSilent: false,
    isBusy: false,
    questions: 0,
    get told() {
      return udp.announces;
    },
    close() {
      if (!closed) for (const part of parts) part.close();
      closed ??= udp[Symbol.asyncDispose]();
      return closed;
    },
  };
  t.after(() => cluster.close());
  await once(http.listen(port, LOOPBACK), 'listening');
  if (way === 'multicast DNS') {
    parts.push(await advertise({ type: TRACKER_SERVICE, name, port, text: [groupText(group)] }, [LOOPBACK]));
  } else if (way !== 'memory') {
    const socket = createSocket({ type: 'udp4', reuseAddr: true });
    parts.push(socket);
    await once(socket.bind(group.port, way === 'multicast' ? group.host : BROADCAST), 'listening');
    if (way === 'multicast') socket.addMembership(group.host, LOOPBACK);
    socket.on('message', (datagram, from) => udp.hear(datagram, { host: from.address, port: from.port }));
  }
  return cluster;
}
