// A collection of hand-ins as the API, the pages and `list` show it.

import { readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { type Lack, lacksInWords } from '../../peer/base/lacks.ts';
import { REPLACED_ENDING } from '../../peer/disk/replaced-names.ts';
import { pathOf } from '../base/listed-entries.ts';
import { type Answerer, type Collection, type HandInState, hasArrived, stateOf } from './hand-ins.ts';

/** `HandInCountSchema` describes the fields. */
export interface HandInCount {
  readonly label?: string | undefined;
  readonly handOut: { readonly id: string; readonly name: string; readonly path: string };
  readonly since: number;
  readonly done: number;
  readonly total: number;
  readonly missing: { readonly name: string; readonly reason: string }[];
  readonly unchanged?: string[] | undefined;
}

/** `AnswersSchema` describes the fields. */
export interface ListedAnswer {
  readonly id: string;
  readonly from: string;
  readonly path: string;
  readonly size: number | null;
  readonly added: number | null;
  readonly hasArrived: boolean;
  readonly lacks?: Lack[] | undefined;
  readonly isUnchanged: boolean;
}

const REASONS: Readonly<Record<Exclude<HandInState, 'done'>, string>> = {
  none: 'has handed in nothing',
  offered: 'its offer waits for you to accept it',
  incomplete: 'its file has not arrived whole',
  ambiguous: 'several machines have this name',
};

export function countOf({ handOut, label, answerers }: Collection): HandInCount {
  const states = answerers.map((each) => ({ ...each, ...stateOf(each) }));
  const missing = states.flatMap(({ name, state, handIns }) =>
    state === 'done' ? [] : { name, reason: reasonOf(state, handIns) },
  );
  const unchanged = states.filter(({ isUnchanged }) => isUnchanged).map(({ name }) => name);
  return {
    ...(label !== undefined && { label }),
    handOut: { id: handOut.id, name: basename(handOut.path), path: handOut.path },
    since: handOut.since,
    done: states.length - missing.length,
    total: states.length,
    missing,
    ...(unchanged.length > 0 && { unchanged }),
  };
}

function reasonOf(state: keyof typeof REASONS, handIns: Answerer['handIns']): string {
  const lacks = handIns.map(({ content }) => lacksInWords(content?.lacks)).find(Boolean);
  return state === 'incomplete' && lacks ? `its answer ${lacks}` : REASONS[state];
}

/** By machine. */
export function answersOf({ answerers }: Collection): ListedAnswer[] {
  // Namesakes share their ambiguous files.
  const handIns = new Set(answerers.flatMap((each) => each.handIns));
  return [...handIns].flatMap(({ from, isUnchanged = false, content }) => {
    if (!content) return [];
    const { id = content.sha1, size, added, lacks } = content;
    const about = { hasArrived: hasArrived(content), isUnchanged };
    return { id, from, path: pathOf(content), size, added, ...about, ...(lacks && { lacks }) };
  });
}

/** Returns the folders in which later hand-ins have kept the replaced files of each answer, by its ID. */
export async function earlierVersionsOf(answers: readonly ListedAnswer[]): Promise<Map<string, string[]>> {
  const found = new Map<string, string[]>();
  for (const [folder, some] of Map.groupBy(answers, ({ path }) => dirname(path))) {
    // The user may have moved the folder, and the answer says so.
    const names = await readdir(folder).catch((): string[] => []);
    const replaced = Map.groupBy(
      names.filter((name) => REPLACED_ENDING.test(name)),
      (name) => name.replace(REPLACED_ENDING, ''),
    );
    for (const { id, path } of some)
      found.set(
        id,
        (replaced.get(basename(path)) ?? []).map((name) => join(folder, name)),
      );
  }
  return found;
}
