import { randomBytes } from 'node:crypto';

/** All chance in a program. Tests and simulations pass a seeded one. */
export interface RandomSource {
  /** Uniform in [0, 1). Not for secrets. */
  readonly next: () => number;
  /** Those of the system are fit for secrets. */
  readonly bytes: (length: number) => Buffer;
}

export const SYSTEM_RANDOM: RandomSource = {
  next: () => Math.random(),
  bytes: (length) => randomBytes(length),
};
