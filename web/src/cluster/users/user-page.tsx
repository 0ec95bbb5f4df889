import type { Totals, User, UserChange, UserDetail } from '../../../../src/api/private-schemas.ts';
import { ApiFailure, getJson, send } from '../../api/api-client.ts';
import { useCursors } from '../../api/use-cursors.ts';
import { isAged, useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Card, Fact, Facts, StatTile, StatTiles } from '../../components/card.tsx';
import { DataTable, Pager, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { CheckBox } from '../../components/field.tsx';
import { ListAge } from '../../components/list-age.tsx';
import { Page } from '../../components/page.tsx';
import { toast, toastError } from '../../components/toasts.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatDuration, formatMinute } from '../../formatting/durations.ts';
import { formatCount } from '../../formatting/numbers.ts';
import { commitIndex } from '../../live/cluster-live.ts';
import { ContentLink, formatRatio, TOTALS_COLUMNS } from './totals-columns.tsx';
import { UserBadge } from './user-badge.tsx';
import { UserClients } from './user-clients.tsx';
import { UsersRefusal } from './users-refusal.tsx';

const PAGE_SIZE = 50;
const BACK = { href: '/users', label: 'Users' };

const COLUMNS: readonly TableColumn<Totals>[] = [
  {
    key: 'sha1',
    title: 'Content',
    grow: true,
    cell: ({ sha1, uploadFactor = 1, downloadFactor = 1 }) => (
      <>
        <ContentLink sha1={sha1} />
        {uploadFactor !== 1 && <span class="cell-sub">upload ×{uploadFactor}</span>}
        {downloadFactor !== 1 && <span class="cell-sub">download ×{downloadFactor}</span>}
      </>
    ),
  },
  ...TOTALS_COLUMNS,
];

/** One user: totals, rules, present clients, and the totals for each content. */
export function UserPage({ id }: { id: string }) {
  const cursors = useCursors(id, PAGE_SIZE);
  const { after, before, first, previous } = cursors;
  const path = `/api/v1/users/${id}?limit=${PAGE_SIZE}&stale=true${after === undefined ? '' : `&after=${after}`}`;
  const load = (signal: AbortSignal) => getJson<UserDetail>(path, signal);
  const { data: user, error, busy, reload } = useResource(path, load, commitIndex, isAged);

  const isMissing = error instanceof ApiFailure && (error.status === 404 || error.status === 400);
  if (user === undefined || isMissing) {
    return (
      <Page title="User" back={BACK}>
        {isMissing ? <EmptyState icon="peers" title="There is no such user" /> : <UsersRefusal error={error} />}
      </Page>
    );
  }
  return (
    <Page title={user.id} note={<UserBadge user={user} />} back={BACK}>
      <UsersRefusal error={error} />
      <Implausible user={user} />
      <ListAge of={user} />
      <StatTiles label="Totals of the user">
        <StatTile
          label="Uploaded"
          value={formatBytes(user.creditedUpload)}
          detail={`${formatBytes(user.uploaded)} reported`}
        />
        <StatTile
          label="Downloaded"
          value={formatBytes(user.creditedDownload)}
          detail={`${formatBytes(user.downloaded)} reported`}
        />
        <StatTile label="Ratio" value={formatRatio(user)} detail="after factors" />
        <StatTile label="Seeded" value={formatDuration(user.seedingSeconds * 1_000)} detail="all contents together" />
        <StatTile label="Completed" value={formatCount(user.completions)} detail="downloads so far" />
      </StatTiles>
      <Rules user={user} onChanged={reload} />
      <UserClients id={id} />
      <Card title="Contents" flush>
        <DataTable
          caption={`Totals of ${user.id} for each content`}
          columns={COLUMNS}
          rows={user.totals}
          rowKey={({ sha1 }) => sha1}
          rowsBefore={before}
          busy={busy}
          empty={<EmptyState icon="contents" title="This user has not announced anything yet" />}
        />
        {(first !== undefined || user.next !== null) && (
          <Pager
            what="contents"
            from={before + 1}
            to={before + user.totals.length}
            total={undefined}
            onFirst={first}
            onPrevious={previous}
            onNext={busy ? undefined : cursors.next(user.next)}
          />
        )}
      </Card>
    </Page>
  );
}

function Implausible({ user: { id, implausibleUpload, implausibleDownload } }: { user: User }) {
  if (implausibleUpload + implausibleDownload === 0) return null;
  return (
    <Banner tone="warning" title="A client has reported more than any link could carry">
      {formatBytes(implausibleUpload)} of upload and {formatBytes(implausibleDownload)} of download are not credited. To
      change the totals, use <code>swarmkeeper users correct {id}</code>.
    </Banner>
  );
}

function Rules({ user, onChanged }: { user: User; onChanged: () => void }) {
  const { id, isEnabled, mayLeech, hasPasskey, expiresAt, uploadFactor, downloadFactor, peersPerContent } = user;
  const change = async (rules: Omit<UserChange, 'id'>, done: string) => {
    await send('POST', '/api/v1/users', { users: [{ id, ...rules }] }).then(() => toast(done), toastError);
    onChanged();
  };
  return (
    <Card title="Rules">
      <Facts>
        <Fact label="Account">
          <CheckBox
            label="Enabled"
            checked={isEnabled}
            onChange={(isEnabled) => change({ isEnabled }, `${id} is ${isEnabled ? 'enabled' : 'disabled'}`)}
          />
        </Fact>
        <Fact label="Leeching">
          <CheckBox
            label="May download"
            checked={mayLeech}
            onChange={(mayLeech) => change({ mayLeech }, `${id} may ${mayLeech ? 'download' : 'only seed'}`)}
          />
        </Fact>
        <Fact label="Passkey">
          {hasPasskey ? 'Set, and never shown' : 'None'}. For a new one, run <code>swarmkeeper users rotate {id}</code>
        </Fact>
        <Fact label="Expires">{expiresAt === null ? 'never' : formatMinute(expiresAt)}</Fact>
        <Fact label="Factors">
          upload ×{uploadFactor}, download ×{downloadFactor}
        </Fact>
        <Fact label="Peers per content">{formatLimit(peersPerContent)}</Fact>
        <Fact label="Download limit">{formatLimit(user.maxDownloads)}</Fact>
      </Facts>
    </Card>
  );
}

function formatLimit(limit: number | null): string {
  return limit === null ? 'the limit of the site' : String(limit || 'any number');
}
