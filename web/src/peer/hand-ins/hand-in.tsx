// "Hand in" sends a received item back in one step. It asks nothing, because the user can hand in again.

import { signal } from '@preact/signals';
import type { PeerContentView, ShareView } from '../../../../src/api/peer/peer-schemas.ts';
import { send } from '../../api/api-client.ts';
import type { Look } from '../../components/badge.tsx';
import { Button } from '../../components/button.tsx';
import { Icon } from '../../components/icon.tsx';
import { peer } from '../live/peer-live.ts';
import { idOf } from '../live/peer-state.ts';
import { handInLook } from './hand-in-words.ts';

/** The peer may have to look for the sender first. */
const REQUEST_MS = 60_000;

/** The last click on each item, by its ID. It has neither field while the request is under way. */
const attempts = signal<Readonly<Record<string, { readonly share?: ShareView; readonly problem?: string }>>>({});

const PREPARING: Look = { label: 'Handing in …', icon: 'clock', tone: 'info' };

export function HandInButton({ content }: { content: PeerContentView }) {
  const id = idOf(content);
  const look = lookOf(content);
  const note = (attempt: (typeof attempts.value)[string]) => {
    attempts.value = { ...attempts.value, [id]: attempt };
  };
  const handIn = () => {
    note({});
    send<ShareView>('POST', `/api/v1/contents/${id}/hand-in`, undefined, REQUEST_MS).then(
      (share) => note({ share }),
      (error: Error) => note({ problem: error.message }),
    );
  };
  const isDone = look?.tone === 'ok';
  const label = isDone ? 'Hand in again' : 'Hand in';
  return (
    <Button
      variant={isDone ? 'secondary' : 'primary'}
      icon="send"
      busy={look === PREPARING}
      aria-label={`${label}: ${content.savedAs}`}
      onClick={handIn}
    >
      {label}
    </Button>
  );
}

export function HandInStatus({ content }: { content: PeerContentView }) {
  const look = lookOf(content);
  const leftOut = shareOf(content)?.leftOut?.filter(({ reason }) => reason !== 'temporary') ?? [];
  return (
    <div class="hand-in-status" role="status">
      {look && (
        <p class={`tone-${look.tone}`}>
          <Icon name={look.icon} /> <bdi>{look.label}</bdi>
        </p>
      )}
      {leftOut.map(({ reason, paths, count, why }) => (
        <p key={reason} class="tone-warning">
          Not handed in: <bdi>{paths.join(', ')}</bdi>
          {count > paths.length && ' and more'}; {why}
        </p>
      ))}
    </div>
  );
}

function shareOf(content: PeerContentView): ShareView | undefined {
  const begun = attempts.value[idOf(content)]?.share;
  return begun && peer.shares.value.find(({ id, path }) => id === begun.id && path === begun.path);
}

function lookOf(content: PeerContentView): Look | undefined {
  const id = idOf(content);
  const attempt = attempts.value[id];
  const share = shareOf(content);
  const problem = attempt?.problem ?? share?.error?.message;
  if (problem !== undefined) return { label: `Not handed in: ${problem}`, icon: 'error', tone: 'danger' };
  const isUnderWay = attempt && (attempt.share ? share && share.state !== 'done' : true);
  if (isUnderWay) return PREPARING;
  // Reading `contents` renders this again when the hand-in is added or removed.
  return handInLook(content, peer.contents.value.length > 0 ? peer.sent(id)?.value : undefined);
}
