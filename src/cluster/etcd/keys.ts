import type { MemberId } from '../replicated-log.ts';

/**
 * The keys of one cluster in etcd. README.md lists them. The number is the version of the whole layout: a release that changes it
 * must not share keys with this one.
 */
export class Keys {
  /** The UUID of the cluster. */
  readonly cluster: string;
  /** Where the log ends; see `LogHead`. */
  readonly head: string;
  /** Exists from when an instance challenges the master until the master deletes it; see `Mastership`. */
  readonly challenge: string;
  /** The log, one record per transaction, by the index of the record's last entry. */
  readonly log: Range;
  /** Everything small that all instances follow. */
  readonly state: Range;
  readonly members: Range;
  /** What the instances watch: the log and the state. */
  readonly watched: Range;
  /** Copies of the state machine, in pieces. */
  readonly snapshots: Range;

  constructor(cluster: string) {
    const root = `/swarmkeeper/1/${cluster}/`;
    this.cluster = `${root}cluster`;
    this.head = `${root}head`;
    this.challenge = `${root}challenge`;
    this.watched = under(`${root}watched/`);
    this.log = under(`${this.watched.from}log/`);
    this.state = under(`${this.watched.from}state/`);
    this.members = under(`${this.state.from}members/`);
    this.snapshots = under(`${root}snapshots/`);
  }

  /** The master, under the lease of that instance. */
  get master(): string {
    return `${this.state.from}master`;
  }

  /** The feature level of the cluster. */
  get level(): string {
    return `${this.state.from}level`;
  }

  /** Describes the newest complete snapshot. */
  get snapshot(): string {
    return `${this.state.from}snapshot`;
  }

  /** Never exists. Transactions that would write it find out whether etcd has space. */
  get probe(): string {
    return `${this.state.from}probe`;
  }

  member(id: MemberId): string {
    return this.members.from + id;
  }

  /** @param last the index of the record's last entry */
  record(last: number): string {
    return this.log.from + sortable(last);
  }

  /** All pieces of one snapshot. */
  pieces(index: number): Range {
    return under(`${this.snapshots.from}${sortable(index)}/`);
  }

  piece(index: number, number: number): string {
    return this.pieces(index).from + sortable(number);
  }
}

/** The keys from `from` up to but not including `to`. */
export interface Range {
  readonly from: string;
  readonly to: string;
}

/** All keys that begin with a prefix that ends in a slash. */
function under(prefix: string): Range {
  return { from: prefix, to: `${prefix.slice(0, -1)}0` };
}

/** The order of these texts is the order of the numbers. */
function sortable(number: number): string {
  return number.toString(16).padStart(14, '0');
}
