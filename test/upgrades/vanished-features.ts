/** Something that programs rely on: its kind, what contains it, and its own name. For example `command`, `get`, `--follow`. */
export type Feature = readonly string[];

/** Returns the features that are gone. If a command or route is gone, its options and fields are not listed too. */
export function vanished(promised: readonly Feature[], present: readonly Feature[]): Feature[] {
  const kept = new Set(present.map(keyOf));
  const gone = new Map(promised.filter((each) => !kept.has(keyOf(each))).map((each) => [keyOf(each), each]));
  return [...gone.values()].filter((feature) => !gone.has(keyOf(feature.slice(0, -1))));
}

/** Returns the features that no upgrade step of the changelog's newest section names. */
export function unannounced(features: readonly Feature[], changelog: string): string[] {
  const steps = upgradeSteps(changelog).map(codeWordsOf);
  const isNamed = (feature: Feature) => steps.some((words) => namesOf(feature).every((name) => words.has(name)));
  return features.filter((feature) => !isNamed(feature)).map(keyOf);
}

/** Many commands share an option's name, so a step must name the command too. The same holds for a method and its route. */
function namesOf([kind, ...names]: Feature): readonly string[] {
  if (kind === 'command') return names;
  if (kind === 'route' && names.length === 2) return [names[0], names[1].toUpperCase()];
  return names.slice(-1);
}

/** Returns each paragraph and each item of a list. */
function upgradeSteps(changelog: string): string[] {
  const [, newest] = changelog.split(/^## /m);
  const upgrading = newest.split(/^### /m).find((section) => section.startsWith('Upgrading'));
  return upgrading?.split(/\n(?=\n|- )/) ?? [];
}

/** Only words in backticks count, because many names are ordinary words too. */
function codeWordsOf(step: string): Set<string> {
  return new Set(step.match(/`[^`]+`/g)?.flatMap((code) => code.slice(1, -1).split(/\s+/)));
}

function keyOf(feature: Feature): string {
  return feature.join(' ');
}
