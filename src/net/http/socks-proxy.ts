// Requests through a SOCKS proxy. Only users who have one load this module.

import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import { unescape as decodeLeniently } from 'node:querystring';
import { SocksClient, type SocksProxy } from 'socks';
import { codeOf } from '../../runtime/coded-error.ts';
import { withoutBrackets } from '../address.ts';
import { type Connection, connectFrom, type SourceAddresses } from '../source-addresses.ts';
import type { Route } from './http-client.ts';
import { HttpError } from './http-error.ts';
import { tunnelAgent } from './tunnel-agent.ts';

const DEFAULT_PORT = 1080;

/** The connection closes after the reply, or with the signal. */
export function socksRoute(proxy: URL, url: URL, signal: AbortSignal, sources: SourceAddresses): Route {
  return { addresses: [], agent: tunnelAgent(url, (host, port) => openTunnel(proxy, host, port, signal, sources)) };
}

/** @throws {HttpError} UNREACHABLE */
async function openTunnel(
  proxy: URL,
  host: string,
  port: number,
  signal: AbortSignal,
  sources: SourceAddresses,
): Promise<Socket> {
  const settings = settingsOf(proxy);
  let socket: Socket | undefined;
  try {
    const destination = { host: await hostToSend(proxy, host), port };
    socket = await connectFrom(sources, settings.host!, (to) => openSocket(to, settings.port, signal), { signal });
    await SocksClient.createConnection({ proxy: settings, command: 'connect', destination, existing_socket: socket });
    return socket;
  } catch (error) {
    socket?.destroy();
    // The library's error contains the password, so it must not become the cause.
    const why = codeOf(error) ?? (error as Error).message;
    throw new HttpError('UNREACHABLE', `cannot be reached through the proxy (${why})`);
  }
}

async function openSocket(to: Connection, port: number, signal: AbortSignal): Promise<Socket> {
  const socket = connect({ ...to, port, signal });
  await once(socket, 'connect');
  return socket;
}

function settingsOf({ protocol, hostname, port, username, password }: URL): SocksProxy {
  return {
    type: protocol.startsWith('socks4') ? 4 : 5,
    host: withoutBrackets(hostname),
    port: Number(port || DEFAULT_PORT),
    ...(username && { userId: decodeLeniently(username) }),
    ...(password && { password: decodeLeniently(password) }),
  };
}

/** As with curl, this machine looks up the name for `socks4` and `socks5`. Version 4 has no IPv6. */
async function hostToSend({ protocol }: URL, host: string): Promise<string> {
  if (isIP(host) !== 0 || (protocol !== 'socks4:' && protocol !== 'socks5:')) return host;
  const { address } = await lookup(host, protocol === 'socks4:' ? { family: 4 } : { order: 'ipv4first' });
  return address;
}
