/** Runs `ip` and `tc` in the network namespace of the calling thread. */

import { execFileSync } from 'node:child_process';

/**
 * From this speed on, TCP packets of up to 64 KB cross the switch whole. Real cards cut and join them in hardware.
 * Here that would take the processors away from the programs.
 */
export const OFFLOADING_MBITS = 1_000;
/** A port of the switch holds this much and then loses packets, so programs that send too much slow themselves down. */
const PORT_BUFFER = 'limit 128kb';
/** The buffer above would hold only two large packets. */
const OFFLOADING_BUFFER = 'burst 256kb latency 20ms';

export function batch(program: 'ip' | 'tc', commands: readonly string[]): void {
  execFileSync(program, ['-batch', '-'], { input: commands.join('\n') });
}

/** Returns the command of `tc` that limits what a device sends. Its queue gets the handle `1:`. */
export function rateLimit(device: string, mbits: number): string {
  // The most that may leave without a pause: as much as the link carries in 4 ms, but at least a few packets.
  const burst = Math.max(8_000, mbits * 500);
  const buffer = mbits < OFFLOADING_MBITS ? `burst ${burst} ${PORT_BUFFER}` : OFFLOADING_BUFFER;
  return `qdisc replace dev ${device} root handle 1: tbf rate ${mbits}mbit ${buffer}`;
}

/** Returns the bytes that have passed a device's rate limit, with all headers. Dropped packets do not count. */
export function passedBytes(device: string): number {
  const json = execFileSync('tc', ['-json', '-statistics', 'qdisc', 'show', 'dev', device, 'root']);
  const [queue]: { bytes: number }[] = JSON.parse(String(json));
  return queue.bytes;
}
