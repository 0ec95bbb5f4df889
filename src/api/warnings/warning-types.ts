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
    | 'commit-rules'
    | 'releases'
    | 'earlier-cluster'
    | 'other-cluster'
    | 'two-instances';
  /** Set if the warning is about one dead member. */
  readonly dead?: Member;
  readonly cause: Phrase;
  readonly advice: Phrase;
}

/** A cluster whose members may carry additional fields. */
export type KnownCluster<Row extends Member = Member> = Omit<Cluster, 'members'> & { readonly members: readonly Row[] };
