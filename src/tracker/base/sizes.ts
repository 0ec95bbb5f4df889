// A large tracker saves work that a small one can afford. docs/operating/limits.md lists what differs.

/** With more peers than this, most renewals stay out of the log. */
export const MANY_PEERS = 20_000;
/** With more contents than this, empty ones are forgotten soon, unless they have a name or downloads. */
export const MANY_CONTENTS = 20_000;
