import { z } from 'zod';

const NearbyMachineSchema = z
  .object({
    id: z.string().meta({ description: 'Distinguishes machines of the same name' }),
    name: z.string().meta({ description: 'Its host name, as it claims' }),
    host: z.string().meta({ description: 'Its IP address, which also names it as a target for sending' }),
    labels: z.array(z.string()),
    version: z.string().meta({ description: 'Of its program' }),
    key: z.enum(['none', 'same', 'other']).meta({ description: "Its key for sending, compared with this peer's" }),
    accepts: z.boolean().meta({
      description: "Whether it reads this peer's offers: both have the same key, or none, and neither needs an upgrade",
    }),
    needsUpgrade: z.boolean().optional().meta({ description: 'It gets no offer until it or this machine is upgraded' }),
    upgradeReason: z.string().optional().meta({ description: 'With `needsUpgrade`: which of the two, in words' }),
  })
  .meta({ id: 'NearbyMachine' });
export type NearbyMachineView = z.infer<typeof NearbyMachineSchema>;

export const NearbyMachinesSchema = z.object({ machines: z.array(NearbyMachineSchema) }).meta({ id: 'NearbyMachines' });
export type NearbyMachinesView = z.infer<typeof NearbyMachinesSchema>;

export const OwnTargetsSchema = z.object({ own: z.array(z.string()) }).meta({ id: 'OwnTargets' });
