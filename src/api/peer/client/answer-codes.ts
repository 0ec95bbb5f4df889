// Brings the questions of a running peer to the `confirm` function of a program.

import type { Scope } from '../../../runtime/scope.ts';
import type { Confirm } from '../../../sharing/base/peer-control.ts';
import type { CodesView } from '../send/code-schemas.ts';

const POLL_MS = 200;

type Question = CodesView['toConfirm'][number];

export interface AskedDelivery {
  /** Returns undefined once the delivery is over. */
  questions(): Promise<Question[] | undefined>;
  answer(id: string, isSame: boolean): Promise<unknown>;
}

/** Continues until the delivery is over, or the scope closes. @throws as `questions` */
export async function answerCodes(delivery: AskedDelivery, confirm: Confirm, scope: Scope): Promise<void> {
  const asked = new Map<string, Scope>();
  for (let open = await delivery.questions(); open; open = await delivery.questions()) {
    const ids = new Set(open.map(({ id }) => id));
    for (const [id, asking] of asked) {
      if (ids.has(id)) continue;
      asked.delete(id);
      void asking.close();
    }
    for (const question of open.filter(({ id }) => !asked.has(id))) {
      const asking = scope.child();
      asked.set(question.id, asking);
      void relay(question, delivery, confirm, asking.signal);
    }
    await scope.sleep(POLL_MS);
  }
}

async function relay(question: Question, delivery: AskedDelivery, confirm: Confirm, signal: AbortSignal) {
  const { id, name, host, code } = question;
  const ask = async () => (await confirm({ name, host, code, signal })) === true;
  const isSame = await ask().catch(() => false);
  // If the answer comes too late, the state of the machine says so.
  if (!signal.aborted) await delivery.answer(id, isSame).catch(() => {});
}
