import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { ReplicatedLog } from '../../../cluster/replicated-log.ts';
import { CodedError, codeOf } from '../../../runtime/coded-error.ts';
import { inSlices } from '../../../runtime/steps.ts';
import { modeAfterImport } from '../../answering/admission/admission-changes.ts';
import { differenceOf } from '../../answering/admission/list-difference.ts';
import type { ImportPlan, ImportResult } from '../../base/admission.ts';
import { LEVELS } from '../../base/feature-levels.ts';
import { levelProblem } from '../../base/level-problem.ts';
import {
  type AdminRequest,
  bodyOf,
  type Outcome,
  type Problem,
  STATUS_DONE,
} from '../../base/messages/forward-messages.ts';
import { hashAt, type PackedHashes } from '../../base/packed-hashes.ts';
import type { TrackerState } from '../../state/tracker-state.ts';

/** This many info hashes fit into one request to the master, and so into one log entry. */
const MAX_CHANGED = 5_000;

interface Parts {
  readonly log: ReplicatedLog;
  readonly state: TrackerState;
  ask(request: AdminRequest): Promise<Outcome>;
}

/**
 * Imports a list while the cluster cannot store drafts yet. This instance compares the lists, and refuses a large change. Only a followed
 * file is stored in parts, because its instance may have to serve before the upgrade can finish.
 */
export async function importDuringUpgrade(
  { log, state, ask }: Parts,
  plan: ImportPlan,
  hashes: PackedHashes,
): Promise<ImportResult> {
  const require = async (request: AdminRequest) => {
    const outcome = await ask(request);
    if (outcome.status === STATUS_DONE) return;
    const { code, message } = bodyOf<Problem>(outcome);
    throw new CodedError(code, message);
  };
  await require({ type: 'read-barrier' });
  const { list } = plan;
  const listed = state.admission[list];
  const { added, removed } = await inSlices(differenceOf(listed, plan, hashes));
  const mode = modeAfterImport(plan, hashes, state.admission.modeName);
  const isLarge = added.length + removed.length > MAX_CHANGED;
  // A master of level 5 ignores the deny-list in this mode.
  const hasNoEffect = list === 'deny' && plan.action !== 'remove' && mode === 'allow';
  if (isLarge || hasNoEffect) {
    const problem =
      levelProblem(log.status, LEVELS.blocking) ?? new CodedError('UNCERTAIN', 'the cluster was just upgraded');
    if (!plan.setsMode || codeOf(problem) !== 'OLD_MEMBERS') throw problem;
  }
  const add = Array.from(added, (number) => formatInfoHash(hashAt(hashes, number)));
  const remove = Array.from(removed, (id) => formatInfoHash(hashAt(listed.bytes, id)));
  for (let from = 0; from < remove.length + add.length; from += MAX_CHANGED) {
    // Removals come first, since the list may be full.
    const [first, end] = [from, from + MAX_CHANGED].map((at) => Math.max(0, at - remove.length));
    const change = { list, remove: remove.slice(from, from + MAX_CHANGED), add: add.slice(first, end) };
    await require({ type: 'change-admission', change });
  }
  if (mode !== state.admission.modeName) await require({ type: 'change-admission', change: { mode } });
  return { added: add.length, removed: remove.length, size: listed.size, mode };
}
