export interface Load {
  readonly peers: number;
  /** Changes per second. */
  readonly rate: number;
}

export const LOADS = {
  idle: { peers: 2_000, rate: 0 },
  small: { peers: 2_000, rate: 1 },
  medium: { peers: 200_000, rate: 100 },
  busy: { peers: 500_000, rate: 1_000 },
} satisfies Record<string, Load>;

export type LoadName = keyof typeof LOADS;
