// Programs that were written for a release keep working, so no command, option, route or field may disappear.
// The last release passed these tests too, so its promises include those of all earlier ones.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { ROOT } from '../tiers.ts';
import { type Age, mixedPeers } from './mixed-peers.ts';
import { LAST_RELEASE, programOf, sourceOf } from './releases.ts';

const LIBRARY_TYPES = 'src/peer/control/peer-control.ts';

function assertKept(before: Iterable<string>, now: Iterable<string>): void {
  const promised = new Set(before);
  assert.ok(promised.size > 10, 'the promises of the release were not found');
  assert.deepEqual([...promised.difference(new Set(now))], []);
}

test(`every command and option of ${LAST_RELEASE.version} still exists`, async () => {
  assertKept(await commandLinesOf(await sourceOf(LAST_RELEASE)), await commandLinesOf(ROOT));
});

test(`the tracker's API still has every route, parameter and field of ${LAST_RELEASE.version}`, async () => {
  await using old = await startSwarmkeeper({ program: await programOf(LAST_RELEASE) });
  await using tracker = await startSwarmkeeper();
  assertKept(await apiAt(old.url), await apiAt(tracker.url));
});

test(`the peer's API still has every route, parameter and field of ${LAST_RELEASE.version}`, async (t) => {
  await using peers = await mixedPeers(t, LAST_RELEASE);
  const apiOf = async (machine: Age) => {
    const peer = peers.run(machine, 'peer', '--api-port', '0', '--downloads', peers.stage.path('in'));
    const { apiPort } = await peer.until('it listens', () => peer.jsonLines.find((line) => line.apiPort));
    return await apiAt(`http://127.0.0.1:${apiPort}`);
  };
  assertKept(await apiOf('old'), await apiOf('new'));
});

test(`the library still has every type, method and field of ${LAST_RELEASE.version}`, async () => {
  await using folder = await temporaryFolder();
  const old = join(await sourceOf(LAST_RELEASE), LIBRARY_TYPES);
  const names = Array.from(
    readFileSync(old, 'utf8').matchAll(/^export (?:interface|type) (\w+) /gm),
    ([, name]) => name,
  );
  assert.ok(names.includes('PeerControl'));
  const lines = [
    `import type * as Old from ${JSON.stringify(old)};`,
    `import type * as New from ${JSON.stringify(join(ROOT, LIBRARY_TYPES))};`,
    ...names.map((name) => `export type ${name} = Pick<New.${name}, keyof Old.${name}>;`),
  ];
  writeFileSync(join(folder.path, 'kept.mts'), lines.join('\n'));
  const tsc = [join(ROOT, 'node_modules/typescript/bin/tsc'), '--noEmit', '--allowImportingTsExtensions'];
  const { status, stdout } = spawnSync(process.execPath, [...tsc, '--target', 'esnext', 'kept.mts'], {
    cwd: folder.path,
    encoding: 'utf8',
  });
  assert.equal(status, 0, stdout);
});

/** Returns a line for each command and each of its options, such as `swarmkeeper get --follow`. */
async function commandLinesOf(source: string): Promise<string[]> {
  const { createProgram } = await import(join(source, 'src/cli/program.ts'));
  const linesOf = (command: CommandUnknownOpts, name: string): string[] => [
    name,
    ...command.options.flatMap(({ short, long }) => [short, long].filter(Boolean).map((flag) => `${name} ${flag}`)),
    ...command.commands.flatMap((inner) => linesOf(inner, `${name} ${inner.name()}`)),
  ];
  return linesOf(await createProgram(), 'swarmkeeper');
}

/** Returns a line for each route of an API, and for each parameter, field and named value in its requests and replies. */
async function apiAt(url: string): Promise<string[]> {
  const { paths, components } = await (await fetch(`${url}/api/v1/openapi.json`)).json();
  function* namesIn(node: unknown, way: string): Generator<string> {
    if (typeof node !== 'object' || node === null) return;
    for (const [key, value] of Object.entries(node)) {
      if (key === '$ref') yield* namesIn(components.schemas[value.split('/').at(-1)], way);
      else if (key === 'enum' || key === 'const' || key === 'name')
        yield* [value].flat().map((name) => `${way} ${name}`);
      else if (key === 'properties' || key === 'responses') yield* entriesIn(value, way);
      else yield* namesIn(value, way);
    }
  }
  function* entriesIn(entries: object, way: string): Generator<string> {
    for (const [name, value] of Object.entries(entries)) {
      yield `${way} ${name}`;
      yield* namesIn(value, `${way} ${name}`);
    }
  }
  return Object.entries<object>(paths).flatMap(([path, methods]) => [...entriesIn(methods, path)]);
}
