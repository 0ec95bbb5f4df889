// The live state of the peer pages.

import { computed, signal } from '@preact/signals';
import type { PeerChanges, PeerSnapshot } from '../../../../src/api/peer/peer-schemas.ts';
import { type Connection, openEventStream } from '../../live/event-stream.ts';
import { whileVisible } from '../../live/while-visible.ts';
import { PeerState } from './peer-state.ts';

/** The release that these pages belong to. The build fills it in. */
declare const PAGES_RELEASE: string;

/** Samples arrive every second, so a stream that is silent for this long is dead. */
const SILENCE_MS = 5_000;

export const peer = new PeerState();
export const connection = signal<Connection>({ state: 'connecting', origin: '', since: Date.now() });
/** Whether a first snapshot has arrived. */
export const isKnown = computed(() => peer.status.value !== undefined);
/** An upgrade replaces the pages of a running peer, and a restart replaces the peer of an open page. */
export const hasOtherRelease = signal(false);

/** Connects to the events of the peer. Call it once, at startup. */
export function startPeerLive(): void {
  whileVisible(() =>
    openEventStream<{ snapshot: PeerSnapshot; changes: PeerChanges }>({
      path: '/api/v1/events',
      silenceMs: SILENCE_MS,
      onConnection: (next) => {
        connection.value = next;
      },
      on: {
        snapshot(snapshot) {
          hasOtherRelease.value = snapshot.peer.release !== PAGES_RELEASE;
          if (!hasOtherRelease.value) peer.snapshot(snapshot);
        },
        changes(changes) {
          if (!hasOtherRelease.value) peer.changes(changes);
        },
      },
    }),
  );
}
