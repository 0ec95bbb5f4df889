import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { TRACKER_SERVICE } from '../../bittorrent/tracker-service.ts';
import { MDNS_GROUP } from '../../net/discovery/dns-message.ts';
import { encodeServiceQuery, recordsOf, servicesIn } from '../../net/discovery/service-discovery.ts';
import type { TrackerAddress } from '../options/option-values.ts';

/** Instances answer immediately, and only those in the same network segment hear the query. */
const LISTEN_MS = 200;
/** Anybody in the network can answer. */
const MAX_INSTANCES = 64;

/**
 * Returns the instances that answer one query by multicast DNS. Unlike a search for the master, this finds those of all clusters.
 * The list is empty if the interface has no multicast.
 * @param host this machine's IPv4 address on the interface to use
 */
export async function advertisedInstances(host: string): Promise<TrackerAddress[]> {
  const found: TrackerAddress[] = [];
  const socket = createSocket('udp4', (datagram, { address }) => {
    for (const { port } of servicesIn(recordsOf(datagram), TRACKER_SERVICE)) {
      if (found.length < MAX_INSTANCES) found.push({ host: address, port });
    }
  });
  try {
    await once(socket.bind(0, host), 'listening');
    socket.on('error', () => {});
    socket.setMulticastInterface(host);
    socket.send(encodeServiceQuery(TRACKER_SERVICE), MDNS_GROUP.port, MDNS_GROUP.host);
    await pause(LISTEN_MS);
  } catch {
    // The caller has other ways to find instances.
  } finally {
    socket.close();
  }
  return found;
}
