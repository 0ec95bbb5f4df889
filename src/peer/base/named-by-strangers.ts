import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { PASSKEY_PATTERN } from '../../bittorrent/tracker-target.ts';
import { addressKind, isIpv4LinkLocal, isOwnAddress } from '../../net/address-kind.ts';

/**
 * Authors of torrents and magnet links, trackers and other peers all give this peer addresses to contact. They must not use it to
 * reach services that they cannot reach themselves, on this machine or in its private networks.
 *
 * | the place is                            | a torrent's tracker there | a redirect there, by a tracker | a peer there, named by   |
 * |-----------------------------------------|---------------------------|--------------------------------|--------------------------|
 * | HERE: a loopback address                | only an announce URL      | on this machine                | this machine             |
 * | NEAR: private, or this machine's own    | only an announce URL      | here or near                   | here or near; a cluster  |
 * | FAR: all of the internet                | yes                       | anywhere                       | anybody                  |
 * | nowhere: 0.0.0.0, multicast, reserved   | no                        | no                             | nobody                   |
 *
 * The usual announce URLs are `/announce`, `/KEY/announce` and `/announce/KEY`, also with `.php` or `?passkey=KEY`. Operators can
 * name further shapes (`announce-shapes.ts`). Such a URL is requested only after its server has answered `/announce` as a tracker,
 * and its query may hold only a passkey and the word `announce`. Neither kind may have a user name. A UDP tracker may have any path,
 * because it gets the path only after it has answered a connect request.
 *
 * The checks apply to each address after the look-up, and the connection uses that same address.
 *
 * A web seed serves files, so it may have any path. HERE and NEAR, its URL may have no query and no user name, and its address may not be
 * IPv4 link-local, where cloud machines keep their credentials. Web servers may redirect as trackers may.
 *
 * Addresses from the user are not checked: `--tracker`, `--peer`, `share --announce`, the URL of a torrent file.
 */
type Distance = typeof HERE | typeof NEAR | typeof FAR;
const HERE = 0;
const NEAR = 1;
const FAR = 2;

/** A request that is about to be sent to a tracker. */
export interface TrackerRequest {
  readonly protocol: 'udp' | 'http' | 'https';
  /** Path and query. Both may be missing for a UDP tracker. */
  readonly path: string;
  readonly namesUser: boolean;
}

/**
 * Returns why a tracker from a stranger must not be contacted; undefined if it may be.
 * @param address the tracker's address after the look-up
 * @param redirectedBy the address of the tracker that redirected us. The redirect repeats the announce, so any query is allowed.
 */
export function refusalToAsk(request: TrackerRequest, address: string, redirectedBy?: string): string | undefined {
  const distance = distanceOf(address);
  if (distance === undefined) return `no tracker can be at ${address}`;
  const where = `${address} is on this machine or in a private network`;
  if (redirectedBy !== undefined && distance < distanceOfSender(redirectedBy)) {
    return `${where}, and the tracker that redirects there is not`;
  }
  if (distance === FAR) return undefined;
  const { protocol, path, namesUser } = request;
  const isAnnounce =
    redirectedBy === undefined
      ? USUAL_ANNOUNCE.test(path) || isOtherAnnounce(path)
      : USUAL_ANNOUNCE.test(path.replace(/\?.*$/s, ''));
  if (!namesUser && (protocol === 'udp' || isAnnounce)) return undefined;
  return `${where}, where a torrent may only name a tracker with an announce URL, such as /announce`;
}

/** Returns whether the server of a URL that `refusalToAsk` allows must first show that it is a tracker. */
export function needsProofOfTracker({ protocol, path }: TrackerRequest, address: string): boolean {
  return protocol !== 'udp' && distanceOf(address) !== FAR && !USUAL_ANNOUNCE.test(path);
}

/**
 * Returns why a file must not be fetched from a web seed, or from where a web server redirects; undefined if it may be.
 * @param address the server's address after the look-up
 * @param redirectedBy the address of the server that redirected us. It may add a query, such as a signature.
 */
export function refusalToFetch(url: URL, address: string, redirectedBy?: string): string | undefined {
  const distance = distanceOf(address);
  if (distance === undefined) return `no web server can be at ${address}`;
  if (distance === FAR) return undefined;
  const where = `${address} is on this machine or in a private network`;
  if (redirectedBy !== undefined && distance < distanceOfSender(redirectedBy)) {
    return `${where}, and the server that redirects there is not`;
  }
  if (isIpv4LinkLocal(address)) return `${address} is a link-local address`;
  const hasQuery = url.search !== '' && redirectedBy === undefined;
  if (hasQuery || url.username !== '' || url.password !== '')
    return `${where}, where a URL may have no query and no user name`;
  return undefined;
}

/**
 * Returns whether to connect to a peer that a stranger named.
 * @param sender address of the tracker or peer that named it; undefined for the author of a magnet link, who may be anywhere
 */
export function mayTellOf({ host, port }: PeerEndpoint, sender: string | undefined): boolean {
  const distance = distanceOf(host);
  return distance !== undefined && port !== 0 && distance >= (sender === undefined ? FAR : distanceOfSender(sender));
}

/** The same for peers from an instance of the cluster, which the user named or which is in our network. */
export function clusterMayTellOf({ host, port }: PeerEndpoint, instance: string): boolean {
  const distance = distanceOf(host);
  return distance !== undefined && port !== 0 && (distance !== HERE || distanceOfSender(instance) === HERE);
}

/**
 * Returns whether to look for the cluster at an address outside this machine's links, which a record of multicast DNS names. A reflector
 * joins networks of one site, so a private network never names the internet, and neither names this machine or a link-local address.
 */
export function mayAdvertise(host: string, sender: string): boolean {
  if (host === sender) return true;
  const distance = distanceOf(host);
  return !isIpv4LinkLocal(host) && (distance === NEAR || (distance === FAR && distanceOf(sender) === FAR));
}

/** A key may contain no dot, so that it cannot be the name of a script. */
const USUAL_ANNOUNCE = new RegExp(
  `^/(?:[\\w-]+/)?announce(?:\\.php)?(?:/${PASSKEY_PATTERN})?/?(?:\\?passkey=[\\w-]+)?$`,
);
const ANNOUNCE_START = /^\/+a(?:nn|$)/;
const PASSKEY = new RegExp(PASSKEY_PATTERN);
const PASSKEY_FIELD = new RegExp(`^[\\w.-]+=${PASSKEY_PATTERN}$`);
const ACTION_FIELD = /^[\w.-]+=announce$/;

/** Returns whether this may be a further shape of announce URL. Its query cannot hold a command with arguments. */
function isOtherAnnounce(target: string): boolean {
  const [path, ...queries] = target.split('?');
  const fields = queries.flatMap((query) => query.split('&')).filter((field) => field !== '');
  const others = fields.filter((field) => !ACTION_FIELD.test(field));
  if (others.length === 0) return ANNOUNCE_START.test(path) || PASSKEY.test(path);
  return others.length === 1 && PASSKEY_FIELD.test(others[0]);
}

/** Returns undefined if no host can have this address. */
function distanceOf(host: string): Distance | undefined {
  const kind = addressKind(host);
  if (kind === 'none') return undefined;
  if (kind === 'loopback') return HERE;
  // A service on one of our own addresses may be closed to the internet but open to this machine.
  return kind === 'private' || isOwnAddress(host) ? NEAR : FAR;
}

/** A host with one of our own addresses is this machine. Only peers that the user typed have names; all others have addresses. */
function distanceOfSender(host: string): Distance {
  return isOwnAddress(host) ? HERE : (distanceOf(host) ?? NEAR);
}
