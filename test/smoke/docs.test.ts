// The manual must not point at pages, headings, commands or options that do not exist.

import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'smol-toml';
import { createProgram } from '../../src/cli/program.ts';

const ROOT = join(import.meta.dirname, '../..');
const FOLDERS = '{bench,demo,docs,fuzz,packaging,sim,src,test,web}';
const MAX_README_WORDS = 750;
const MAX_GUIDE_WORDS = 5000;
const MAY_NAME_OLD_RELEASES = new Set([
  'docs/reference/peer.md',
  'docs/operating/upgrading.md',
  'docs/CONTRIBUTING.md',
]);
const CODE_BLOCK = /^ *```(\w*)\n(.*?)^ *```/gms;
/** Only the changelog may name these. */
const REMOVED_OPTIONS = new Set(['--mirror']);
/** Options of other programs that the manual names without their command. */
const FOREIGN_OPTIONS = new Set([
  '--allow-scripts',
  '--bt-enable-lpd',
  '--network',
  '--tls-cipher-list',
  '--tls-max-v1',
  '--tls-min-v1',
  '--quota-backend-bytes',
]);

const pages = filesOf('*.md', `${FOLDERS}/**/*.md`);
/** The pages for users. The others also name options of benchmarks and tests. */
const manual = pages.filter((page) => /^(README|CHANGELOG|docs\/(?!CONTRIBUTING).*)\.md$/.test(page));

const program = await createProgram();
const optionsOf = new Map(
  program.commands.map((command) => [
    command.name(),
    new Set([...command.options.map(({ long }) => long), '--help', '--help-all']),
  ]),
);

test('every relative link leads to a file, and to a heading if it names one', () => {
  const links = pages.flatMap((page) => linksOf(page).map((link) => ({ page, link })));
  assert.ok(links.length > 50);
  const broken = links.filter(({ page, link }) => {
    const [path, anchor] = link.split('#');
    const target = path === '' ? page : join(dirname(page), path);
    return !existsSync(join(ROOT, target)) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
  });
  assert.deepEqual(broken, []);
});

test("the index and the first page of the peer's guide link to every page", () => {
  const unlinked = (entry: string, pattern: string) =>
    filesOf(pattern).filter((page) => page !== entry && !linksOf(entry).some((link) => `docs/${link}` === page));
  assert.deepEqual(unlinked('docs/README.md', 'docs/{.,operating,reference}/*.md'), []);
  assert.deepEqual(unlinked('docs/USING.md', 'docs/using/*.md'), []);
});

test("the README and the peer's guide stay short", () => {
  const wordsOf = (...patterns: string[]) => filesOf(...patterns).flatMap((page) => matches(read(page), /\S+/g)).length;
  const readme = wordsOf('README.md');
  assert.ok(readme <= MAX_README_WORDS, `the README has ${readme} words; move details to the manual`);
  const guide = wordsOf('docs/USING.md', 'docs/using/*.md');
  assert.ok(guide <= MAX_GUIDE_WORDS, `the guide has ${guide} words; move rare cases to docs/reference/`);
});

test('the pages that state the requirements name the Node release of `engines`', () => {
  const [oldest] = matches(JSON.parse(read('package.json')).engines.node, /\d+/g);
  for (const page of ['README.md', 'docs/reference/platforms.md', 'docs/LIBRARY.md']) {
    assert.ok(read(page).includes(`Node ${oldest} or later`), page);
  }
});

