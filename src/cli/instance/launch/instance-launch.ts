import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { ClientAddresses, Launch } from '../../../api/launch-schemas.ts';
import type { FollowedList } from '../../../tracker/base/admission.ts';
import { ownInvocation } from '../../options/invocation.ts';
import { LAUNCH_VARIABLE, ownLaunch } from './own-launch.ts';

/** The tracker reads the further field itself, with `followedListOf`. */
type Told = Launch & { readonly followedList: FollowedList | undefined };

/** Returns how the instance in this process was started, as JSON. If `up` runs it, that is the command of `up`. */
export function launchOfInstance(
  command: CommandUnknownOpts,
  place: Pick<Launch, 'cluster' | 'data'>,
  clients: ClientAddresses,
  followedList: FollowedList | undefined,
): string {
  const own = ownLaunch(ownInvocation(command), place);
  const told = process.env[LAUNCH_VARIABLE];
  if (told === undefined) return JSON.stringify({ ...own, clients, followedList } satisfies Told);
  const parent = JSON.parse(told) as Launch;
  // Only this process knows its own options in that form.
  const up = parent.up && { ...parent.up, instanceOptions: parent.up.instanceOptions && own.options };
  return JSON.stringify({ ...parent, data: own.data, up, clients, followedList } satisfies Told);
}
