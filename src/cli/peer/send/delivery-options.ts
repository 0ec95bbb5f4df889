// The two ways to deliver again. `send` and `share --to` both take them from here, so they mean the same in both.

import { Option } from '@commander-js/extra-typings';

export function updateOption() {
  return new Option(
    '--update',
    'For machines that need the exact version: replace your earlier delivery in place. Edited files are renamed',
  );
}

export function keepEditsOption() {
  return new Option(
    '--keep-edits',
    'For people who write in the files: correct your earlier delivery in place. An edited file is renamed only if you changed it too',
  ).conflicts('update');
}
