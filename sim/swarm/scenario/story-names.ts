/**
 * How the content gets from the publisher to the others.
 * - `get`: one version, which they fetch.
 * - `copies`: they fetch each version beside the earlier ones.
 * - `update`, `follow`: `get --update`; `share --watch` with `get --follow`.
 * - `offer`, `send`: `share --to`; `send`.
 */
const STORIES = ['get', 'copies', 'update', 'follow', 'offer', 'send'] as const;
export type StoryName = (typeof STORIES)[number];

export function storyOf(seed: number): StoryName {
  return STORIES[seed % STORIES.length];
}
