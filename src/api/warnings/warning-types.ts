import type { Cluster, Member } from '../schemas.ts';
import type { Phrase } from './phrase.ts';

export interface ClusterWarning {
  readonly kind:
    | 'founding'
    | 'joining'
    | 'no-quorum'
    | 'election'
    | 'diverged'
    | 'dead'
    | 'problem'
    | 'certificate'
    | 'handshakes'
    | 'lagging'
    | 'left-out'
    | 'unsteady'
    | 'commit-rules'
    | 'access'
    | 'releases'
    | 'unseeded'
    | 'earlier-cluster'
    | 'other-cluster'
    | 'replaced'
    | 'two-instances';
  /** Set if the warning is about one dead member. */
  readonly dead?: Member;
  readonly cause: Phrase;
  readonly advice: Phrase;
}

/** A cluster whose members may carry additional fields. */
export type KnownCluster<Row extends Member = Member> = Omit<Cluster, 'members' | 'otherCluster'> & {
  readonly members: readonly Row[];
  readonly otherCluster: OtherCluster | null;
};

export type OtherCluster = NonNullable<Cluster['otherCluster']> & {
  /** True if a command has found that cluster, but the instance has not. They may have different keys. */
  readonly isUnmet?: boolean;
};
