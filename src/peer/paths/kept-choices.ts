// An entry remembers what its last share has left out, so that a correction leaves out the same.

import type { PeerContent } from '../content/peer-content.ts';
import type { SourceChoices } from '../disk/tree/source.ts';

/** `sha1` is the version that was made with these choices. Those of any other version are unknown. */
export type KeptChoices = Partial<Record<'sent' | 'shared', SourceChoices & { readonly sha1: string }>>;

/** Returns undefined if they are unknown, for example because release 0.5.0 has made this version. */
export function choicesOf(kept: KeptChoices | undefined, content: PeerContent): SourceChoices | undefined {
  const choices = kept?.[kindOf(content)];
  return choices?.sha1 === content.sha1 ? choices : undefined;
}

export function withChoices(kept: KeptChoices | undefined, content: PeerContent, choices: SourceChoices): KeptChoices {
  const { exclude = [], followLinks } = choices;
  // Two commands for the same files have one delivery. A pattern of the first may be meant for a file that comes later.
  const earlier = choicesOf(kept, content)?.exclude?.filter((pattern) => !exclude.includes(pattern)) ?? [];
  return { ...kept, [kindOf(content)]: { sha1: content.sha1, exclude: [...earlier, ...exclude], followLinks } };
}

function kindOf({ sent }: PeerContent): keyof KeptChoices {
  return sent ? 'sent' : 'shared';
}
