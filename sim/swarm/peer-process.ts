import { hash } from 'node:crypto';
import { parseMemberKey } from '../../src/cluster/transport/member-key.ts';
import { EitherPeerTransport } from '../../src/peer/base/transport/either-peer-transport.ts';
import { openPeerTransport } from '../../src/peer/base/transport/open-peer-transport.ts';
import type { PeerTransport } from '../../src/peer/base/transport/peer-transport.ts';
import { InProcessMachine } from '../../src/peer/store/testing/in-process-machine.ts';
import type { Environment, Scope } from '../../src/runtime/scope.ts';
import type { LocalPeer } from '../../src/sharing/items/local-peer.ts';
import { type OpenPeerOptions, openPeer } from '../../src/sharing/items/open-peer.ts';
import type { Process } from './world/process.ts';
import { TcpTransport } from './world/tcp-transport.ts';

export const DATA = '/data';
export const DOWNLOADS = '/downloads';
export const PORT = 6881;
const GROUP = { host: '239.255.77.69', port: 6969 };
/** Machines with the same key accept each other's offers. */
const KEY = parseMemberKey(hash('sha256', 'simulation'));

export type PeerSettings = Partial<Pick<OpenPeerOptions, 'logging' | 'keeps' | 'web' | 'key'>> &
  Pick<OpenPeerOptions['client'], 'transport' | 'port' | 'localDiscovery' | 'uploadRate'>;

/** Opens a whole peer in a simulated process, as `swarmkeeper peer` does. */
export function openPeerIn(process: Process, settings: PeerSettings): Promise<LocalPeer> {
  const { transport, port = PORT, localDiscovery, uploadRate, ...others } = settings;
  return process.call(() =>
    openPeer({
      data: DATA,
      downloads: DOWNLOADS,
      keeps: 'everything',
      cluster: { group: GROUP },
      key: KEY,
      client: { transport, port, localDiscovery, uploadRate },
      environment: environmentOf(process),
      peerTransport: (scope) => transportOf(process, settings, scope),
      ...others,
    }),
  );
}

function environmentOf(process: Process): Partial<Environment> {
  return { clock: process.clock, random: process.random, machine: new Threads(process) };
}

/** The threads of a process. Their messages are its events. */
class Threads extends InProcessMachine {
  readonly #process: Process;

  constructor(process: Process) {
    const channels: Record<string, (run: () => void) => void> = {};
    super({
      clock: process.poolClock,
      deliver(name, run) {
        channels[name] ??= process.channel();
        channels[name](run);
      },
    });
    this.#process = process;
  }

  override startThread(...values: Parameters<InProcessMachine['startThread']>) {
    const { handles } = this.#process;
    const thread = super.startThread(...values);
    const handle = {
      what: `the thread ${thread.name}`,
      get isIdle() {
        return thread.name.startsWith('pool') && !thread.hasRef;
      },
      release() {},
    };
    handles.add(handle);
    return thread.once('exit', () => handles.delete(handle));
  }
}

/** TCP is a part of the system. uTP is the peer's own, on simulated UDP. */
function transportOf(process: Process, { transport }: PeerSettings, scope: Scope): PeerTransport {
  const tcp = new TcpTransport(process);
  if (transport === 'tcp') return tcp;
  const utp = openPeerTransport('utp', scope);
  return transport === 'utp' ? utp : new EitherPeerTransport({ tcp, utp }, scope);
}
