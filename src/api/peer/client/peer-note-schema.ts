import { z } from 'zod';

/** How the other programs of a user reach the peer that runs with a data folder. A peer that was killed leaves its note behind. */
export const PeerNoteSchema = z.object({
  version: z.literal(1),
  /** Of the API, on 127.0.0.1. */
  port: z.int().min(1).max(65_535),
  /** For other peers. */
  peerPort: z.int(),
  pid: z.int().positive(),
  /** `PeerApi.run`. Clients never send it, so a server that says the same is this peer, and not whatever has its port now. */
  run: z.string(),
  token: z.string().optional(),
  /** The options that it was started with, by their flags. The labels and the key are the present ones. */
  settings: z.record(z.string(), z.string()),
  /** Such as `0.6.0`. Missing up to release 0.5.0. */
  release: z.string().optional(),
  /** What it tells other machines. Missing in release 0.3.0. */
  machine: z.object({ name: z.string(), labels: z.array(z.string()) }).optional(),
});
export type PeerNote = z.infer<typeof PeerNoteSchema>;
