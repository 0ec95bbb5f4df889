// The machines of the room, each with its part in a delivery and with what it has handed in.

import { z } from 'zod';
import { Sha1Schema } from '../../schemas.ts';
import { FollowersSchema } from '../follow/following-schemas.ts';
import { MachinesSchema } from '../share-schemas.ts';
import { HandInCountSchema } from './hand-in-schemas.ts';

export const RoomQuerySchema = z.object({
  content: Sha1Schema.optional().meta({
    description: 'The ID or sha1 of the content whose delivery and followers are added. An unknown one has none',
  }),
});

export const RoomMachineParamsSchema = z.object({ id: z.string().max(100) });

const RecipientSchema = MachinesSchema.shape.machines.element.extend({
  text: z.string().meta({ description: 'Its state in words' }),
  remarks: z.array(z.string()).meta({ description: 'Each continues a sentence after the name' }),
});

const HandInSchema = z.object({
  state: z.enum(['none', 'offered', 'incomplete', 'ambiguous', 'done']).meta({
    description: '`offered`: its offer waits for the user. `ambiguous`: several machines have the name of the sender',
  }),
  since: z.number().meta({ description: 'When the hand-out or the collection began. Unix time in milliseconds' }),
  isUnchanged: z.literal(true).optional().meta({ description: 'It has only sent the hand-out back as it came' }),
});

const RoomMachineSchema = z
  .object({
    id: z.string().meta({ description: 'Stays the same while the machine is off' }),
    name: z.string(),
    host: z.string().nullable(),
    labels: z.array(z.string()),
    presence: z.enum(['present', 'absent', 'unknown']).meta({
      description: '`absent`: seen before, and not forgotten. `unknown`: only the delivery or the followers name it',
    }),
    version: z.string().optional().meta({ description: 'Of its program' }),
    refusal: z.string().optional().meta({ description: "Why it ignores this peer's offers: the keys differ" }),
    upgradeReason: z
      .string()
      .optional()
      .meta({ description: 'Set if it gets no offer until it or this machine is upgraded' }),
    target: z
      .string()
      .optional()
      .meta({ description: 'For `to`, if it can be sent to. It means this machine at any address, and no other' }),
    recipient: RecipientSchema.optional(),
    follower: FollowersSchema.shape.followers.element.optional(),
    handIn: HandInSchema.optional().meta({ description: 'Missing if nothing is expected from it' }),
    received: z
      .array(
        z.object({ id: z.string(), name: z.string().nullable(), added: z.number().nullable(), isCounted: z.boolean() }),
      )
      .meta({ description: 'The last contents that were sent under its name, the newest first' }),
    otherLogins: z
      .array(z.object({ isPresent: z.boolean(), text: z.string().optional(), handIn: HandInSchema.optional() }))
      .optional()
      .meta({
        description:
          'The other fields describe the login that came last. These are the earlier ones, with their part in the delivery',
      }),
  })
  .meta({ id: 'RoomMachine' });
export type RoomMachineView = z.infer<typeof RoomMachineSchema>;

export const RoomSchema = z
  .object({
    machines: z.array(RoomMachineSchema),
    handIns: z
      .array(HandInCountSchema)
      .meta({ description: 'The count of the hand-out; without one, that of each label' }),
  })
  .meta({ id: 'Room' });
export type RoomView = z.infer<typeof RoomSchema>;
