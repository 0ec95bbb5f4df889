// "Hand in" sends a received item back in one step. It asks nothing, because the user can hand in again.

import { signal } from '@preact/signals';
import type { PeerContentView, ShareView } from '../../../../../src/api/peer/peer-schemas.ts';
import { send } from '../../../api/api-client.ts';
import type { Look } from '../../../components/badge.tsx';
import { Button } from '../../../components/button.tsx';
import { Icon } from '../../../components/icon.tsx';
import { peer } from '../../live/peer-live.ts';
import { inOneLine } from '../../preview/preview-warnings.tsx';
import { leftOutWhy } from '../../share/left-out-words.ts';
import { deliveries } from '../room/chosen-delivery.ts';
import { handInLook, isHandInOf } from './hand-in-words.ts';

/** The peer may have to look for the sender first. */
const REQUEST_MS = 60_000;

/** The last click on each item, by its ID. It has neither field while the request is under way. */
const attempts = signal<Readonly<Record<string, { readonly share?: ShareView; readonly problem?: string }>>>({});

const PREPARING: Look = { label: 'Handing in …', icon: 'clock', tone: 'info' };

export function HandInButton({ content }: { content: PeerContentView }) {
  const { id } = content;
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
  const isDone = handInsOf(content).some((each) => handInLook(content, each).tone === 'ok');
  const label = look?.tone === 'ok' ? 'Hand in again' : 'Hand in';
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
  const others = handInsOf(content).filter(({ id }) => id !== content.id);
  const looks = [lookOf(content) ?? [], ...others.map((each) => handInLook(content, each))].flat();
  const leftOut = shareOf(content)?.leftOut.filter(({ reason }) => reason !== 'temporary') ?? [];
  return (
    <div class="hand-in-status" role="status">
      {looks.map((look, index) => (
        <p key={index} class={`tone-${look.tone}`}>
          <Icon name={look.icon} /> <bdi>{look.label}</bdi>
        </p>
      ))}
      {leftOut.map((group) => (
        <p key={group.reason} class="tone-warning">
          Not handed in: <bdi>{inOneLine(group)}</bdi>; {leftOutWhy(group)}
        </p>
      ))}
    </div>
  );
}

function handInsOf(content: PeerContentView): PeerContentView[] {
  return deliveries.value.filter((each) => isHandInOf(content, each));
}

function shareOf(content: PeerContentView): ShareView | undefined {
  const begun = attempts.value[content.id]?.share;
  return begun && peer.shares.value.find(({ id, path }) => id === begun.id && path === begun.path);
}

function lookOf(content: PeerContentView): Look | undefined {
  const { id } = content;
  const attempt = attempts.value[id];
  const share = shareOf(content);
  const problem = attempt?.problem ?? share?.error?.message;
  if (problem !== undefined) return { label: `Not handed in: ${problem}`, icon: 'error', tone: 'danger' };
  const isUnderWay = attempt && (attempt.share ? share && share.state !== 'done' : true);
  if (isUnderWay) return PREPARING;
  const sent = handInsOf(content).find((each) => each.id === id);
  return sent && handInLook(content, sent);
}
