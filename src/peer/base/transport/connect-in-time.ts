import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { CONNECT_TIMEOUT_MS, type ConnectOptions, type PeerLink, PeerTransportError } from './peer-transport.ts';

/**
 * Limits an attempt to connect a socket, and names its failure.
 * @param connect must reject when its signal aborts
 * @throws {PeerTransportError} as `PeerTransport.connect`
 */
export async function connectInTime(
  clock: Clock,
  endpoint: PeerEndpoint,
  { timeoutMs = CONNECT_TIMEOUT_MS, signal }: ConnectOptions,
  connect: (signal: AbortSignal) => Promise<PeerLink>,
): Promise<PeerLink> {
  const timeout = new AbortController();
  const timer = clock.after(timeoutMs, () => timeout.abort()).unref();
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
