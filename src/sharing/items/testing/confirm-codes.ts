import type { LocalPeer } from '../local-peer.ts';

/** Acts as a user who confirms each code on the pages. @returns a function that ends this */
export function confirmEveryCode({ deliveries: { questions } }: LocalPeer): () => void {
  questions.isShown = true;
  return questions.asked.on(({ id }) => questions.answer(id, true));
}
