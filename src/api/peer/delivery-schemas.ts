// The machines that lack a delivery, and those that have handed nothing in.

import { z } from 'zod';
import { count } from './field-schemas.ts';

const machine = { id: z.string(), name: z.string() };

export const DeliverySchema = z
  .object({
    to: z.array(z.string()),
    toNames: z
      .array(z.string())
      .optional()
      .meta({ description: 'If `to` has addresses: the same list, with the names of the machines that they mean' }),
    replaces: z.string().optional().meta({
      description: 'For an update: the path from which this name last went to such targets, if that is another one',
    }),
    mode: z.enum(['plain', 'update', 'mirror', 'keep-edits', 'follow']),
    state: z.enum(['open', 'held', 'complete', 'declined', 'expired', 'withdrawn']).meta({
      description:
        '`held`: nothing is offered now, and `missing` says why. `complete`: all machines that were seen so far have it. `declined`: each that lacks it has declined. These two turn `open` again if one of `awaited` comes',
    }),
    until: z.number().nullable().meta({ description: 'When it expires, Unix time in milliseconds; null for `follow`' }),
    done: count,
    total: count.meta({ description: 'Machines. A target that nobody answers to counts as one' }),
    missing: z.array(z.object({ ...machine, reason: z.string() })),
    remarks: z.array(z.object({ ...machine, text: z.string() })).meta({
      description: 'What is unexpected about served machines. Each text continues a sentence after the name',
    }),
    awaited: z
      .object({ labels: z.array(z.string()), names: z.array(z.string()) })
      .optional()
      .meta({
        description:
          'Only while it is complete or declined: who still gets it before it expires. These are any machine with one of the labels, and the named machines, which have not been seen lately',
      }),
  })
  .meta({ id: 'Delivery' });
export type DeliveryView = z.infer<typeof DeliverySchema>;

export const HandInsSchema = z
  .object({
    labels: z.array(
      z.object({
        label: z.string(),
        since: z
          .number()
          .nullable()
          .meta({ description: 'When the oldest listed file came, Unix time in milliseconds' }),
        done: count.meta({ description: 'Machines from which the list has a whole content of `send`' }),
        total: count.meta({ description: 'Machines that were seen with this label in the last 8 days' }),
        missing: z.array(z.object({ name: z.string(), reason: z.string() })),
      }),
    ),
  })
  .meta({ id: 'HandIns' });
export type HandInsView = z.infer<typeof HandInsSchema>;
