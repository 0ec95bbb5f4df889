import { z } from 'zod';
import { PageQuerySchema, Sha1Schema } from './schemas.ts';

/** Maximum number of sha1s or networks in one change by JSON. */
export const MAX_ADMISSION_CHANGE = 1_000;

export const AdmissionModeSchema = z.enum(['open', 'allow', 'deny'], { error: 'must be open, allow or deny' }).meta({
  description:
    '`open` admits every content, `deny` all except those on the deny-list, `allow` of these only those on the allow-list',
});
const AdmissionListSchema = z.enum(['allow', 'deny'], { error: 'must be allow or deny' });

export const ListParamsSchema = z.object({ list: AdmissionListSchema });
export const AdmissionQuerySchema = PageQuerySchema.extend({
  list: AdmissionListSchema,
  sha1: Sha1Schema.optional().meta({ description: 'Return only this entry, if the list has it' }),
});

export const AdmissionSchema = z
  .object({
    mode: AdmissionModeSchema,
    sha1s: z.array(Sha1Schema),
    names: z
      .record(z.string(), z.string())
      .meta({ description: 'By sha1, for the contents whose name the tracker knows' }),
    next: z.string().nullable(),
  })
  .meta({ id: 'Admission' });
export type Admission = z.infer<typeof AdmissionSchema>;

export const AdmissionSummarySchema = z
  .object({
    mode: AdmissionModeSchema,
    sizes: z.object({ allow: z.number(), deny: z.number() }),
    blockedNetworks: z.array(z.string()),
    followed: z
      .array(z.object({ instance: z.string(), list: AdmissionListSchema, path: z.string() }))
      .meta({ description: 'Files of `--allow-list` and `--deny-list`. Each replaces its list whenever it is read' }),
  })
  .meta({ id: 'AdmissionSummary' });
export type AdmissionSummary = z.infer<typeof AdmissionSummarySchema>;

const Sha1sSchema = z
  .array(Sha1Schema, { error: 'must be a list of sha1s' })
  .min(1, { error: 'must name at least one sha1' })
  .max(MAX_ADMISSION_CHANGE, { error: `must name at most ${MAX_ADMISSION_CHANGE} sha1s; split the change` });

const NetworksSchema = z
  .array(z.string().trim().meta({ description: 'An address, or a network in CIDR notation' }), {
    error: 'must be a list of networks',
  })
  .min(1, { error: 'must name at least one network' })
  .max(MAX_ADMISSION_CHANGE, { error: `must name at most ${MAX_ADMISSION_CHANGE} networks; split the change` });

export const AdmissionModeChangeSchema = z.strictObject({ mode: AdmissionModeSchema });
export const AdmissionListChangeSchema = z.strictObject({ sha1s: Sha1sSchema });
export const NetworksChangeSchema = z.strictObject({ networks: NetworksSchema });

export const PreviewedChangeSchema = z.union(
  [
    AdmissionModeChangeSchema,
    z.strictObject({ list: AdmissionListSchema, add: Sha1sSchema.optional(), remove: Sha1sSchema.optional() }),
    z.strictObject({ blockNetworks: NetworksSchema }),
  ],
  { error: 'must have a mode, or a list with the sha1s to add or remove, or networks as blockNetworks' },
);
export type PreviewedChange = z.input<typeof PreviewedChangeSchema>;

export const ImpactSchema = z
  .object({
    contents: z.number().meta({ description: 'Contents that would lose peers' }),
    peers: z.number().meta({ description: 'Peers that would be removed, or whose content would be refused' }),
  })
  .meta({ id: 'AdmissionImpact' });
export type Impact = z.infer<typeof ImpactSchema>;

export const BusiestNetworksSchema = z
  .object({ networks: z.array(z.object({ network: z.string(), peers: z.number() })) })
  .meta({ id: 'BusiestNetworks' });
export type BusiestNetworks = z.infer<typeof BusiestNetworksSchema>;

export const ImportQuerySchema = z.object({
  action: z.enum(['add', 'remove', 'replace'], { error: 'must be add, remove or replace' }).default('add'),
});

export const ImportResultSchema = z
  .object({
    added: z.number(),
    removed: z.number(),
    size: z.number().meta({ description: 'Of the list afterwards' }),
    mode: AdmissionModeSchema,
  })
  .meta({ id: 'AdmissionImport' });
