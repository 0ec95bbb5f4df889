import { Server } from 'node:net';
import { peerTransportConformance } from './peer-transport.conformance.ts';
import { TcpPeerTransport } from './tcp-peer-transport.ts';

// Makes the handles of accepted sockets look as they might in a later release of Node.
const { emit } = Server.prototype;
Server.prototype.emit = function (this: Server, event: string, ...args: unknown[]) {
  if (event === 'connection') {
    const { _handle: handle } = args[0] as { _handle: object };
    Object.defineProperties(handle, { fd: { value: undefined }, useUserBuffer: { value: undefined } });
  }
  return Reflect.apply(emit, this, [event, ...args]);
};

peerTransportConformance("Peers over TCP without Node's internal handles", () => ({
  near: new TcpPeerTransport(),
  far: new TcpPeerTransport(),
  host: '127.0.0.1',
}));
