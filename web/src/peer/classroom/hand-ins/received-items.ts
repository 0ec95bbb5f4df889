import { computed } from '@preact/signals';
import { isReceived } from '../../downloads/content-words.ts';
import { peer } from '../../live/peer-live.ts';
import { goesOnlyToSenders } from './hand-in-words.ts';

/** What other machines have sent privately, also if the user has shared it since. */
export const receivedItems = computed(() => peer.contents.value.map(({ value }) => value).filter(isReceived));

/** True for a pupil: she has received something, has got no answers, and has given nothing to a group. */
export const onlyReceives = computed(() => {
  const received = receivedItems.value;
  if (received.length === 0 || received.some(({ answerTo }) => answerTo)) return false;
  return peer.contents.value.every(({ value }) => goesOnlyToSenders(value.delivery, received));
});
