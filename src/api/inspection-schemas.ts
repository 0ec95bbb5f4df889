// The part of schemas.ts that shows the cluster at work: the counters of its members, their agreement, and the rows of the tables.

import { z } from 'zod';
import { count } from './number-schemas.ts';

const MemberActivitySchema = z.object({
  id: z.string(),
  multicastRequests: count.meta({ description: 'Requests that it has received by multicast since it started' }),
  multicastReplies: count.meta({ description: 'Its replies to them, except those that waited for an election' }),
  prepareIndex: count.meta({ description: 'The last log entry that it has received; 0 if etcd keeps the log' }),
  readyIndex: count.meta({ description: 'The last log entry on its disk; 0 if etcd keeps the log' }),
  commitIndex: count.meta({ description: 'The last log entry that it knows to be committed' }),
});
export type MemberActivity = z.infer<typeof MemberActivitySchema>;

export const ClusterActivitySchema = z
  .object({
    members: z.array(MemberActivitySchema).meta({
      description: 'An instance is missing if it is dead, or did not answer promptly',
    }),
  })
  .meta({ id: 'ClusterActivity' });
export type ClusterActivity = z.infer<typeof ClusterActivitySchema>;

const MemberAgreementSchema = z.object({
  id: z.string(),
  index: count.meta({ description: 'The log entry after which the state hashes were compared' }),
  data: z.enum(['same', 'different', 'unknown']).meta({
    description: 'It is unknown while the instance loads its data, or if one of the two is far behind',
  }),
});

export const AgreementSchema = z
  .object({ members: z.array(MemberAgreementSchema).meta({ description: 'The other living instances' }) })
  .meta({ id: 'Agreement' });
export type Agreement = z.infer<typeof AgreementSchema>;

export const TableRowsSchema = z
  .object({
    columns: z.array(z.string()),
    rows: z.array(z.array(z.string())).meta({
      description: 'In the order of the primary key. All values are text, because IDs have up to 62 bits',
    }),
    next: z.string().nullable().meta({ description: 'Pass it as `after` for the next page; null on the last' }),
    total: count.nullable().meta({ description: 'The matching rows; null if there are more than 100,000' }),
    appliedIndex: count.meta({ description: 'The last log entry in the file' }),
    ageMs: count.meta({ description: 'For how long the file has lacked committed changes; 0 if it is current' }),
  })
  .meta({ id: 'TableRows' });
export type TableRows = z.infer<typeof TableRowsSchema>;
