import type { TestContext } from 'node:test';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { DEFAULT_GROUP } from '../../../bittorrent/tracker-service.ts';
import { generateMemberKey } from '../../../cluster/transport/member-key.ts';
import { Roster } from '../../../peer/discovery/local/roster.ts';
import { TestNetwork } from '../../../peer/discovery/local/testing/test-network.ts';
import { Network } from '../../../peer/discovery/network/network.ts';
import type { RequestSocket, RequestSocketOptions } from '../../../peer/discovery/network/request-socket.ts';
import { MachineListener } from '../../machines/machine-listener.ts';
import { mdnsMeeting } from '../../machines/meetings/mdns-meeting.ts';
import type { Meeting } from '../../machines/meetings/meeting.ts';
import type { ChannelSender } from '../channel/channel-sender.ts';
import { ContentOffers } from '../content-offers.ts';
import { Recipients } from '../recipients.ts';

export const SENDER = '192.0.2.200';

/** Machines in memory that answer a sender's calls, and ignore its invitations. They meet only by multicast DNS. */
export class TestRoom {
  readonly lan: TestNetwork;
  readonly key = generateMemberKey();
  /** What senders have sent to the group. */
  readonly toGroup: Uint8Array[] = [];
  /** If true, all machines admit only the unicast that is a reply. */
  hasFirewalls = false;
  losesUnicast = (_from: string, _datagram: Uint8Array) => false;
  readonly #sockets = new Map<string, (datagram: Uint8Array, from: PeerEndpoint) => void>();
  readonly #sentTo = new Set<string>();
  #ports = 40_000;

  constructor(t: TestContext) {
    this.lan = new TestNetwork(t);
    const { clock } = this.lan;
    // Otherwise the time would run ahead of a chain of these callbacks.
    t.mock.method(clock, 'soon', (callback: () => void) => clock.after(1, callback));
  }

  /** Adds a peer that is in the roster, and receives no offers. */
  peer(host: string) {
    const openRequestSocket = async (options: RequestSocketOptions) => this.#open(host, options);
    const machine = { ...this.lan.attach(host, [host]), openRequestSocket };
    const network = new Network({ group: DEFAULT_GROUP, machine, scope: this.lan.scope });
    const roster = new Roster(network.mdns);
    return { network, roster, meetings: [mdnsMeeting(network, roster)], neighbours: undefined };
  }

  /** Adds `pc-N` at 192.0.2.N, with the label `lab`. */
  async machine(number: number, discovery = this.peer(`192.0.2.${number}`), key = this.key) {
    const machine = { name: `pc-${number}`, labels: ['lab'], folder: 'data' };
    const { scope } = discovery.network;
    await new MachineListener({ scope, discovery, key, machine, port: 6881, onInvitation: () => {} }).listen();
    return discovery;
  }

  /** Opens a sender, and waits until the roster is quiet. */
  async sender({ seenFile, further }: { seenFile?: string; further?: (network: Network) => Meeting } = {}) {
    const discovery = this.peer(SENDER);
    if (further) discovery.meetings.push(further(discovery.network));
    await this.lan.pass(3_000);
    const offers = await ContentOffers.open({ scope: this.lan.scope, discovery, key: this.key, port: 1, seenFile });
    return {
      offer: (...to: string[]) => {
        const recipients = new Recipients(to, this.lan.scope);
        offers.offer({ infoHash: new Uint8Array(20), name: 'exam', size: 1 }, recipients, noChannels());
        return recipients;
      },
      async close() {
        await offers.close();
        discovery.roster.close();
      },
    };
  }

  #open(host: string, { port, group, onDatagram }: RequestSocketOptions): RequestSocket {
    const isFree = port && !this.#sockets.has(formatEndpoint({ host, port }));
    const here = { host, port: isFree ? port : this.#ports++ };
    const name = formatEndpoint(here);
    const send = (datagram: Uint8Array, to: PeerEndpoint) => {
      if (to.host === group) return void this.toGroup.push(datagram);
      this.#sentTo.add(`${name} ${formatEndpoint(to)}`);
      const isAdmitted = !this.hasFirewalls || this.#sentTo.has(`${formatEndpoint(to)} ${name}`);
      if (!isAdmitted || this.losesUnicast(host, datagram)) return;
      queueMicrotask(() => this.#sockets.get(formatEndpoint(to))?.(datagram, here));
    };
    const socket: RequestSocket = { ...here, family: 4, send, close: () => void this.#sockets.delete(name) };
    this.#sockets.set(name, (datagram, from) => onDatagram(socket, datagram, from));
    return socket;
  }
}

function noChannels(): ChannelSender {
  const channels = { id: new Uint8Array(20), isPublic: true, listen() {}, repeat() {}, dismiss() {}, async close() {} };
  return channels as unknown as ChannelSender;
}
