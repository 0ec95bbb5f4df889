// The tests of earlier releases that may fail. The only valid reason is that the test demands a wrong result, which has
// been corrected. Anything else is a broken promise: repair the program, or put the new behaviour behind an option.

export interface Difference {
  readonly file: string;
  /** Of the test, without its suites. */
  readonly name: string;
  /** What the release did, and why that was wrong. */
  readonly wrongResult: string;
}

/** By the release whose tests they are. */
export const DIFFERENCES: Readonly<Record<string, readonly Difference[] | undefined>> = {
  '0.5.0': [
    {
      file: 'test/network/late-addresses.test.ts',
      name: 'members find each other by multicast, and a slave forwards requests after hundreds of other addresses',
      wrongResult:
        '/readyz never returned 200 at the second of two instances, although it served clients. In 0.4.0 it did.',
    },
  ],
  '0.6.0': [
    {
      file: 'test/peer/refused-locks.test.ts',
      name: 'a command that needs a database names the cause and the remedy',
      wrongResult:
        'Plain commands failed in a home folder that refuses locks, as on SMB. The test demands that failure.',
    },
  ],
  '0.7.0': [],
};
