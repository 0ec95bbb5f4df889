// An instance needs this before its first request, when it has not loaded the library of the schemas. So it repeats `LaunchSchema`.

import type { ClientAddresses, Launch } from './launch-schemas.ts';

/** Returns the launch in a JSON text, or null if there is none that this release understands. */
export function parseLaunch(text: string | undefined): Launch | null {
  try {
    const launch = JSON.parse(text ?? 'null');
    return isLaunch(launch) ? launch : null;
  } catch {
    return null;
  }
}

type Check = (value: unknown) => boolean;

const isText: Check = (value) => typeof value === 'string';
const isFlag: Check = (value) => typeof value === 'boolean';
const isNumber: Check = (value) => typeof value === 'number';
const isTexts = listOf(isText);
const isOptions = listOf((words) => isTexts(words) && [1, 2].includes((words as string[]).length));

const isLaunch = objectOf<Launch>({
  program: isText,
  options: isOptions,
  cluster: isText,
  data: isText,
  variables: isTexts,
  isWindows: isFlag,
  manager: nullOr(
    objectOf<Launch['manager']>({
      kind: isText,
      name: isText,
      namespace: optional(isText),
    }),
  ),
  up: nullOr(
    objectOf<Launch['up']>({
      isLan: isFlag,
      folder: isText,
      home: nullOr(isText),
      keyFile: nullOr(isText),
      invitation: nullOr(isTexts),
      instanceOptions: nullOr(isOptions),
    }),
  ),
  clients: optional(
    objectOf<ClientAddresses>({
      listen: listOf(objectOf<ClientAddresses['listen'][number]>({ protocol: isText, host: isText, port: isNumber })),
      publicAddresses: isTexts,
      httpsHosts: isTexts,
    }),
  ),
});

function listOf(check: Check): Check {
  return (value) => Array.isArray(value) && value.every(check);
}

function optional(check: Check): Check {
  return (value) => value === undefined || check(value);
}

function nullOr(check: Check): Check {
  return (value) => value === null || check(value);
}

/** The compiler demands a check for each field of the schema. */
function objectOf<Shape>(checks: Record<keyof NonNullable<Shape>, Check>): Check {
  return (value) =>
    typeof value === 'object' &&
    value !== null &&
    Object.entries<Check>(checks).every(([key, check]) => check((value as Record<string, unknown>)[key]));
}
