/**
 * Sends bytes between two peers for a while: `receive TRANSPORT HOST PORT SECONDS`, and `send TRANSPORT HOST PORT` on
 * another host. The receiver prints `{"event":"listening"}`, and `{"event":"received","bytes":N}` after SECONDS from
 * the first byte.
 */

import { openPeerTransport } from '../../src/peer/base/transport/open-peer-transport.ts';
import { WANTED_UNSENT_BYTES } from '../../src/peer/base/transport/peer-transport.ts';
import { Scope } from '../../src/runtime/scope.ts';

const [role, name, host, port, seconds] = process.argv.slice(2);
const transport = openPeerTransport(name as 'tcp' | 'utp', Scope.root());
const say = (line: object) => process.stdout.write(`${JSON.stringify(line)}\n`);

if (role === 'receive') {
  let bytes = 0;
  await transport.listen(host, Number(port), (link) => {
    link.start({
      chunk: ({ length }) => {
        if (bytes === 0) setTimeout(() => say({ event: 'received', bytes }), Number(seconds) * 1_000);
        bytes += length;
      },
      drained: () => {},
      closed: () => {},
    });
  });
  say({ event: 'listening' });
} else {
  const link = await transport.connect({ host, port: Number(port) }, { timeoutMs: 30_000 });
  const part = new Uint8Array(WANTED_UNSENT_BYTES / 4);
  const fill = () => {
    while (link.unsentBytes < WANTED_UNSENT_BYTES) link.write([part]);
  };
  link.start({ chunk: () => {}, drained: fill, closed: () => process.exit() });
  fill();
}
