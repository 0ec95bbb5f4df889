// The machines that lack a delivery.

import { z } from 'zod';
import { count } from '../field-schemas.ts';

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
    copyNames: z.array(z.string()).optional().meta({
      description:
        'Only for a new class: what its copies are called on the machines where an earlier class has the name',
    }),
    answerTo: z.string().optional().meta({ description: 'Only for a hand-in: the ID of its hand-out' }),
    isUnchanged: z.boolean().optional().meta({
      description: 'With `answerTo`: it has the same files as the hand-out, or as that part of it',
    }),
    mode: z.enum(['plain', 'update', 'mirror', 'keep-edits', 'follow']),
    state: z.enum(['open', 'held', 'complete', 'incomplete', 'declined', 'expired', 'withdrawn']).meta({
      description:
        '`held`: nothing is offered now, and `missing` says why. `complete`: all machines that were seen so far have it. `incomplete`: it has reached them, but a copy lacks a file, link or folder. `declined`: each that lacks it has declined. These three turn `open` again if one of `awaited` comes',
    }),
    until: z.number().nullable().meta({ description: 'When it expires, Unix time in milliseconds; null for `follow`' }),
    needsConfirmation: z.boolean().optional().meta({
      description:
        'It is private and has no key: see `codes` of the peer. It expires as soon as no machine is at work or being asked',
    }),
    done: count,
    total: count.meta({ description: 'Machines. A target that nobody answers to counts as one' }),
    missing: z.array(z.object({ ...machine, reason: z.string() })),
    remarks: z.array(z.object({ ...machine, text: z.string() })).meta({
      description: 'What is unexpected about served machines. Each text continues a sentence after the name',
    }),
    awaited: z
      .object({ labels: z.array(z.string()) })
      .optional()
      .meta({
        description:
          'Only while it is complete or declined: any machine with one of these labels still gets it before it expires',
      }),
  })
  .meta({ id: 'Delivery' });
export type DeliveryView = z.infer<typeof DeliverySchema>;
