// The server-sent events of a peer.
//
// | stream                          | event      | data            | when                                                 |
// |---------------------------------|------------|-----------------|------------------------------------------------------|
// | `/api/v1/events`                | `snapshot` | PeerSnapshot    | first, and again after a client fell behind          |
// |                                 | `changes`  | PeerChanges     | at most every PUSH_MS                                |
// | `/api/v1/contents/SHA1/events`  | `snapshot` | ContentSnapshot | first, and again when the pieces become known        |
// |                                 | `changes`  | ContentChanges  | at most every PUSH_MS                                |
// |                                 | `removed`  | {}              | last, when the content was removed from this peer    |

import { z } from 'zod';
import { Sha1Schema } from '../schemas.ts';
import { ConnectedPeerSchema, PeerContentSchema, PieceMapSchema, PieceRunSchema } from './content-schemas.ts';
import { OfferSchema, ShareSchema } from './share-schemas.ts';
import { PeerStatusSchema, TransferSchema } from './status-schemas.ts';

/** Minimum time between two `changes` events. */
export const PUSH_MS = 100;

const machinesChanged = z.literal(true).optional().meta({
  description: 'The machines nearby, or the machines or followers of a content, may have changed. Each snapshot has it',
});

export const PeerSnapshotSchema = z.object({
  peer: PeerStatusSchema,
  contents: z.array(PeerContentSchema),
  shares: z.array(ShareSchema),
  offers: z.array(OfferSchema).meta({ description: 'Offers that the user has not decided about' }),
  transfer: TransferSchema,
  machinesChanged,
});
export type PeerSnapshot = z.infer<typeof PeerSnapshotSchema>;

/** Fields without changes are omitted. */
export const PeerChangesSchema = z.object({
  peer: PeerStatusSchema.optional(),
  contents: z.array(PeerContentSchema).optional(),
  removedContents: z.array(Sha1Schema).optional(),
  shares: z.array(ShareSchema).optional(),
  removedShares: z.array(z.int().positive()).optional(),
  offers: z.array(OfferSchema).optional().meta({ description: 'All offers, if any has changed' }),
  transfer: TransferSchema.optional().meta({ description: 'Contains only the new samples' }),
  machinesChanged,
});
export type PeerChanges = z.infer<typeof PeerChangesSchema>;

export const ContentSnapshotSchema = z.object({
  pieces: PieceMapSchema.nullable().meta({ description: 'null until the metadata is known' }),
  peers: z.array(ConnectedPeerSchema),
});
export type ContentSnapshot = z.infer<typeof ContentSnapshotSchema>;

export const ContentChangesSchema = z.object({
  runs: z.array(PieceRunSchema).optional(),
  peers: z.array(ConnectedPeerSchema).optional(),
});
export type ContentChanges = z.infer<typeof ContentChangesSchema>;
