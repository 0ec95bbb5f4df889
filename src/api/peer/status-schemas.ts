// The peer as a whole: its tracker and folders, its rate limits, and the bytes that it has transferred.

import { z } from 'zod';
import { HIGHEST_PORT, MAX_SAMPLES } from '../../sharing/base/limits.ts';
import { bytes } from './field-schemas.ts';
import { CodesSchema } from './send/code-schemas.ts';

export const PeerIdentitySchema = z
  .object({ run: z.string().meta({ description: 'Differs each time that a peer starts' }) })
  .meta({ id: 'PeerIdentity' });

const rate = bytes.nullable().meta({ description: 'Bytes per second for all contents together; null for no limit' });
export const RatesSchema = z.object({ upload: rate, download: rate }).meta({ id: 'Rates' });
/** Lowest limit, bytes per second. With a lower one, connections would time out. */
export const MIN_RATE = 1024;
const newRate = z
  .number()
  .min(0)
  .refine((value) => value === 0 || value >= MIN_RATE, `must be at least ${MIN_RATE}, or 0 for no limit`)
  .meta({ description: `Bytes per second: at least ${MIN_RATE}, or 0 for no limit` });
export const RatesChangeSchema = z.strictObject({ upload: newRate.nullish(), download: newRate.nullish() });

const fingerprint = z.string().regex(/^[0-9a-f]{8}$/);
const port = z.int().min(0).max(HIGHEST_PORT).meta({
  description: 'Port for other peers from the next start on; 0 picks a free one at each start',
});
const downloads = z.string().max(4_096).nullable().meta({
  description: "Default download folder from the next start on; null for the user's usual folders",
});
const seedRatio = z.number().min(0).meta({
  description: 'An item without limits of its own stops seeding at this ratio; 0 for no limit',
});
const seedSeconds = z.int().min(0).meta({
  description: 'An item without limits of its own stops seeding after this long; 0 for no limit',
});
const SettingNameSchema = z.enum([
  'name',
  'labels',
  'port',
  'downloads',
  'uploadRate',
  'downloadRate',
  'seedRatio',
  'seedSeconds',
]);
export type SettingName = z.infer<typeof SettingNameSchema>;
const SettingsSchema = z.object({
  port,
  downloads,
  seedRatio,
  seedSeconds,
  configured: z.array(SettingNameSchema).meta({
    description: "The settings that each start takes from a configuration file, a variable or the service's definition",
  }),
  hostName: z.string().meta({ description: 'The name of the machine, unless the user has chosen one' }),
  fingerprint: fingerprint.nullable().meta({ description: 'Of the key for sending; null without one' }),
  keyFile: z.string().meta({ description: 'Where a key is saved' }),
  keyOverruledBy: z.string().nullable().meta({
    description: 'The option or variable that overrules the saved key; null if the key can be changed',
  }),
});
export type PeerSettingsView = z.infer<typeof SettingsSchema>;

/** The peer has stricter rules, and explains them. */
const target = z.string().max(1_000);
export const NamesChangeSchema = z.strictObject({
  name: target.nullable().optional().meta({ description: 'null returns to the host name' }),
  labels: z.array(target).max(1_000).optional(),
});

export const SettingsChangeSchema = NamesChangeSchema.extend({
  port: port.optional(),
  downloads: downloads.optional(),
  uploadRate: newRate.optional(),
  downloadRate: newRate.optional(),
  seedRatio: seedRatio.optional(),
  seedSeconds: seedSeconds.optional(),
});
export type SettingsChangeView = z.infer<typeof SettingsChangeSchema>;

export const KeyChangeSchema = z.strictObject({
  file: z.base64().max(8_192).nullable().meta({ description: 'The bytes of a key file; null removes the key' }),
  replaces: fingerprint.nullable().meta({ description: 'The fingerprint of the present key; null if there is none' }),
});

export const PeerStatusSchema = z
  .object({
    release: z.string().meta({ description: 'The version of the running program' }),
    machine: z
      .object({
        name: z.string(),
        labels: z.array(z.string()),
        hasKey: z.boolean().meta({ description: 'With a key for sending, it accepts offers without asking' }),
      })
      .optional()
      .meta({ description: 'How other machines address this one; missing if it receives no offers' }),
    settings: SettingsSchema.optional().meta({ description: 'Missing if `machine` is' }),
    port: z.int().meta({ description: 'TCP port on which other peers can connect' }),
    tracker: z
      .string()
      .nullable()
      .meta({ description: 'HOST:PORT of the tracker instance in use; null if none answers' }),
    clusterNotice: z.string().nullable().meta({
      description:
        'Says that this peer uses another cluster than its own or, without a tracker, why it ignores one that answers',
    }),
    networkNotice: z.string().nullable().meta({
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
    codes: CodesSchema,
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
