import { join } from 'node:path';
import { isDeletedName } from '../deleted-names.ts';
import { originalsOf } from './editor-copies.ts';
import { ownExclusions, patternsOf, stillRemembered } from './exclusions.ts';
import { GitPatterns } from './git-patterns.ts';
import { isOwnName } from './own-names.ts';
import type { Exclusions, Source, SourceChoices } from './source.ts';
import { Ticks } from './ticks.ts';
import { nameIn } from './typed-patterns.ts';

/** Lists what is not shared of its folder, in the syntax of `.gitignore`. */
export const IGNORE_FILE = '.swarmkeeperignore';

/** The patterns of `--exclude`, or those of one ignore file. */
interface Level {
  readonly reason: 'excluded' | 'ignored';
  /** The number of names in the path of the folder that the patterns are relative to. */
  readonly depth: number;
  readonly patterns: GitPatterns;
}

type Unwanted = Level['reason'] | 'excluded-before';

/** The patterns that hold in one folder. Ticks decide first, then as in git the command line, and then the nearest ignore file. */
export class IgnoreRules {
  /** In the order of their precedence. */
  readonly #levels: readonly Level[];
  readonly #ticks: Ticks | undefined;
  /** Those of earlier commands. Any of them can exclude a path, whatever the others say. */
  readonly #remembered: readonly IgnoreRules[];

  /** Returns the rules of a shared folder before its ignore file is read. @param root its absolute path */
  static of(root: string, choices: SourceChoices): IgnoreRules {
    const remembered = stillRemembered(choices).map((set) => IgnoreRules.#ofSet(set, []));
    return IgnoreRules.#ofSet(ownExclusions(choices, root), remembered);
  }

  static #ofSet({ root, exclude, ticks }: Exclusions, remembered: readonly IgnoreRules[]): IgnoreRules {
    const levels: Level[] =
      exclude.length > 0 ? [{ reason: 'excluded', depth: 0, patterns: patternsOf(exclude, root) }] : [];
    return new IgnoreRules(levels, ticks.length > 0 ? new Ticks(ticks) : undefined, remembered);
  }

  private constructor(levels: readonly Level[], ticks: Ticks | undefined, remembered: readonly IgnoreRules[]) {
    this.#ticks = ticks;
    this.#levels = levels;
    this.#remembered = remembered;
  }

  /**
   * Returns why an entry of this folder is left out; undefined if it is not.
   * @param path inside the shared folder
   * @param mayBeFolder true also for a link that has yet to be followed
   */
  test(path: readonly string[], isFolder: boolean, mayBeFolder = isFolder): Unwanted | undefined {
    const reason = this.#testOwn(path, isFolder, mayBeFolder);
    if (reason || this.#remembered.length === 0) return reason;
    return this.#remembered.some((rules) => rules.test(path, isFolder, mayBeFolder)) ? 'excluded-before' : undefined;
  }

  /** An editor's copy stays with its original, unless it has a pattern or a tick of its own. */
  #testOwn(path: readonly string[], isFolder: boolean, mayBeFolder: boolean): Level['reason'] | undefined {
    const verdict = this.#verdictOn(path, isFolder, mayBeFolder);
    if (verdict !== undefined || isFolder) return verdict || undefined;
    const originals = originalsOf(path.at(-1)!);
    if (originals.length === 0 || this.#ticks?.has(path.join('/'))) return undefined;
    return originals.map((name) => this.#verdictOn(path.with(-1, name), false, false)).find(Boolean) || undefined;
  }

  /** Returns false if a pattern with `!` brings the path back, and undefined if nothing decides. */
  #verdictOn(path: readonly string[], isFolder: boolean, mayBeFolder: boolean): Level['reason'] | false | undefined {
    const isTicked = this.#isTicked(path, mayBeFolder);
    if (isTicked === false) return 'excluded';
    for (const level of this.#levels) {
      const isIgnored = level.patterns.ignores(textOf(path, level, isFolder));
      if (isIgnored && isTicked && level.reason === 'excluded') continue;
      if (isIgnored !== undefined) return isIgnored && level.reason;
    }
    return undefined;
  }

  /** Returns the rules inside a folder that is not left out. @param listed the patterns of its ignore file, if it has one */
  inside(folder: readonly string[], listed: readonly string[] | undefined): IgnoreRules {
    const levels = this.#levels.map((level) => {
      // An excluded folder is entered only for its ticked entries. The others stay excluded.
      if (level.reason === 'excluded') return level;
      const path = textOf(folder, level, true);
      if (folder.length === level.depth || !level.patterns.ignores(path)) return level;
      // Other patterns have brought the folder back. These would still ignore everything in it.
      return { ...level, patterns: level.patterns.sparing(path) };
    });
    if (listed !== undefined) {
      const patterns = GitPatterns.of(listed);
      levels.splice(levels[0]?.reason === 'excluded' ? 1 : 0, 0, { reason: 'ignored', depth: folder.length, patterns });
    }
    return new IgnoreRules(levels, this.#ticks, this.#remembered);
  }

  #isTicked(path: readonly string[], mayBeFolder: boolean): boolean | undefined {
    if (!this.#ticks) return undefined;
    const text = path.join('/');
    return (mayBeFolder && this.#ticks.hasTickedBelow(text)) || this.#ticks.at(text);
  }
}

/** Returns a function that says whether the scan would leave out a path by its name, without disk access. */
export function ignoreRules(
  source: Pick<Source, 'folder' | 'name' | 'choices' | 'ignoreFiles' | 'leftOut'>,
): (path: readonly string[], isFolder: boolean) => boolean {
  const listed = new Map(source.ignoreFiles.map(({ folder, patterns }) => [folder.join('/'), patterns]));
  const top = IgnoreRules.of(join(source.folder, source.name), source.choices);
  const known = new Map<string, IgnoreRules>();
  // A data folder changes all the time, and so does an item while it arrives.
  const kept = source.leftOut.filter(({ reason }) => reason === 'own-data' || reason === 'received');
  const own = new Set(kept.map(({ path }) => path));
  return (path, isFolder) => {
    let rules = top;
    return path.some((name, depth) => {
      const folder = path.slice(0, depth);
      const key = folder.join('/');
      if (own.has(key)) return true;
      rules = known.get(key) ?? rules.inside(folder, listed.get(key));
      known.set(key, rules);
      if (isOwnName(name) || isDeletedName(name)) return true;
      return rules.test([...folder, name], isFolder || depth < path.length - 1) !== undefined;
    });
  };
}

/**
 * Returns whether `--exclude` matches the shared file or folder itself, as in `share * --exclude private`. Patterns that
 * pick files out of a folder (`*`, `!*.jpg`) do not exclude that folder.
 */
export function excludesItself(
  { folder, name }: Pick<Source, 'folder' | 'name'>,
  isFolder: boolean,
  exclude: readonly string[],
): boolean {
  if (isFolder && exclude.some((pattern) => pattern.startsWith('!'))) return false;
  const names = exclude.flatMap((pattern) => nameIn(folder, pattern));
  return name !== '' && IgnoreRules.of('', { exclude: names }).test([name], isFolder) !== undefined;
}

function textOf(path: readonly string[], { depth }: Level, isFolder: boolean): string {
  return path.slice(depth).join('/') + (isFolder ? '/' : '');
}
