import { z } from 'zod';

export const count = z.int().nonnegative();
export const hostPort = z.int().min(0).max(65_535);
