/**
 * How the content gets from the publisher to the others.
 * - `get`: one version, which they fetch.
 * - `copies`: they fetch each version beside the earlier ones.
 * - `update`, `follow`: `get --update`; `share --watch` with `get --follow`.
 * - `offer`, `send`: `share --to`; `send`.
 */
const TRANSFER_STORIES = ['get', 'copies', 'update', 'follow', 'offer', 'send'] as const;
/** See `../entries/`. */
const ENTRY_STORIES = ['nightly', 'twins', 'original', 'url', 'recipients'] as const;
export const STORIES = [...TRANSFER_STORIES, ...ENTRY_STORIES];

export type TransferStoryName = (typeof TRANSFER_STORIES)[number];
export type EntryStoryName = (typeof ENTRY_STORIES)[number];
export type StoryName = TransferStoryName | EntryStoryName;

export function isEntryStory(name: StoryName): name is EntryStoryName {
  return ENTRY_STORIES.some((each) => each === name);
}

/** `recipients` has the most combinations, so it gets three seeds in thirteen. */
const ROTATION: readonly StoryName[] = [...STORIES, 'recipients', 'recipients'];

export function storyOf(seed: number): StoryName {
  return ROTATION[seed % ROTATION.length];
}
