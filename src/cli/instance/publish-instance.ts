import { noteInstance } from '../../api/access/local-token.ts';
import { groupText, TRACKER_SERVICE } from '../../bittorrent/tracker-service.ts';
import { isLoopback } from '../../net/address.ts';
import { type Closable, SocketSet } from '../../net/udp/socket-set.ts';
import { FOLLOW_MS } from '../../net/wildcard-hosts.ts';
import type { Logger } from '../../runtime/logger.ts';
import type { MulticastGroup } from '../../tracker/base/listen-address.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { formatGroup } from '../options/option-values.ts';

/**
 * Makes an instance known at each address on which it listens, now or later. It notes its group for the other programs of
 * this user, and lets peers find the instance by multicast DNS if its own multicast group does not reach them.
 * @returns once the notes for the present addresses are stored
 */
export async function publishInstance(tracker: Tracker, group: MulticastGroup, logger: Logger): Promise<Closable> {
  const { clientPort: port, settings } = tracker;
  const service = { type: TRACKER_SERVICE, name: settings.member.name, port, text: [groupText(group)] };
  const notes = new SocketSet((host) => ({ close: noteInstance(formatGroup(group), host, port) }));
  const services = new SocketSet(async (host) => {
    const { advertise } = await import('../../net/discovery/service-discovery.ts');
    return await advertise(service, [host], ({ message }) => logger.warn({ host }, message));
  });
  let timer: NodeJS.Timeout | undefined;
  let isClosed = false;
  const follow = async () => {
    await notes.follow(tracker.clientHosts);
    // A link-local address, which has a zone, cannot be part of a URL.
    await services.follow(tracker.clientHosts.filter((host) => !isLoopback(host) && !host.includes('%')));
    if (!isClosed) timer = setTimeout(follow, FOLLOW_MS).unref();
  };
  await notes.follow(tracker.clientHosts);
  void follow();
  return {
    close() {
      isClosed = true;
      clearTimeout(timer);
      notes.close();
      services.close();
    },
  };
}
