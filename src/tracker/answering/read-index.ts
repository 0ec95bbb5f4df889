import { NotMasterError, type ReplicatedLog } from '../../cluster/replicated-log.ts';

/** Returns a log index that includes every acknowledged change (Raft §8). @throws {NotMasterError} */
export async function readIndex(log: ReplicatedLog): Promise<bigint> {
  // Another master may have committed more by now.
  if (!log.mayAnswer()) throw new NotMasterError(log.status.master);
  return log.status.commitIndex;
}
