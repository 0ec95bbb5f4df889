import { PeerError } from '../../base/peer-error.ts';

/** Continues a sentence that says what needs a key. */
export const HOW_TO_MAKE_A_KEY =
  'run `swarmkeeper keygen --out send.key` once, copy that file to each machine, run `swarmkeeper key send.key` on each, and restart their peers with `swarmkeeper stop` and `swarmkeeper peer --background`';

/** For a program that sends privately, and has neither a key nor a way to confirm codes. */
export function needsKeyError(): PeerError {
  return new PeerError(
    'NEEDS_KEY',
    `without a key, someone must confirm the code of each machine. Pass the option \`confirm\`, or give this peer a key. To make one, ${HOW_TO_MAKE_A_KEY}`,
  );
}
