import type { Scope } from '../../../../runtime/scope.ts';
import { IncomingHandshakes } from '../../../swarm/connecting/incoming-handshakes.ts';
import type { PeerTransport } from '../../transport/peer-transport.ts';
import { PskTls, tlsKey } from '../psk-tls.ts';

export const KEY = tlsKey(Buffer.alloc(32, 'secret'), 'test');

/** Returns a transport whose links have all proven KEY. */
export function withTls(inner: PeerTransport, scope: Scope): PeerTransport {
  const pskTls = new PskTls(inner, scope);
  return {
    connect: (endpoint, options) => pskTls.connect(endpoint, KEY, options),
    listen(host, port, onLink) {
      pskTls.listen(KEY, onLink);
      const incoming = new IncomingHandshakes(() => undefined, pskTls, scope);
      return inner.listen(host, port, (link) => incoming.enter(link));
    },
  };
}
