export type { SeedingLimits } from '../base/seeding.ts';
