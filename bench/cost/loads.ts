export interface Load {
  readonly peers: number;
  /** Changes per second. A re-announce that is logged counts as one. */
  readonly rate: number;
  /** How many of ten announces only say that a peer is still there. */
  readonly reannounces: number;
}

export const LOADS = {
  idle: { peers: 2_000, rate: 0, reannounces: 0 },
  small: { peers: 2_000, rate: 1, reannounces: 0 },
  medium: { peers: 200_000, rate: 100, reannounces: 0 },
  busy: { peers: 500_000, rate: 1_000, reannounces: 0 },
  large: { peers: 2_000_000, rate: 8_000, reannounces: 0 },
  'medium-reannounces': { peers: 200_000, rate: 100, reannounces: 9 },
  'busy-reannounces': { peers: 500_000, rate: 1_000, reannounces: 9 },
  'large-reannounces': { peers: 2_000_000, rate: 8_000, reannounces: 9 },
} satisfies Record<string, Load>;

export type LoadName = keyof typeof LOADS;
