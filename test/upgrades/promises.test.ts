// A program that follows the last release's user docs keeps working. Whatever vanishes needs an upgrade step in the changelog.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, type TestContext, test } from 'node:test';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { createSelfSigned } from '../../src/api/tls/self-signed.ts';
import { documentedEvents } from '../harness/documented-events.ts';
import { SWARMKEEPER, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { ROOT } from '../tiers.ts';
import { type Age, mixedPeers } from './mixed-peers.ts';
import { LAST_RELEASE, programOf, sourceOf } from './releases.ts';
import { type Feature, unannounced, vanished } from './vanished-features.ts';

const LIBRARY_TYPES = 'src/sharing/base/peer-control.ts';
const RELEASED_TYPES = 'src/peer/control/peer-control.ts';
const CHANGELOG = readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8');

describe(`compared with ${LAST_RELEASE.version}`, () => {
  let promised: Feature[];
  let present: Feature[];
  before(async () => {
    [promised, present] = await Promise.all([
      featuresOf(await sourceOf(LAST_RELEASE), await programOf(LAST_RELEASE)),
      featuresOf(ROOT, SWARMKEEPER),
    ]);
  });

  test('no command, option, event, metric or route of the tracker vanishes without an upgrade step', () => {
    assert.deepEqual(unannounced(vanished(promised, present), CHANGELOG), []);
  });

  test("no route of the peer's API vanishes without an upgrade step", async (t) => {
    const { old, now } = await peerRoutes(t);
    assert.ok(old.length > 100, 'the routes of the release were not found');
    assert.deepEqual(unannounced(vanished(old, now), CHANGELOG), []);
  });

  test("no type or member of the library's types vanishes without an upgrade step", async () => {
    assert.deepEqual(unannounced(await vanishedFromLibrary(join(ROOT, LIBRARY_TYPES)), CHANGELOG), []);
  });

  const losses: [Feature, string][] = [
    [['command', 'step-down'], '`step-down`'],
    [['command', 'tracker', '--interval'], '`tracker --interval`'],
    [['event', 'seeding'], '`seeding`'],
    [['event', 'listening', 'clientPort'], '`clientPort` of `listening`'],
    [['metric', 'swarmkeeper_has_master'], '`swarmkeeper_has_master`'],
    [['metric', 'swarmkeeper_certificate_problem'], '`swarmkeeper_certificate_problem`'],
    [['route', '/api/v1/cluster'], '`GET /api/v1/cluster`'],
    [['route', '/api/v1/cluster', 'get', '200', 'term'], 'The field `term`'],
  ];
  for (const [lost, mention] of losses) {
    test(`the loss of "${lost.join(' ')}" fails, unless an upgrade step of the newest section names it`, () => {
      const remaining = promised.filter((feature) => lost.some((word, i) => feature[i] !== word));
      const gone = vanished(promised, remaining);
      const step = `- ${mention} is gone.\n`;
      const upgrading = '### Upgrading from 1.0.0\n\n- `up`, `--port` and `/api/v1/cluster/step-down` differ.\n';
      assert.deepEqual(unannounced(gone, `# Changes\n\n## 2.0.0\n\n${upgrading}${step}`), []);
      for (const rest of ['', `\n### New\n\n${step}`, `\n## 1.0.0\n\n### Upgrading from 0.9.0\n\n${step}`]) {
        assert.deepEqual(unannounced(gone, `# Changes\n\n## 2.0.0\n\n${upgrading}${rest}`), [lost.join(' ')]);
      }
    });
  }

  test('the loss of a type or a method of the library is found', async () => {
    await using folder = await temporaryFolder();
    const smaller = join(folder.path, 'smaller.mts');
    const old = JSON.stringify(join(await sourceOf(LAST_RELEASE), RELEASED_TYPES));
    writeFileSync(smaller, `export type PeerControl = Omit<import(${old}).PeerControl, 'share'>;`);
    const gone = unannounced(await vanishedFromLibrary(smaller), '## 2.0.0\n');
    assert.ok(gone.includes('library PeerControl share') && gone.includes('library GetOptions'), gone.join('\n'));
  });
});

async function featuresOf(source: string, program: string): Promise<Feature[]> {
  await using folder = await temporaryFolder();
  // Some metrics exist only with HTTPS.
  const pem = join(folder.path, 'both.pem');
  const { cert, key } = createSelfSigned({ hosts: ['localhost'], validFrom: new Date(0), validTo: new Date('2049') });
  writeFileSync(pem, cert + key, { mode: 0o600 });
  await using tracker = await startSwarmkeeper({ program, args: ['--tls-cert', pem, '--tls-key', pem] });
  const metrics = await (await fetch(`${tracker.url}/metrics`)).text();
  const { createProgram } = await import(join(source, 'src/cli/program.ts'));
  return [
    ...commandFeatures(await createProgram(), ['command']),
    ...documentedEvents(source).flatMap(({ name, fields }) => [
      ['event', name],
      ...fields.map((field) => ['event', name, field]),
    ]),
    ...Array.from(metrics.matchAll(/^# TYPE (\S+)/gm), ([, name]) => ['metric', name]),
    ...(await routesAt(tracker.url)),
  ];
}

function commandFeatures(command: CommandUnknownOpts, own: Feature): Feature[] {
  const flags = command.options.flatMap(({ short, long }) => [short, long].filter((flag) => flag !== undefined));
  return [
    own,
    ...flags.map((flag) => [...own, flag]),
    ...command.commands.flatMap((inner) => commandFeatures(inner, [...own, inner.name()])),
  ];
}

async function peerRoutes(t: TestContext): Promise<{ old: Feature[]; now: Feature[] }> {
  await using peers = await mixedPeers(t, LAST_RELEASE);
  const routesOf = async (machine: Age) => {
    const peer = peers.run(machine, 'peer', '--api-port', '0', '--downloads', peers.stage.path('in'));
    const { apiPort } = await peer.until('it listens', () => peer.jsonLines.find((line) => line.apiPort));
    return await routesAt(`http://127.0.0.1:${apiPort}`);
  };
  return { old: await routesOf('old'), now: await routesOf('new') };
}

/** Returns each route of an API, and each parameter, field and named value in its requests and replies. */
async function routesAt(url: string): Promise<Feature[]> {
  const { paths, components } = await (await fetch(`${url}/api/v1/openapi.json`)).json();
  function* namesIn(node: unknown, parent: Feature): Generator<Feature> {
    if (typeof node !== 'object' || node === null) return;
    for (const [key, value] of Object.entries(node)) {
      if (key === '$ref') yield* namesIn(components.schemas[value.split('/').at(-1)], parent);
      else if (key === 'enum' || key === 'const' || key === 'name')
        yield* [value].flat().map((name) => [...parent, String(name)]);
      else if (key === 'properties' || key === 'responses') yield* entriesIn(value, parent);
      else yield* namesIn(value, parent);
    }
  }
  function* entriesIn(entries: object, parent: Feature): Generator<Feature> {
    for (const [name, value] of Object.entries(entries)) {
      yield [...parent, name];
      yield* namesIn(value, [...parent, name]);
    }
  }
  return Object.entries<object>(paths).flatMap(([path, methods]) => [
    ['route', path],
    ...entriesIn(methods, ['route', path]),
  ]);
}

/** Asks the compiler, because it also sees inherited members. @param file has the types to compare with those of the release */
async function vanishedFromLibrary(file: string): Promise<Feature[]> {
  await using folder = await temporaryFolder();
  const old = join(await sourceOf(LAST_RELEASE), RELEASED_TYPES);
  const names = readFileSync(old, 'utf8').match(/(?<=^export (?:interface|type) )\w+(?= )/gm)!;
  const lines = [
    ...names.map((name) => `export const ${name}: never = null! as Exclude<keyof Old.${name}, keyof New.${name}>;`),
    `import type * as Old from ${JSON.stringify(old)};`,
    `import type * as New from ${JSON.stringify(file)};`,
  ];
  writeFileSync(join(folder.path, 'kept.mts'), lines.join('\n'));
  const tsc = join(ROOT, 'node_modules/typescript/bin/tsc');
  const flags = ['--noEmit', '--noErrorTruncation', '--allowImportingTsExtensions', '--target', 'esnext'];
  const { status, stdout } = spawnSync(process.execPath, [tsc, ...flags, 'kept.mts'], {
    cwd: folder.path,
    encoding: 'utf8',
  });
  const errors = stdout.match(/^\S.*/gm) ?? [];
  assert.equal(status === 0, errors.length === 0, 'the compiler did not run');
  return errors.flatMap((error) => {
    const name = names[Number(/^kept\.mts\((\d+),/.exec(error)?.[1]) - 1];
    assert.ok(name !== undefined, error);
    const members = /Type '(".*")' is not assignable/.exec(error)?.[1].match(/\w+/g);
    return members?.map((member) => ['library', name, member]) ?? [['library', name]];
  });
}
