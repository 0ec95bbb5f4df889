import { z } from 'zod';

/**
 * How the other programs of a user reach the peer that runs with a data folder. A peer that was killed leaves its note behind.
 * `stop` must understand the note of any release, so a new field needs a default or must be optional.
 */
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
  /** `programVersion` of the peer. */
  release: z.string().optional(),
  /** What it tells other machines. */
  machine: z.object({ name: z.string(), labels: z.array(z.string()) }).default({ name: '', labels: [] }),
});
export type PeerNote = z.infer<typeof PeerNoteSchema>;
