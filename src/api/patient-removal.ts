import type { Member } from './schemas.ts';
import { nameOf } from './warnings/phrase.ts';

const MORE_TRIES = 8;
const PAUSE_MS = 250;
/** Refusals that may end soon. After NOT_FOUND, a slave may still list the member. */
const PASSING: ReadonlySet<string> = new Set(['MEMBER_ALIVE', 'MEMBER_NEEDED', 'NOT_FOUND']);

/**
 * Repeats a refused request to remove a member, for the command and the pages. The master counts a member as alive for half a second
 * after its stop, and a replacement needs a moment to catch up. So whoever has just stopped or started an instance would be refused by
 * chance.
 * @throws the last error of `remove`. A refusal then has the member's name in place of its ID.
 */
export async function removePatiently(member: Member, remove: () => Promise<unknown>): Promise<void> {
  for (let tries = 0; ; tries++) {
    try {
      await remove();
      return;
    } catch (error) {
      const refusal = error as Error & { readonly code: string };
      if (!PASSING.has(refusal.code)) throw error;
      if (tries === MORE_TRIES) {
        refusal.message = refusal.message.split(member.id).join(nameOf(member));
        throw refusal;
      }
    }
    await new Promise((resume) => setTimeout(resume, PAUSE_MS));
  }
}
