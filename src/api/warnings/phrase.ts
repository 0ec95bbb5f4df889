import type { Member } from '../schemas.ts';

/** Text in which names and commands stay apart from the words, so that a page can mark them. */
export type Phrase = readonly (string | { readonly name: string } | { readonly command: string })[];

/** A template tag that joins words and phrases. */
export function phrase(words: TemplateStringsArray, ...values: readonly (Phrase | string | number)[]): Phrase {
  const parts = words.flatMap((word, i) => {
    const value = values[i] ?? '';
    return typeof value === 'object' ? [word, ...value] : [word, String(value)];
  });
  return parts.filter((part) => part !== '');
}

export function command(text: string): Phrase {
  return [{ command: text }];
}

export function named(member: Member): Phrase {
  return [{ name: nameOf(member) }];
}

export function joined(phrases: readonly Phrase[], separator: string): Phrase {
  return phrases.flatMap((each, i) => (i === 0 ? each : [separator, ...each]));
}

/** Returns the phrase as the beginning of a sentence. The name etcd is never written with a capital. */
export function capitalized(parts: Phrase): Phrase {
  const [first, ...rest] = parts;
  if (typeof first !== 'string' || first.startsWith('etcd')) return parts;
  return [first[0].toUpperCase() + first.slice(1), ...rest];
}

/** Returns the phrase for a terminal, with its commands in backticks. */
export function plainText(parts: Phrase): string {
  const texts = parts.map((part) => {
    if (typeof part === 'string') return part;
    return 'name' in part ? part.name : `\`${part.command}\``;
  });
  return texts.join('');
}

/** Returns the member's name, or its id if it has never sent its name. */
export function nameOf({ name, id }: Member): string {
  return name === '' ? id : name;
}

/** Hexadecimal digits of a state hash: enough to see that two differ. */
const SHORT_HASH = 8;

export function shortHash({ stateHash }: Member): string {
  return stateHash.slice(0, SHORT_HASH) || '-';
}
