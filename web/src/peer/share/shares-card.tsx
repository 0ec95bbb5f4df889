import { computed } from '@preact/signals';
import type { ShareView } from '../../../../src/api/peer/peer-schemas.ts';
import { Badge } from '../../components/badge.tsx';
import { IconButton, LinkButton } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { Name } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { DeliveryRow } from '../deliveries/delivery-row.tsx';
import { needsAttention } from '../deliveries/delivery-words.ts';
import { peer } from '../live/peer-live.ts';
import { dismissShare } from '../peer-actions.ts';
import { uploadedFolder, uploads } from './uploads.ts';

const NAMED_SECRETS = 5;
/** Deliveries besides the recent ones. The list of contents has them all. */
const MAX_EARLIER = 20;

const noteworthy = computed(() => peer.contents.value.filter(({ value }) => needsAttention(value.delivery)));

/**
 * What the user has recently sent privately, or else shared, with its progress or result, newest first. The peer forgets
 * these when it stops, so the first page adds each stored delivery that needs attention.
 */
export function SharesCard({ isPrivate }: { isPrivate: boolean }) {
  const belongs = ({ to }: { to?: unknown }) => (to !== undefined) === isPrivate;
  // Sending a folder again replaces its earlier content.
  const isReplaced = ({ to, sha1 }: ShareView) =>
    to && sha1 !== null && !(peer.contents.value.length > 0 && peer.content(sha1));
  const shares = peer.shares.value.filter((share) => belongs(share) && !isReplaced(share)).reverse();
  // Sending the same bytes again makes another share, but they have one delivery.
  const rows = Map.groupBy(shares, ({ id, sha1 }) => (isPrivate ? (sha1 ?? id) : id));
  const earlier = isPrivate ? noteworthy.value.filter(({ value }) => !rows.has(value.sha1)) : [];
  const waiting = uploads.waiting.value.filter(({ item }) => belongs(item));
  const upload = uploadedFolder.value && belongs(uploadedFolder.value) && uploadedFolder.value;
  if (shares.length + earlier.length + waiting.length === 0 && !upload) return null;
  return (
    <Card title={isPrivate ? 'Deliveries' : 'Recently shared'} flush>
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
        {[...rows.values()].map((alike) => (
          <Share
            key={alike[0].id}
            share={alike[0]}
            onDismiss={() => Promise.all(alike.map(({ id }) => dismissShare(id)))}
          />
        ))}
        {earlier.slice(0, MAX_EARLIER).map(({ value }) => (
          <DeliveryRow key={value.sha1} content={value} />
        ))}
        {earlier.length > MAX_EARLIER && (
          <li class="share soft">And {formatCount(earlier.length - MAX_EARLIER)} more in the list below.</li>
        )}
      </ul>
    </Card>
  );
}

function Share({ share, onDismiss }: { share: ShareView; onDismiss: () => void }) {
  const { path, to, state, sha1, error } = share;
  const name =
    path
      .replace(/[\\/]+$/, '')
      .split(/[\\/]/)
      .at(-1) ?? path;
  const content = sha1 !== null && peer.contents.value.length > 0 ? peer.content(sha1)?.value : undefined;
  const leftOut = share.leftOut?.map(({ reason, why, count, paths }) => (
    <span key={reason} class="cell-sub share-left-out">
      {to ? 'Not sent' : 'Not shared'}: <Name value={paths.join(', ')} />
      {count > paths.length && ` and ${formatCount(count - paths.length)} more`}; {why}
    </span>
  ));
  if (to && content?.delivery) {
    return (
      <DeliveryRow content={content} onDismiss={onDismiss}>
        {leftOut}
      </DeliveryRow>
    );
  }
  const isWatched = content?.following?.role === 'watch';
  const isOver = state === 'done' || state === 'failed';
  return (
    <li class="share">
      <div class="share-text">
        {sha1 === null ? (
          <Name value={name} />
        ) : (
          <a class="cell-link" href={`/downloads/${sha1}`}>
            <Name value={name} />
          </a>
        )}
        <span class={state === 'failed' ? 'share-error' : 'share-detail'}>
          {error?.message ?? inWords({ ...share, size: share.size ?? content?.size ?? null })}
        </span>
        {share.secrets !== undefined && share.secrets.length > 0 && (
          <span class="cell-sub share-left-out">
            Shared, but may be secret: <Name value={share.secrets.slice(0, NAMED_SECRETS).join(', ')} />
            {share.secrets.length > NAMED_SECRETS && ' and more'}; to leave it out, list it in .swarmkeeperignore and
            share again
          </span>
        )}
        {leftOut}
      </div>
      {!isOver && (
        <div class="share-progress">
          <ProgressBar label={name} value={progressOf(share)} />
        </div>
      )}
      {isWatched && (
        <LinkButton href={`/downloads/${sha1}`} size="small" icon="peers">
          Followers
        </LinkButton>
      )}
      {state === 'done' && !to && (
        <Badge tone="ok" icon="check">
          {content?.isPrivate ? 'Private' : 'Shared'}
        </Badge>
      )}
      {state === 'failed' && (
        <Badge tone="danger" icon="error">
          Failed
        </Badge>
      )}
      <IconButton
        icon="cross"
        label={isOver ? `Remove ${name} from this list` : `Cancel ${to ? 'sending' : 'sharing'} ${name}`}
        onClick={onDismiss}
      />
    </li>
  );
}

function inWords({ state, bytesReceived, bytesHashed, size }: ShareView): string {
  const all = size === null ? '' : ` of ${formatBytes(size)}`;
  switch (state) {
    case 'receiving':
      return `Uploading: ${formatBytes(bytesReceived ?? 0)}${all}`;
    case 'waiting':
      return 'Waiting for other files to be prepared';
    case 'hashing':
      return size === null ? 'Looking for files' : `Preparing: ${formatBytes(bytesHashed)}${all}`;
    default:
      return size === null ? '' : formatBytes(size);
  }
}

function progressOf({ state, bytesReceived, bytesHashed, size }: ShareView): number | undefined {
  if (size === null || state === 'waiting') return undefined;
  if (size === 0) return 1;
  return (state === 'receiving' ? (bytesReceived ?? 0) : bytesHashed) / size;
}
