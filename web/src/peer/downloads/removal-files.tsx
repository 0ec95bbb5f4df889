import type { DeletableFilesView } from '../../../../src/api/peer/file-schemas.ts';
import { Button } from '../../components/button.tsx';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';

type Kind = DeletableFilesView['files'][number]['kind'];

const REMARKS: Record<Kind, string | undefined> = {
  file: undefined,
  part: 'unfinished',
  upload: 'copy of your upload',
  replaced: 'replaced by an update',
  version: 'hidden version',
  work: 'work file of updates',
};

interface RemovalFilesProps {
  readonly plans: readonly DeletableFilesView[];
  readonly onMore: () => void;
}

/** Lists the files that a removal deletes, and those that stay. */
export function RemovalFiles({ plans, onMore }: RemovalFilesProps) {
  const deleted = plans.map(({ folder, files, total }) => ({
    folder,
    total,
    files: files.map(({ path, kind }) => ({ path, remark: REMARKS[kind] })),
  }));
  const kept = plans.map(({ folder, kept, keptTotal }) => ({
    folder,
    total: keptTotal,
    files: kept.map((path) => ({ path })),
  }));
  const keptTotal = plans.reduce((sum, each) => sum + each.keptTotal, 0);
  const untouched = plans.filter(({ total }) => total === 0).length;
  return (
    <>
      <details open>
        <summary>Files to delete</summary>
        <FileList label="Files to delete" groups={deleted} onMore={onMore} />
      </details>
      {keptTotal > 0 && (
        <details open>
          <summary>
            {formatPlural(keptTotal, 'file')} {keptTotal === 1 ? 'stays' : 'stay'} on the disk
          </summary>
          <p class="soft">Files that you may have edited, added or shared are never deleted.</p>
          <FileList label="Files that stay" groups={kept} onMore={onMore} />
        </details>
      )}
      {untouched > 0 && <p>All files of {formatPlural(untouched, 'other item')} stay.</p>}
      {keptTotal + untouched === 0 && <p>No file stays.</p>}
    </>
  );
}

interface Group {
  readonly folder: string | null;
  readonly total: number;
  readonly files: readonly { readonly path: string; readonly remark?: string | undefined }[];
}

function FileList({ label, groups, onMore }: { label: string; groups: readonly Group[]; onMore: () => void }) {
  const byFolder = Map.groupBy(
    groups.filter(({ total }) => total > 0),
    ({ folder }) => folder,
  );
  const unshown = groups.reduce((sum, { total, files }) => sum + total - files.length, 0);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="removal-files" aria-label={label} tabIndex={0}>
      {Array.from(byFolder, ([folder, inFolder]) => (
        <div key={folder}>
          <p class="soft">
            In <bdi class="wrap">{folder}</bdi>:
          </p>
          <ul>
            {inFolder
              .flatMap(({ files }) => files)
              .map(({ path, remark }) => (
                <li key={path}>
                  <bdi class="wrap">{path}</bdi>
                  {remark && <span class="soft"> ({remark})</span>}
                </li>
              ))}
          </ul>
        </div>
      ))}
      {unshown > 0 && (
        <Button size="small" onClick={onMore}>
          Show more ({formatCount(unshown)} not shown)
        </Button>
      )}
    </section>
  );
}
