// A report names the links and folders that its machine could not create. The sender knows the left-out files itself.

import { type Lack, MAX_LACK_PATHS, missingAmong } from '../../peer/base/lacks.ts';
import * as field from '../machines/message-fields.ts';

/** With these limits for each kind, a report still fits into a message of the channel. The counts stay exact. */
const MAX_REASON_BYTES = 100;
const MAX_PATHS_BYTES = 120;

const KINDS = ['link', 'folder'] as const;
const COUNT = field.integer(undefined, 1, Number.MAX_SAFE_INTEGER);
const REASON = field.text(undefined, MAX_REASON_BYTES);
const PATHS = field.shortList(undefined, MAX_PATHS_BYTES);

/** One list `[kind, count, reason, ...paths]` for each kind. `dictionaryOf` refuses a message that is nested deeper. */
export function lacksField(key: string): field.Field<readonly Lack[]> {
  return {
    key,
    write: (lacks) => KINDS.flatMap((what) => writeKind(what, lacks)),
    read: (found) => (Array.isArray(found) ? found.flatMap(readKind).slice(0, KINDS.length) : undefined),
  };
}

function writeKind(what: Lack['what'], lacks: readonly Lack[]) {
  const groups = missingAmong(lacks).filter((each) => each.what === what);
  if (groups.length === 0) return [];
  const count = groups.reduce((sum, each) => sum + each.count, 0);
  const reason = groups.map((each) => each.reason).join('; ');
  const paths = groups.flatMap((each) => each.paths);
  return [[what, count, REASON.write(reason), ...field.firstThatFit(paths, MAX_PATHS_BYTES)]];
}

function readKind(found: unknown): Lack[] {
  if (!Array.isArray(found)) return [];
  const what = KINDS.find((kind) => kind === field.text().read(found[0]));
  const count = COUNT.read(found[1]);
  const reason = REASON.read(found[2]);
  const paths = PATHS.read(found.slice(3)) ?? [];
  if (what === undefined || count === undefined || reason === undefined) return [];
  return [{ what, reason, count, paths: paths.slice(0, MAX_LACK_PATHS) }];
}
