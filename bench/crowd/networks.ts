/** The emulated networks that `--network` names. */

import {
  type NetworkOptions,
  receiverNames,
  SENDER_NAME,
  type WifiOptions,
} from '../../test/network/crowd/room-network.ts';
import { namesOf } from '../runner/options.ts';

/** What the command line says about the links. Bandwidths are in Mbit/s. */
export interface Links {
  readonly mbits: number;
  readonly senderMbits: number | undefined;
  readonly air: number;
  readonly cable: number;
  readonly slowdown: number;
}

type Layout = (receivers: readonly string[], links: Links) => Pick<NetworkOptions, 'wifi' | 'secondSwitch'>;

const LAYOUTS = {
  wired: () => ({}),
  wifi: (laptops, { air }) => ({ wifi: { mbits: air, laptops } }),
  'wifi-sender': (receivers, { air }) => ({ wifi: { mbits: air, laptops: [SENDER_NAME, ...receivers] } }),
  isolated: (laptops, { air }) => ({ wifi: { mbits: air, laptops, isolatesClients: true } }),
  mixed: (receivers, { air }) => ({ wifi: { mbits: air, laptops: secondHalf(receivers) } }),
  weak: (laptops, { air, slowdown }) => {
    const weak = { laptop: laptops.at(-1)!, slowdown };
    return { wifi: { mbits: air, laptops, weak } };
  },
  'two-rooms': (receivers, { cable }) => ({ secondSwitch: { mbits: cable, machines: secondHalf(receivers) } }),
} satisfies Record<string, Layout>;

export type NetworkName = keyof typeof LAYOUTS;
export const NETWORK_NAMES: readonly NetworkName[] = namesOf(LAYOUTS);

export function layOutNetwork(name: NetworkName, receivers: number, links: Links): NetworkOptions {
  const { mbits, senderMbits } = links;
  const layout: Layout = LAYOUTS[name];
  return { receivers, mbits, senderMbits, ...layout(receiverNames(receivers), links) };
}

/** Returns the bandwidths in words, for the heading of a table. */
export function describeLinks({ mbits, senderMbits, wifi, secondSwitch }: NetworkOptions): string {
  const parts = [`${mbits} Mbit/s`];
  const hasWiredSender = !wifi?.laptops?.includes(SENDER_NAME);
  if (senderMbits !== undefined && hasWiredSender) parts.push(`sender ${senderMbits} Mbit/s`);
  if (wifi) parts.push(describeAir(wifi));
  if (secondSwitch) parts.push(`cable ${secondSwitch.mbits} Mbit/s`);
  return parts.join(', ');
}

function describeAir({ mbits, weak }: WifiOptions): string {
  const air = `air ${mbits} Mbit/s`;
  return weak ? `${air}, one laptop ${weak.slowdown} times slower` : air;
}

/** Of an odd number, it is the larger half. */
function secondHalf(names: readonly string[]): string[] {
  return names.slice(Math.floor(names.length / 2));
}