test('only the pages about upgrades name an old release', () => {
  const { version } = JSON.parse(read('package.json'));
  const oldReleases = matches(read('CHANGELOG.md'), /(?<=^## )[\d.]+/gm).filter((release) => release !== version);
  assert.ok(oldReleases.includes('0.1.0'));
  const otherPages = filesOf('docs/**/*.md').filter((page) => !MAY_NAME_OLD_RELEASES.has(page));
  const named = otherPages.flatMap((page) =>
    // Match all parts of a number, or the address 10.0.1.0 would count as a release.
    matches(read(page), /\d+(?:\.\d+)+/g)
      .filter((number) => oldReleases.includes(number))
      .map((release) => `${page}: ${release}`),
  );
  assert.deepEqual(named, []);
});

test('every page that a message or a comment names exists', () => {
  const named = filesOf(`${FOLDERS}/**/*.{ts,tsx,yml,toml,service}`).flatMap((file) =>
    matches(read(file), /\bdocs\/[\w/-]+\.md\b/g).map((page) => ({ file, page })),
  );
  assert.ok(named.length > 0);
  assert.deepEqual(
    named.filter(({ page }) => !pages.includes(page)),
    [],
  );
});

test('every source file that the manual names exists', () => {
  const named = filesOf('docs/**/*.md').flatMap((page) =>
    matches(read(page), /(?<=`)src\/[\w./-]+(?=`)/g).map((path) => ({ page, path })),
  );
  assert.ok(named.length > 0);
  assert.deepEqual(
    named.filter(({ path }) => !existsSync(join(ROOT, path))),
    [],
  );
});

test('every option in the manual exists, for the command that it is shown with', () => {
  const anyOption = new Set([...optionsOf.values()].flatMap((options) => [...options]).concat('--version'));
  const wrong: string[] = [];
  let checked = 0;
  const check = (page: string, code: string, isKnown: (option: string) => boolean) => {
    for (const option of matches(code, /(?<![\w-])--[a-z][\w-]*/g)) {
      checked++;
      if (page === 'CHANGELOG.md' && REMOVED_OPTIONS.has(option)) continue;
      if (!isKnown(option)) wrong.push(`${page}: ${option} in "${code}"`);
    }
  };
  for (const page of manual) {
    for (const code of codeOf(page)) {
      // A command follows the name of the program, or stands first, as in `status --why`.
      const call = new RegExp(`(?:^|\\bswarmkeeper +)(${[...optionsOf.keys()].join('|')})( .*)`).exec(code);
      if (call !== null) check(page, call[2], (option) => optionsOf.get(call[1])!.has(option));
      else if (code.startsWith('--'))
        check(page, code, (option) => anyOption.has(option) || FOREIGN_OPTIONS.has(option));
    }
  }
  assert.ok(checked > 200, `only ${checked} options were found`);
  assert.deepEqual(wrong, []);
});

test('every example of a configuration file has only known commands and options', () => {
  const examples = manual.flatMap((page) => [...read(page).matchAll(CODE_BLOCK)].filter(([, kind]) => kind === 'toml'));
  assert.ok(examples.length > 0);
  for (const [, , text] of examples) {
    for (const [command, table] of Object.entries(parse(text))) {
      for (const key of Object.keys(table)) assert.ok(optionsOf.get(command)?.has(`--${key}`), `[${command}] ${key}`);
    }
  }
});

function filesOf(...patterns: string[]): string[] {
  return globSync(patterns, { cwd: ROOT, exclude: ['test/upgrades/releases', '**/node_modules'] });
}

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

function matches(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([match]) => match);
}

function proseOf(page: string): string {
  return read(page).replace(CODE_BLOCK, '');
}

/** Returns the targets of all links and images, except those with a scheme such as `https:`. */
function linksOf(page: string): string[] {
  const text = proseOf(page).replace(/`[^`]*`/g, 'code');
  return matches(text, /(?<=\]\()[^)\s]+/g).filter((link) => !/^\w+:/.test(link));
}

/** Returns the anchors that GitHub gives the headings. */
function anchorsOf(page: string): string[] {
  return matches(proseOf(page), /(?<=^#+ ).*/gm).map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  );
}

/** Returns the code inside sentences, and each line of the code blocks, with its continuation lines and without its comment. */
function codeOf(page: string): string[] {
  const inline = matches(proseOf(page), /`[^`]+`/g).map((code) => code.slice(1, -1).replace(/\s+/g, ' '));
  const lines = [...read(page).matchAll(CODE_BLOCK)].flatMap(([, , text]) => text.replaceAll('\\\n', '').split('\n'));
  return [...inline, ...lines.map((line) => line.replace(/ #.*/, ''))];
}
