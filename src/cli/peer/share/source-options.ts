import { InvalidArgumentError, Option } from '@commander-js/extra-typings';

// The options with which `share` and `send` choose what of a folder they offer.

export function excludeOption() {
  return new Option(
    '--exclude <pattern>',
    'Leave out what matches, such as "*.tmp" or /build, as a line in .swarmkeeperignore does; may be repeated. The folder remembers it',
  ).argParser(patterns);
}

export function includeOption() {
  return new Option(
    '--include <path>',
    'Let this exact path in a folder leave, although it is a secret, was received by `send`, or was excluded; may be repeated. The folder itself lifts all remembered exclusions',
  ).argParser(exactPaths);
}

export function dryRunOption() {
  return new Option('--dry-run', 'List the files and say who would get them, but change nothing');
}

export function followLinksOption() {
  return new Option(
    '--follow-links',
    'Copy what is behind links that lead outside a folder, instead of leaving them out',
  );
}

function exactPaths(value: string, previous: string[] | undefined): string[] {
  if (value === '') throw new InvalidArgumentError('Give the path of a file or folder.');
  return [...(previous ?? []), value];
}

function patterns(value: string, previous: string[] | undefined): string[] {
  if (value.trim() === '' || /[\r\n]/.test(value)) {
    throw new InvalidArgumentError('Give one pattern, such as "*.tmp"; repeat the option for more.');
  }
  return [...(previous ?? []), value];
}
