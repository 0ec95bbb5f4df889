import { createSocket, type Socket } from 'node:dgram';
import { setImmediate as afterInput, setTimeout as pause } from 'node:timers/promises';
import { TRACKER_SERVICE } from '../../bittorrent/tracker-service.ts';
import { MDNS_GROUP } from '../../net/discovery/dns-message.ts';
import { encodeServiceQuery, recordsOf, servicesIn } from '../../net/discovery/service-discovery.ts';
import { lanAddresses } from '../../net/lan-addresses.ts';
import type { TrackerAddress } from '../options/option-values.ts';

/** Instances answer immediately, and only those in the same network segment hear the query. */
const LISTEN_MS = 100;
/** Anybody in the network can answer. */
const MAX_INSTANCES = 64;

/** Stops listening, and returns the instances that have answered. It may be called again, or never. */
export type AdvertisedInstances = () => Promise<readonly TrackerAddress[]>;

/**
 * Asks for instances with one query by multicast DNS. Unlike a search for the master, this finds those of all clusters. A command
 * asks before that search, so that it need not wait for the answers afterwards.
 * @param hosts this machine's addresses on the interfaces to use. Those without IPv4 multicast find nothing
 */
export function askForInstances(hosts: readonly string[] = lanAddresses()): AdvertisedInstances {
  const found: TrackerAddress[] = [];
  const sockets = hosts.map((host) => ask(host, found));
  const listenUntilMs = performance.now() + LISTEN_MS;
  const finish = async () => {
    await pause(Math.max(0, listenUntilMs - performance.now()));
    // After a stall, the timer fires before the answers are read.
    await afterInput();
    for (const socket of sockets) socket.close();
    return found;
  };
  let finished: Promise<TrackerAddress[]> | undefined;
  return () => {
    finished ??= finish();
    return finished;
  };
}

function ask(host: string, found: TrackerAddress[]): Socket {
  const socket = createSocket('udp4', (datagram, { address }) => {
    for (const { port } of servicesIn(recordsOf(datagram), TRACKER_SERVICE)) {
      if (found.length < MAX_INSTANCES) found.push({ host: address, port });
    }
  });
  // The caller has other ways to find instances.
  socket.on('error', () => {});
  socket.bind(0, host, () => {
    try {
      socket.setMulticastInterface(host);
      socket.send(encodeServiceQuery(TRACKER_SERVICE), MDNS_GROUP.port, MDNS_GROUP.host);
    } catch {
      // The interface has no multicast.
    }
  });
  return socket.unref();
}
