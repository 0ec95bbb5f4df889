// What the user has recently shared or sent, with its progress or result, newest first. The peer forgets these when it stops.

import { computed } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { PeerContentView, ShareView } from '../../../../src/api/peer/peer-schemas.ts';
import { Badge } from '../../components/badge.tsx';
import { Button, IconButton, LinkButton } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { Name } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { RemoveDialog } from '../downloads/remove-dialog.tsx';
import { peer } from '../live/peer-live.ts';
import { leftOutWhy } from './left-out-words.ts';
import { cancelShare, dismissShare, stopSharing } from './share-actions.ts';
import { isUploaded } from './uploaded-copies.ts';
import { uploadedFolder, uploads } from './uploads.ts';

const sharedRows = computed(() => rowsOf(false));
const sentRows = computed(() => rowsOf(true));

export const hasSendNews = computed(() => sentRows.value !== undefined);

/** The private sends that are being prepared, have failed, or have left files out. The room shows all others. */
export function SendNews() {
  return sentRows.value ? <ShareList {...sentRows.value} /> : null;
}

export function SharesCard() {
  if (!sharedRows.value) return null;
  return (
    <Card title="Recently shared" flush>
      <ShareList {...sharedRows.value} />
    </Card>
  );
}

/** Returns undefined if there are none. */
function rowsOf(isPrivate: boolean) {
  const belongs = ({ to }: { to?: unknown }) => (to !== undefined) === isPrivate;
  const shares = peer.shares.value.filter((share) => belongs(share) && (!isPrivate || isNews(share))).reverse();
  const waiting = uploads.waiting.value.filter(({ item }) => belongs(item));
  const upload = uploadedFolder.value && belongs(uploadedFolder.value) && uploadedFolder.value;
  return shares.length + waiting.length > 0 || upload ? { shares, waiting, upload } : undefined;
}

function isNews(share: ShareView): boolean {
  const { state, leftOut = [], sha1 } = share;
  return state !== 'done' || (leftOut.length > 0 && contentOf(share)?.sha1 === sha1);
}

function contentOf({ sha1 }: ShareView): PeerContentView | undefined {
  return sha1 !== null && peer.contents.value.length > 0 ? peer.content(sha1)?.value : undefined;
}

/** Returns the version of a share, or the later one that has taken its place. */
function stillSharedOf(share: ShareView): PeerContentView | undefined {
  const isAtPath = ({ folder, savedAs, isShared, sentBy }: PeerContentView) =>
    isShared && sentBy === undefined && withSlashes(`${folder}/${savedAs}`) === withSlashes(share.path);
  const content = contentOf(share);
  // Under a former sha1, the list may find a private send of the same path.
  if (content && content.sentBy === undefined) return content;
  return peer.contents.value.map((each) => each.peek()).find(isAtPath);
}

function withSlashes(path: string): string {
  return path
    .split(/[\\/]+/)
    .filter(Boolean)
    .join('/');
}

/** Stops it, and removes all rows that stand for it. */
function stop({ sha1 }: PeerContentView): Promise<void> {
  const rows = peer.shares.value.filter(
    (each) => each.state === 'done' && !each.to && stillSharedOf(each)?.sha1 === sha1,
  );
  return stopSharing(sha1, rows);
}

function ShareList({ shares, waiting, upload }: NonNullable<ReturnType<typeof rowsOf>>) {
  return (
    <ul class="shares">
      {waiting.map(
        ({
          id,
          item: {
            dropped: { name, size },
          },
        }) => (
          <li key={`waiting ${id}`} class="share">
            <div class="share-text">
              <Name value={name} />
              <span class="cell-sub">{formatBytes(size)}, waiting for upload</span>
            </div>
            <IconButton icon="cross" label={`Cancel upload of ${name}`} onClick={() => uploads.remove(id)} />
          </li>
        ),
      )}
      {upload && (
        <li class="share">
          <div class="share-text">
            <Name value={upload.folder.name} />
            <span class="cell-sub">
              Uploading: {formatCount(upload.done)} of {formatPlural(upload.folder.files.length, 'file')}
            </span>
          </div>
          <div class="share-progress">
            <ProgressBar label={upload.folder.name} value={upload.done / Math.max(1, upload.folder.files.length)} />
          </div>
        </li>
      )}
      {shares.map((share) => (
        <Share key={share.id} share={share} />
      ))}
    </ul>
  );
}

