import assert from 'node:assert/strict';
import { parseHost } from '../../src/api/access/host-names.ts';
import { formatEndpoint, parseEndpoint } from '../../src/bittorrent/magnet.ts';
import { formatIpv4, formatIpv6, parseIp } from '../../src/net/address.ts';
import { formatNetwork, parseNetwork } from '../../src/net/cidr.ts';
import { parseTrackerUrl } from '../../src/peer/discovery/trackers/tracker-address.ts';
import { TrackerError } from '../../src/peer/discovery/trackers/tracker-error.ts';
import { anyHost, anyNumber, anyText } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** Addresses that strangers write: of trackers, of peers, and in the Host header. */
export const addresses: Target = {
  name: 'addresses',
  covers: ['api/access/host-names.ts', 'peer/discovery/trackers/tracker-address.ts', 'net/address.ts', 'net/cidr.ts'],
  refusals: [TrackerError],
  known: [`http://${'x'.repeat(60_000)} `, 'udp://0\\:99999'],
  tokens: ['udp://', 'http://', '@', '[::1]', '%', '::', '0x7f.1', '127.1'],
  sample: (random) =>
    Buffer.from(
      random.pick([
        () => `udp://${anyHost(random)}:${anyNumber(random)}/announce`,
        () => `https://tracker.example/${anyText(random)}`,
        () => formatEndpoint({ host: anyHost(random), port: random.integer(1, 65_535) }),
        () => anyHost(random),
        () => `${anyHost(random)}/${random.integer(0, 130)}`,
      ])(),
    ),
  check(input) {
    const text = Buffer.from(input).toString();
    const ip = parseIp(text);
    if (ip !== undefined) assert.deepEqual(parseIp(ip.length === 4 ? formatIpv4(ip) : formatIpv6(ip)), ip);
    const network = parseNetwork(text);
    if (network !== undefined) assert.deepEqual(parseNetwork(formatNetwork(network)), network);
    const endpoint = parseEndpoint(text);
    if (endpoint !== undefined) assert.deepEqual(parseEndpoint(formatEndpoint(endpoint)), endpoint);
    parseHost(text);
    const { host, port, path } = parseTrackerUrl(text);
    assert.match(path, /^[\x21-\x7e]*$/);
    assert.ok(host !== '' && port > 0 && port <= 65_535);
  },
};
