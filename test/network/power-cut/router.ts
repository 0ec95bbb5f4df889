import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { findProgram } from '../../harness/programs.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import { NetworkNamespace } from '../network-namespace.ts';
import { type Machine, ShapedLan } from '../shaped-lan.ts';
import { batch } from '../traffic-control.ts';

const PREFIX = '10.98';
const CLIENTS = `${PREFIX}.0.0/16`;
/** Each client has a network of four addresses. */
const CLIENTS_PER_BYTE = 64;
/** A line of tcpdump: the time, the sender, the receiver with its port, and the protocol. */
const PACKET = /^([\d.]+) .*\bIn +IP ([\d.]+)\.\d+ > ([\d.]+)\.(\d+): (UDP|tcp)/;

/** A datagram of a client, or its attempt to open a TCP connection. */
export interface Packet {
  readonly unixMs: number;
  readonly protocol: 'udp' | 'tcp';
  readonly host: string;
  readonly port: number;
}

/**
 * Turns the switch of the open `ShapedLan` into a router for clients, and records what they send. It forwards no multicast,
 * and lets nobody open a connection to a client. It never reports an unreachable host, so a machine without power is silent.
 */
export class Router implements AsyncDisposable {
  readonly #recorder: RunningProcess;
  readonly #namespaces: NetworkNamespace[] = [];
  readonly #packets = new Map<string, Packet[]>();
  #readCharacters = 0;

  /** @param servers the machines that the clients can reach */
  static async start(servers: readonly Machine[]): Promise<Router> {
    writeFileSync('/proc/sys/net/ipv4/ip_forward', '1');
    for (const server of servers) server.run(() => batch('ip', [`route add ${CLIENTS} via ${ShapedLan.host}`]));
    nft(`table ip router {
      chain output { type filter hook output priority 0; icmp type destination-unreachable drop; }
      chain forward { type filter hook forward priority 0; ip daddr ${CLIENTS} ct state new drop; }
    }`);
    const filter = `src net ${CLIENTS} and (udp or tcp[tcpflags] == tcp-syn)`;
    const capture = ['-i', 'any', '-n', '-q', '-tt', '-l', '--immediate-mode', '-s', '96', '-Z', 'root', filter];
    const recorder = new RunningProcess('setpriv', ['--pdeathsig', 'KILL', findProgram('tcpdump')!, ...capture]);
    await recorder.until('tcpdump listens', () => recorder.stderr.includes('listening on'));
    return new Router(recorder);
  }

  private constructor(recorder: RunningProcess) {
    this.#recorder = recorder;
  }

  /** Adds a machine with its own link to the router. */
  addClient(): Machine {
    const number = this.#namespaces.length;
    const address = (last: number) =>
      `${PREFIX}.${Math.floor(number / CLIENTS_PER_BYTE)}.${4 * (number % CLIENTS_PER_BYTE) + last}`;
    const gateway = address(1);
    const host = address(2);
    const port = `client${number}`;
    const namespace = NetworkNamespace.create();
    this.#namespaces.push(namespace);
    batch('ip', [
      `link add ${port} type veth peer name eth0 netns ${namespace.path}`,
      `addr add ${gateway}/30 dev ${port}`,
      `link set ${port} addrgenmode none up`,
    ]);
    const setUp = [
      'link set lo up',
      `addr add ${host}/30 dev eth0`,
      'link set eth0 addrgenmode none up',
      `route add default via ${gateway}`,
    ];
    namespace.within(() => batch('ip', setUp));
    return { host, port, run: (start) => namespace.within(start) };
  }

  /** Loses all that a client sends to this address for some time, which begins with that client's first packet. */
  loseFirstPackets(host: string, forMs: number): void {
    nft(`table ip outage {
      set seen { type ipv4_addr; flags dynamic; }
      set losing { type ipv4_addr; flags dynamic, timeout; timeout ${Math.ceil(forMs)}ms; }
      chain forward {
        type filter hook forward priority 0;
        ip daddr ${host} ip saddr != @seen add @seen { ip saddr } add @losing { ip saddr };
        ip daddr ${host} ip saddr @losing drop;
      }
    }`);
  }

  /** Returns what a client has sent so far, in order. Lost packets count too. */
  sentBy({ host }: Machine): readonly Packet[] {
    this.#readNewLines();
    return this.#packets.get(host) ?? [];
  }

  /** @throws AssertionError if the record has gaps, because all results may then be wrong */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const namespace of this.#namespaces.splice(0)) namespace.close();
    this.#recorder.kill('SIGTERM');
    const { stderr } = await this.#recorder.ended();
    assert.match(stderr, /^0 packets dropped by kernel/m, `tcpdump has missed packets:\n${stderr}`);
  }

  #readNewLines(): void {
    const { stdout } = this.#recorder;
    const end = stdout.lastIndexOf('\n') + 1;
    for (const line of stdout.slice(this.#readCharacters, end).split('\n')) {
      const match = PACKET.exec(line);
      if (!match) continue;
      const [, seconds, sender, host, port, protocol] = match;
      const packets = this.#packets.get(sender) ?? [];
      this.#packets.set(sender, packets);
      packets.push({
        unixMs: Number(seconds) * 1_000,
        protocol: protocol === 'UDP' ? 'udp' : 'tcp',
        host,
        port: Number(port),
      });
    }
    this.#readCharacters = end;
  }
}

function nft(rules: string): void {
  execFileSync(findProgram('nft')!, [rules]);
}
