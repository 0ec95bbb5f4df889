// Requests through an HTTP or HTTPS proxy. Node's own support checks a proxy's certificate only against its built-in
// authorities, and its errors do not tell the proxy from the server.

import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { connect, isIP, type Socket } from 'node:net';
import { codeOf } from '../../runtime/coded-error.ts';
import { authority, withoutBrackets } from '../address.ts';
import { clientTls } from '../client-tls.ts';
import { type Connection, connectFrom, NoSourceError, type SourceAddresses } from '../source-addresses.ts';
import type { Route } from './http-client.ts';
import { certificateProblem, HttpError, TunnelError } from './http-error.ts';
import { allowEarlyBytes, tunnelAgent } from './tunnel-agent.ts';

/** The connection closes after the reply, or with the signal. */
export function httpProxyRoute(proxy: URL, url: URL, signal: AbortSignal, sources: SourceAddresses): Route {
  const reachProxy = () => connectTo(proxy, signal, sources);
  if (url.protocol === 'https:') {
    const open = async (host: string, port: number) => openTunnel(proxy, authority(host, port), await reachProxy());
    return { addresses: [], agent: tunnelAgent(url, open) };
  }
  const forwarding = { path: url.origin + url.pathname + url.search, headers: loginOf(proxy) };
  return { addresses: [], agent: tunnelAgent(url, reachProxy), forwarding };
}

/** @throws {HttpError} UNREACHABLE */
async function openTunnel(proxy: URL, to: string, toProxy: Socket): Promise<Socket> {
  const socket = allowEarlyBytes(toProxy);
  const request = { method: 'CONNECT', path: to, headers: { host: to, ...loginOf(proxy) } };
  const asked = process.getBuiltinModule('node:http').request({ ...request, createConnection: () => socket });
  try {
    const [{ statusCode = 0, headers }] = (await once(asked.end(), 'connect')) as [IncomingMessage];
    if (statusCode >= 200 && statusCode < 300) return socket;
    throw new TunnelError(statusCode, headers);
  } catch (error) {
    socket.destroy();
    throw error instanceof HttpError ? error : unreachable(codeOf(error));
  }
}

/** @throws {HttpError} UNREACHABLE, UNTRUSTED {@link NoSourceError} */
async function connectTo(proxy: URL, signal: AbortSignal, sources: SourceAddresses): Promise<Socket> {
  try {
    return await connectFrom(sources, withoutBrackets(proxy.hostname), (to) => openSocket(proxy, to, signal), {
      signal,
    });
  } catch (error) {
    if (error instanceof NoSourceError) throw error;
    const problem = certificateProblem(codeOf(error) ?? '');
    if (!problem) throw unreachable(codeOf(error));
    throw new HttpError('UNTRUSTED', `is behind the proxy ${proxy.host}, which ${problem}`);
  }
}

async function openSocket(proxy: URL, to: Connection, signal: AbortSignal): Promise<Socket> {
  const isSecure = proxy.protocol === 'https:';
  const address = { ...to, port: Number(proxy.port || (isSecure ? 443 : 80)) };
  const name = isIP(withoutBrackets(proxy.hostname)) === 0 ? { servername: proxy.hostname } : {};
  const socket = isSecure
    ? process.getBuiltinModule('node:tls').connect({ ...address, ...name, secureContext: clientTls() })
    : connect(address);
  // The request sees its errors, unless it has ended.
  socket.on('error', () => {});
  signal.addEventListener('abort', () => socket.destroy());
  try {
    await once(socket, isSecure ? 'secureConnect' : 'connect', { signal });
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

function loginOf({ username, password }: URL): OutgoingHttpHeaders {
  if (username + password === '') return {};
  // An escape stands for one byte, because some proxies expect Latin-1.
  const byteOf = (escaped: string) => String.fromCharCode(Number.parseInt(escaped.slice(1), 16));
  const login = `${username}:${password}`.replaceAll(/%[\da-f]{2}/gi, byteOf);
  return { 'proxy-authorization': `Basic ${btoa(login)}` };
}

function unreachable(why = 'no connection'): HttpError {
  return new HttpError('UNREACHABLE', `cannot be reached through the proxy (${why})`);
}
