import type { Timeline } from '../../timeline.ts';
import { Channel } from './channel.ts';

const AIR_LATENCY_MS = 1;
const TRUNK_LATENCY_MS = 0.1;

/** A part of the network whose machines reach the main switch over shared channels. */
export interface Zone {
  /** Towards the main switch. */
  readonly up: Channel;
  /** From the main switch. On the air, it is the same channel as `up`. */
  readonly down: Channel;
  /** How a packet between two of its machines travels: over their own switch, up and down again, or not at all. */
  readonly inside: 'direct' | 'relayed' | 'isolated';
}

/** Returns an access point at the main switch. Its laptops share one radio channel for both directions. */
export function newAccessPoint(timeline: Timeline, bytesPerSecond: number, isIsolating = false): Zone {
  const air = new Channel(timeline, bytesPerSecond, AIR_LATENCY_MS);
  return { up: air, down: air, inside: isIsolating ? 'isolated' : 'relayed' };
}

/** Returns a switch whose one cable to the main switch, the trunk, has this bandwidth in each direction. */
export function newSecondSwitch(timeline: Timeline, bytesPerSecond: number): Zone {
  return {
    up: new Channel(timeline, bytesPerSecond, TRUNK_LATENCY_MS),
    down: new Channel(timeline, bytesPerSecond, TRUNK_LATENCY_MS),
    inside: 'direct',
  };
}
