import { type Signal, signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type {
  ConnectedPeerView,
  ContentChanges,
  ContentSnapshot,
  PeerContentView,
} from '../../../../src/api/peer/peer-schemas.ts';
import { openEventStream } from '../../live/event-stream.ts';
import { whileVisible } from '../../live/while-visible.ts';
import { PieceMap } from './piece-map.ts';

/** No limit: this stream can be silent for a long time, and the peer's main event stream shows whether the peer is alive. */
const SILENCE_MS = 0x7fffffff;

/** Pieces and peers of one content, as signals. */
export interface ContentLive {
  /** Undefined until the first event, and null until the metadata is known. The map is updated in place; `changes` says when. */
  readonly map: Signal<PieceMap | null | undefined>;
  readonly changes: Signal<number>;
  readonly peers: Signal<readonly ConnectedPeerView[]>;
}

/** Subscribes to the events of an item's present version while they are needed. */
export function useContentLive(content: PeerContentView, isNeeded: boolean): ContentLive {
  const { id } = content;
  const [live] = useState<ContentLive>(() => ({ map: signal(undefined), changes: signal(0), peers: signal([]) }));
  useEffect(() => {
    if (!isNeeded) return undefined;
    return whileVisible(() =>
      openEventStream<{ snapshot: ContentSnapshot; changes: ContentChanges; removed: object }>({
        path: `/api/v1/contents/${id}/events`,
        silenceMs: SILENCE_MS,
        onConnection: () => {},
        on: {
          snapshot: ({ pieces, peers }) => {
            live.map.value = pieces && new PieceMap(pieces);
            live.changes.value++;
            live.peers.value = peers;
          },
          changes: ({ runs, peers }) => {
            if (runs) live.map.value?.apply(runs);
            if (runs) live.changes.value++;
            if (peers) live.peers.value = peers;
          },
          removed: () => {},
        },
      }),
    );
  }, [id, content.sha1, isNeeded, live]);
  return live;
}
