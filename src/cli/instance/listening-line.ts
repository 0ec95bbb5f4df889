import { z } from 'zod';

/** The JSON line that an instance prints when it is ready, with its ports and addresses. */
export const ListeningSchema = z.object({
  event: z.literal('listening'),
  clientPort: z.int(),
  memberPort: z.int(),
  pid: z.int(),
  cluster: z.string(),
  name: z.string(),
  hosts: z.array(z.string()),
  data: z.string(),
  private: z.boolean(),
});
export type Listening = z.infer<typeof ListeningSchema>;
