import { basics } from './groups/basics.ts';
import { cluster } from './groups/cluster.ts';
import { copying } from './groups/copying.ts';
import { peer } from './groups/peer.ts';
import { publishing } from './groups/publishing.ts';
import { torrents } from './groups/torrents.ts';
import { tracker } from './groups/tracker.ts';
import { users } from './groups/users.ts';
import type { Group } from './job.ts';

export const GROUPS = {
  basics,
  copying,
  torrents,
  peer,
  tracker,
  users,
  publishing,
  cluster,
} satisfies Record<string, Group>;
