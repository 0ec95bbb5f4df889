// Plays a story about entries. Its users take one step after the other, so the story always knows what they may expect.
// The peers' work overlaps these steps, and any peer may be closed or killed in the middle of one.

import { eventually } from '../scenario/checks.ts';
import type { Room } from '../scenario/room.ts';
import type { EntryStoryName } from '../scenario/story-names.ts';
import { Nightly } from './nightly.ts';
import { Original } from './original.ts';
import { Recipients } from './recipients/recipients.ts';
import { RepeatedUrl } from './repeated-url.ts';
import { type EntryStory, Steps } from './steps.ts';
import { Twins } from './twins.ts';

const STORIES = { nightly: Nightly, twins: Twins, original: Original, url: RepeatedUrl, recipients: Recipients };

export type EntryActionName = keyof (Nightly['actions'] &
  Twins['actions'] &
  Original['actions'] &
  RepeatedUrl['actions'] &
  Recipients['actions']);

/**
 * Any peer may close, be killed or lose power during a step. A command may then fail, but it must claim nothing false.
 * Beyond the checks of all stories, these must hold:
 *
 * - `false-success`: `--update` counts a machine only if it names its path, and that path has the files.
 *   `get --update`, `get URL` and `share` are judged by their own paths too.
 * - `no-update`, `second-copy`: the sender updates the first copy, unless the receiver has moved or removed it.
 * - `foreign-update`: no other sender does, even after delivering the same bytes.
 * - `late-refusal`, `wrong-cause`: an impossible update fails before a byte of it is uploaded, unless it must compare
 *   unlisted files. It names the cause.
 * - `not-private`: a stranger who knows the sha1 and the address gets nothing that the list calls private.
 * - `second-row`: a repeated command adds no row.
 * - `lost-original`: no removal deletes a file that the user has shared, even if it was a download first.
 * - `refusal`: a refused command changes neither the list nor a file.
 * - `cancelled`: a delivery to one more machine leaves the open one in force.
 *
 * @param only the names of the actions to use; by default the seed chooses some
 * @throws {Violation}
 */
export async function playEntryStory(room: Room, name: EntryStoryName, only?: readonly string[]): Promise<void> {
  const { world } = room;
  const { random } = world;
  const steps = new Steps(room);
  const story: EntryStory = new STORIES[name](room, steps);
  const all = random.shuffled(Object.keys(story.actions));
  // With only some kinds in each run, rare combinations of them become likely.
  const actions = only ?? all.slice(0, random.integer(2, all.length));
  const restartChance = random.pick([0, 0.3, 0.6]);
  await story.install?.();
  await room.startAll();
  await story.begin();
  for (let left = random.pick(story.lengths ?? [2, 3, 5, 8]); left > 0; left--) {
    const action = random.pick(actions);
    world.log('---', action);
    await (random.chance(restartChance) ? steps.withRestart(story.actions[action]) : story.actions[action]());
    await story.check();
  }
  world.log('---', 'the faults are over');
  await story.end();
  await story.check();
  await eventually(world, function* () {
    for (const { entries, machine } of room.users) {
      if (entries.lost) yield ['lost-entry', `${machine.name} no longer lists ${entries.lost}`];
    }
  });
}
