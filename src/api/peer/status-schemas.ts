// The peer as a whole: its tracker and folders, its rate limits, and the bytes that it has transferred.

import { z } from 'zod';
import { MAX_SAMPLES } from '../../peer/control/limits.ts';
import { bytes } from './field-schemas.ts';

export const PeerIdentitySchema = z
  .object({ run: z.string().meta({ description: 'Differs each time that a peer starts' }) })
  .meta({ id: 'PeerIdentity' });

const rate = bytes.nullable().meta({ description: 'Bytes per second for all contents together; null for no limit' });
export const RatesSchema = z.object({ upload: rate, download: rate }).meta({ id: 'Rates' });
/** Lowest limit, bytes per second. With a lower one, connections would time out. */
export const MIN_RATE = 1024;
const newRate = z.number().min(MIN_RATE).nullable().optional();
export const RatesChangeSchema = z.strictObject({ upload: newRate, download: newRate });

export const PeerStatusSchema = z
  .object({
    machine: z
      .object({
        name: z.string(),
        labels: z.array(z.string()),
        hasKey: z.boolean().meta({ description: 'With a key for sending, it accepts offers without asking' }),
      })
      .optional()
      .meta({ description: 'How other machines address this one; missing if it receives no offers' }),
    port: z.int().meta({ description: 'TCP port on which other peers can connect' }),
    tracker: z
      .string()
      .nullable()
      .meta({ description: 'HOST:PORT of the tracker instance in use; null if none answers' }),
    clusterNotice: z.string().nullable().meta({
      description:
        'Says that this peer uses another cluster than its own or, without a tracker, why it ignores one that answers',
    }),
    networkNotice: z.string().nullable().optional().meta({
      description: 'Says what keeps this machine from using multicast DNS, and how to repair it',
    }),
    reach: z.enum(['network', 'unlisted', 'machine']).meta({
      description:
        'Who can find what it shares: the network; no other machine, although they could connect; or only this machine',
    }),
    downloads: z.string().meta({ description: 'Default download folder' }),
    downloadFolders: z.array(z.string()).meta({
      description:
        'Folders for downloads, the default one first. Downloads may go to these and the folders inside them',
    }),
    freeBytes: bytes.nullable().meta({ description: 'Free space in the default download folder; null if not known' }),
    shareFolder: z
      .string()
      .nullable()
      .meta({ description: 'The only folder from which the pages may share; null if they may share any path' }),
    browseFolder: z.string().nullable().meta({
      description:
        'Folder in which the pages look for files to share: the share folder, or else the home folder of the user',
    }),
    uploads: z.string().meta({ description: 'Folder for uploaded files' }),
    rates: RatesSchema,
  })
  .meta({ id: 'PeerStatus' });
export type PeerStatus = z.infer<typeof PeerStatusSchema>;

/** Bytes received from and sent to peers in SAMPLE_MS. */
export const TransferSampleSchema = z.tuple([bytes, bytes]);
export type TransferSample = z.infer<typeof TransferSampleSchema>;

export const TransferSchema = z
  .object({
    at: z.number().meta({ description: 'End of the last sample, Unix time in milliseconds' }),
    samples: z
      .array(TransferSampleSchema)
      .max(MAX_SAMPLES)
      .meta({ description: 'Bytes received and sent per second, oldest first' }),
    downloaded: bytes.meta({ description: 'Bytes received since the peer started' }),
    uploaded: bytes.meta({ description: 'Bytes sent since the peer started' }),
  })
  .meta({ id: 'Transfer' });
export type TransferView = z.infer<typeof TransferSchema>;
