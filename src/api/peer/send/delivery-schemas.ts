// The machines that lack a delivery, and those that have handed nothing in.

import { z } from 'zod';
import { bytes, count, LackSchema } from '../field-schemas.ts';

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

export const HandOutIdSchema = z.string().regex(/^[0-9a-f]{32}$/);

export const HandInCountSchema = z
  .object({
    label: z.string().optional().meta({ description: 'Only if it counts the machines of one label' }),
    handOut: z.object({ id: HandOutIdSchema, name: z.string(), path: z.string() }),
    since: z.number().meta({ description: 'When the hand-out began, Unix time in milliseconds' }),
    done: count.meta({ description: 'Machines whose answers have all arrived, and lack no file' }),
    total: count.meta({
      description: 'Machines from which an answer is expected. The logins of one machine count once',
    }),
    missing: z.array(z.object({ name: z.string(), reason: z.string() })),
    unchanged: z
      .array(z.string())
      .optional()
      .meta({ description: 'The machines among `done` that have only sent the hand-out back as it came' }),
  })
  .meta({ id: 'HandInCount' });
export type HandInCountView = z.infer<typeof HandInCountSchema>;

export const HandInsSchema = z
  .object({
    labels: z.array(HandInCountSchema.extend({ label: z.string() })).meta({
      description: 'For each label that has answered: its count for the hand-out that it answered last',
    }),
    handOuts: z.array(HandInCountSchema).meta({ description: 'Each hand-out that has an answer, the latest first' }),
  })
  .meta({ id: 'HandIns' });
export type HandInsView = z.infer<typeof HandInsSchema>;

export const HandOutParamsSchema = z.object({ id: HandOutIdSchema });

export const AnswersSchema = HandInCountSchema.extend({
  answers: z.array(
    z.object({
      id: z.string().meta({ description: 'Of the received item' }),
      from: z.string(),
      path: z.string(),
      size: bytes.nullable(),
      added: z.number().nullable(),
      hasArrived: z.boolean().meta({ description: 'All that was sent is here. It may still lack something' }),
      lacks: z.array(LackSchema).optional().meta({ description: 'An answer that lacks a file does not count' }),
      isUnchanged: z.boolean(),
      earlierIn: z.array(z.string()).meta({ description: 'The folders with the files that it has replaced' }),
    }),
  ),
  classes: z.array(HandInCountSchema).meta({ description: 'The hand-outs of the same path, the latest first' }),
}).meta({ id: 'Answers' });
export type AnswersView = z.infer<typeof AnswersSchema>;
