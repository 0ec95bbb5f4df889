import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import dns from 'dns-packet';

const DNS_PORT = 53;
const TTL_SECONDS = 300;

/**
 * Serves IPv4 addresses in the given order, and becomes the name server of this process and its children. /etc/hosts would not
 * do, because some clients have resolvers of their own. Call `enterPrivateNetwork` first, so that the mount stays private.
 */
export async function startNameServer(
  host: string,
  addressesByName: ReadonlyMap<string, readonly string[]>,
  folder: string,
): Promise<AsyncDisposable> {
  const socket = createSocket('udp4');
  socket.on('message', (message, sender) => {
    const { id, questions = [] } = dns.decode(message);
    const [{ name, type }] = questions;
    // Some resolvers mix the case of a name at random.
    const addresses = type === 'A' ? (addressesByName.get(name.toLowerCase()) ?? []) : [];
    const answers = addresses.map((data) => ({ type: 'A' as const, name, ttl: TTL_SECONDS, data }));
    const flags = dns.AUTHORITATIVE_ANSWER | dns.RECURSION_DESIRED | dns.RECURSION_AVAILABLE;
    socket.send(dns.encode({ type: 'response', id, flags, questions, answers }), sender.port, sender.address);
  });
  await once(socket.bind(DNS_PORT, host), 'listening');
  const file = join(folder, 'resolv.conf');
  writeFileSync(file, `nameserver ${host}\n`);
  execFileSync('mount', ['--bind', file, '/etc/resolv.conf']);
  return socket;
}
