// The codes that two users compare when one of them sends privately without a key.

import { z } from 'zod';
import { Sha1Schema } from '../../schemas.ts';

const machine = {
  name: z.string().meta({ description: 'Of the other machine, as it claims' }),
  host: z.string(),
  code: z.string().meta({ description: 'Such as `1234 5678`' }),
};

export const CodesSchema = z
  .object({
    toConfirm: z.array(z.object({ id: z.string(), sha1: Sha1Schema, ...machine })).meta({
      description: 'The machines that this peer sends to. Each learns nothing until `confirmCode` admits it',
    }),
    incoming: z.array(z.object(machine)).meta({
      description: 'The machines that want to send to this one. An offer follows once their user confirms the code',
    }),
  })
  .meta({ id: 'Codes' });
export type CodesView = z.infer<typeof CodesSchema>;

export const CodeParamsSchema = z.object({ id: z.string().max(100) });

export const CodeAnswerSchema = z.strictObject({
  isSame: z.boolean().meta({ description: 'Whether the machine that the user means shows this code' }),
});
