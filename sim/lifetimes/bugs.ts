import { Lifetimes, type LifetimesOptions } from '../../src/tracker/answering/lifetimes.ts';
import { PeerInfoSender } from '../../src/tracker/answering/peer-info-sender.ts';

/** The classes of the tracker that a planted bug replaces. */
export interface Parts {
  readonly Lifetimes: typeof Lifetimes;
  readonly PeerInfoSender: typeof PeerInfoSender;
}

export const REAL_PARTS: Parts = { Lifetimes, PeerInfoSender };

export type Check = 'living-peer-expired' | 'silent-peer-stays' | 'state-hash';

export interface Bug extends Partial<Parts> {
  readonly foundAs: Check;
}

/** Known mistakes. The simulation must find each. */
export const BUGS: Readonly<Record<string, Bug>> = {
  'a new master grants no fresh lifetime': {
    foundAs: 'living-peer-expired',
    Lifetimes: class extends Lifetimes {
      override get takeover() {
        return Math.min(super.takeover, 1);
      }
    },
  },
  'a master that is elected again relies on its earlier takeover': {
    foundAs: 'living-peer-expired',
    Lifetimes: class extends Lifetimes {
      constructor(options: LifetimesOptions) {
        super(options);
        this.end = () => {};
      }
    },
  },
  'the first renewal after a takeover stays out of the log': {
    foundAs: 'living-peer-expired',
    PeerInfoSender: class extends PeerInfoSender {
      protected override isFromBeforeTakeover() {
        return false;
      }
    },
  },
  'only the first takeover is recorded': {
    foundAs: 'silent-peer-stays',
    Lifetimes: class extends Lifetimes {
      protected override takeoversToRecord(now: number) {
        const times = super.takeoversToRecord(now);
        return times?.length === 1 ? times : undefined;
      }
    },
  },
  'each takeover replaces the record of the earlier ones': {
    foundAs: 'silent-peer-stays',
    Lifetimes: class extends Lifetimes {
      protected override takeoversToRecord() {
        return [this.takeover];
      }
    },
  },
};
