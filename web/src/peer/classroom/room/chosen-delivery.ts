// Which delivery the first page shows: the newest, unless the user has chosen another since it began.

import { computed, signal } from '@preact/signals';
import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import type { DeliveryView } from '../../../../../src/api/peer/send/delivery-schemas.ts';
import { peer } from '../../live/peer-live.ts';

export type Delivered = PeerContentView & { readonly delivery: DeliveryView };

/** The newest first: all have the same term. Offers to follow have none, and come last. */
export const deliveries = computed(() =>
  peer.contents.value
    .map(({ value }) => value)
    .filter((content): content is Delivered => content.delivery !== undefined)
    .sort((a, b) => (b.delivery.until ?? 0) - (a.delivery.until ?? 0)),
);

const latestTerm = computed(() => deliveries.value[0]?.delivery.until ?? 0);
const choice = signal<{ key: string; latestTerm: number } | undefined>(undefined);

export const NO_DELIVERY = '';

export const chosenDelivery = computed((): Delivered | undefined => {
  const key = choice.value?.latestTerm === latestTerm.value ? choice.value.key : undefined;
  if (key === NO_DELIVERY) return undefined;
  return deliveries.value.find((each) => deliveryKey(each) === key) ?? deliveries.value[0];
});

export function chooseDelivery(key: string): void {
  choice.value = { key, latestTerm: latestTerm.value };
}

/** It outlasts a correction. A path that is both shared and sent has two deliveries. */
export function deliveryKey({ id, isPrivate }: PeerContentView): string {
  return `${id} ${isPrivate}`;
}