function Share({ share }: { share: ShareView }) {
  const { id, path, to, state, error } = share;
  const name =
    path
      .replace(/[\\/]+$/, '')
      .split(/[\\/]/)
      .at(-1) ?? path;
  /** The upload about whose copy the dialog asks. */
  const [removed, setRemoved] = useState<PeerContentView[]>([]);
  const content = contentOf(share);
  const shared = state === 'done' && !to ? stillSharedOf(share) : undefined;
  const leftOut = share.leftOut.map(({ reason, why, count, paths }) => (
    <span key={reason} class="cell-sub share-left-out">
      {to ? 'Not sent' : 'Not shared'}: <Name value={paths.join(', ')} />
      {count > paths.length && ` and ${formatCount(count - paths.length)} more`}; {leftOutWhy({ reason, why })}
    </span>
  ));
  const isWatched = content?.following?.role === 'watch';
  const isOver = state === 'done' || state === 'failed';
  return (
    <li class="share">
      <div class="share-text">
        {!content ? (
          <Name value={name} />
        ) : (
          <a class="cell-link" href={`/downloads/${content.id}`}>
            <Name value={name} />
          </a>
        )}
        <span class={state === 'failed' ? 'share-error' : 'share-detail'}>
          {error?.message ?? inWords({ ...share, size: share.size ?? content?.size ?? null })}
        </span>
        {leftOut}
      </div>
      {!isOver && (
        <div class="share-progress">
          <ProgressBar label={name} value={progressOf(share)} />
        </div>
      )}
      {isWatched && (
        <LinkButton href={`/downloads/${content.id}`} size="small" icon="peers">
          Followers
        </LinkButton>
      )}
      {state === 'done' && !to && (
        <Badge tone={shared ? 'ok' : 'neutral'} icon={shared ? 'check' : 'minus'}>
          {!shared ? 'No longer shared' : shared.isPrivate ? 'Private' : 'Shared'}
        </Badge>
      )}
      {state === 'failed' && (
        <Badge tone="danger" icon="error">
          Failed
        </Badge>
      )}
      {shared ? (
        <Button
          size="small"
          aria-label={`Stop sharing ${name}`}
          onClick={() => (isUploaded(shared) ? setRemoved([shared]) : stop(shared))}
        >
          Stop sharing
        </Button>
      ) : (
        <IconButton
          icon="cross"
          label={isOver ? `Remove ${name} from this list` : `Cancel ${to ? 'sending' : 'sharing'} ${name}`}
          onClick={() => (isOver ? dismissShare(id) : cancelShare(id))}
        />
      )}
      <RemoveDialog open={removed.length > 0} contents={removed} onClose={() => setRemoved([])} />
    </li>
  );
}

function inWords({ state, bytesReceived, filesFound, bytesHashed, size }: ShareView): string {
  const all = size === null ? '' : ` of ${formatBytes(size)}`;
  switch (state) {
    case 'receiving':
      return `Uploading: ${formatBytes(bytesReceived ?? 0)}${all}`;
    case 'waiting':
      return 'Waiting for other files to be prepared';
    case 'hashing':
      if (size !== null) return `Preparing: ${formatBytes(bytesHashed)}${all}`;
      return filesFound ? `${formatPlural(filesFound, 'file')} found` : 'Looking for files';
    default:
      return size === null ? '' : formatBytes(size);
  }
}

function progressOf({ state, bytesReceived, bytesHashed, size }: ShareView): number | undefined {
  if (size === null || state === 'waiting') return undefined;
  if (size === 0) return 1;
  return (state === 'receiving' ? (bytesReceived ?? 0) : bytesHashed) / size;
}
