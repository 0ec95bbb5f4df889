import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { CONNECT_TIMEOUT_MS, type ConnectOptions, type PeerLink, PeerTransportError } from './peer-transport.ts';

/**
 * Limits an attempt to connect a real socket, and names its failure. Real sockets need the system's clock.
 * @param connect must reject when its signal aborts
 * @throws {PeerTransportError} as `PeerTransport.connect`
 */
export async function connectInTime(
  endpoint: PeerEndpoint,
  { timeoutMs = CONNECT_TIMEOUT_MS, signal }: ConnectOptions,
  connect: (signal: AbortSignal) => Promise<PeerLink>,
): Promise<PeerLink> {
  const timeout = new AbortController();
  const timer = SYSTEM_CLOCK.after(timeoutMs, () => timeout.abort()).unref();
  try {
    return await connect(signal ? AbortSignal.any([signal, timeout.signal]) : timeout.signal);
  } catch (cause) {
    const name = formatEndpoint(endpoint);
    if (signal?.aborted) throw new PeerTransportError('ABORTED', `connecting to ${name} was cancelled`, { cause });
    if (timeout.signal.aborted) {
      throw new PeerTransportError('TIMED_OUT', `${name} did not answer within ${timeoutMs} ms`, { cause });
    }
    const reason = codeOf(cause) ?? (cause as Error).message;
    throw new PeerTransportError('UNREACHABLE', `${name} cannot be reached: ${reason}`, { cause });
  } finally {
    timer.cancel();
  }
}
