// The answers to hand-outs, and the machines that have handed nothing in.

import { z } from 'zod';
import { bytes, count, LackSchema } from '../field-schemas.ts';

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
