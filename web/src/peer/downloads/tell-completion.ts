import { effect } from '@preact/signals';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { toast } from '../../components/toasts.tsx';
import { peer } from '../live/peer-live.ts';

/** Says when a download is complete, whichever page is open then. Says nothing if it is removed first. */
export async function tellCompletion(id: string): Promise<void> {
  const ended = Promise.withResolvers<PeerContentView | undefined>();
  let wasThere = false;
  const stopWatching = effect(() => {
    const content = peer.contents.value.length > 0 ? peer.content(id)?.value : undefined;
    if (content ? content.state === 'seeding' : wasThere) ended.resolve(content);
    wasThere ||= content !== undefined;
  });
  const content = await ended.promise;
  stopWatching();
  if (content) toast(`Downloaded ${content.name}`);
}
