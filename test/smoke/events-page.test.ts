// The reference must list every event that `--json` prints, with its fields. This reads them from the source of the commands.

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { documentedEvents, type JsonEvent } from '../harness/documented-events.ts';
import { ROOT } from '../tiers.ts';

/** Finds the names of events that are not written beside `event:`. A blank in a name is printed as `-`. */
const NAMED_ELSEWHERE: Record<string, RegExp> = {
  'src/cli/instance/run-cluster.ts': /(?<=#tellEnd\(')[^']+/g,
  'src/cli/service/service-command.ts': /(?<=printState\(')[^']+/g,
  'src/cli/peer/view/peer-warning.ts': /(?<=type === ')[^']+/g,
  'src/peer/discovery/cluster/own-cluster.ts': /(?<=')cluster (?:adopted|returned|ignored)(?=')/g,
};

/** Keys beside `event` that are not printed. */
const NOT_PRINTED = new Set(['text']);

const printed: JsonEvent[] = [
  ...globSync('src/cli/**/*.ts', { cwd: ROOT, exclude: ['**/*.test.ts', '**/testing'] }).flatMap((file) =>
    eventsIn(read(file)),
  ),
  ...Object.entries(NAMED_ELSEWHERE).flatMap(([file, pattern]) =>
    matches(read(file), pattern).map((name) => ({ name: name.replace(' ', '-'), fields: [] })),
  ),
];
const listed = documentedEvents(ROOT);

test('the page lists exactly the events that the commands print', () => {
  const names = (events: JsonEvent[]) => [...new Set(events.map(({ name }) => name))].sort();
  assert.deepEqual(names(listed), names(printed));
});

test('the page names the fields of each event', () => {
  assert.ok(printed.flatMap(({ fields }) => fields).length > 150);
  const incomplete = printed.filter(
    ({ name, fields }) => !listed.some((row) => row.name === name && fields.every((each) => row.fields.includes(each))),
  );
  assert.deepEqual(incomplete, []);
});

/** Returns the object literals whose `event` is a text, or a choice between texts. Fields that are spread into them are not seen. */
function eventsIn(source: string): JsonEvent[] {
  return [...source.matchAll(/\bevent: (?:[^,\n?]*\? )?'([\w-]+)'(?: : '([\w-]+)')?/g)].flatMap((match) => {
    const fields = keysAfter(source.slice(match.index + match[0].length)).filter((key) => !NOT_PRINTED.has(key));
    return match.slice(1).flatMap((name) => (name === undefined ? [] : [{ name, fields }]));
  });
}

/** Returns the remaining keys of an object literal, from the source text that follows one of its values. */
function keysAfter(rest: string): string[] {
  let depth = 0;
  let outermost = '';
  for (const character of rest) {
    if ('([{'.includes(character)) depth++;
    else if (')]}'.includes(character) && --depth < 0) break;
    else if (depth === 0) outermost += character;
  }
  return matches(outermost, /(?<=,\s*)\w+(?=\s*(?:[:,]|$))/g);
}

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

function matches(text: string, pattern: RegExp): string[] {
  return text.match(pattern) ?? [];
}
