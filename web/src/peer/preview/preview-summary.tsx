// A preview in words: the item, any warnings, its files or their changes, and the machines.

import type { PreviewView } from '../../../../src/api/peer/preview-schemas.ts';
import { shownName } from '../../../../src/runtime/text/visible-text.ts';
import { Banner } from '../../components/banner.tsx';
import { Icon, type IconName } from '../../components/icon.tsx';
import { Name } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { lastName } from '../downloads/edit-words.ts';
import { peer } from '../live/peer-live.ts';

type Paths = PreviewView['files'];

const NAMED_SECRETS = 5;
const REPLACED_FOLDER = / \(replaced \d{4}-\d\d-\d\d/;
const ADDRESS = /^[\d.]+$|:/;

const EXACT = 'Each copy becomes exactly yours. Edited files get another name, and replaced files are not kept.';
const EFFECTS: Partial<Record<PreviewView['targets'][number]['mode'], string>> = {
  'keep-edits':
    'Edits on those machines stay. An edited file gets another name only if you changed it too. To start with clean copies, send it under a new name.',
  update: EXACT,
  mirror: EXACT,
  plain:
    'Sent without --keep-edits: edited files in a folder get another name, and a single file arrives as a new copy.',
};

/** Exceptions come first, because the rest may need scrolling. */
const MACHINES: readonly { state: PreviewView['machines'][number]['state']; icon: IconName; label: string }[] = [
  { state: 'other-key', icon: 'lock', label: 'Other key, will get nothing' },
  { state: 'unknown', icon: 'warning', label: 'Not found' },
  { state: 'absent', icon: 'clock', label: 'Off, will get it later' },
  { state: 'present', icon: 'system', label: 'On now' },
];

export function isUnchanged({ changes }: PreviewView): boolean {
  return changes !== null && Object.values(changes).every(({ count }) => count === 0);
}

export function PreviewSummary({ preview, uploadName }: { preview: PreviewView; uploadName: string | undefined }) {
  const { path, isFolder, files, size, isPublic, leftOut } = preview;
  return (
    <>
      <div class="preview-item">
        <Icon name={isFolder ? 'folder' : 'file'} size={28} />
        <div>
          <h3>
            <Name value={uploadName ?? lastName(path)} />
          </h3>
          <p>
            {formatPlural(files.count, 'file')} · {formatBytes(size)} · {isPublic ? 'public' : 'private'}
          </p>
          <p class="preview-note">
            {uploadName ? 'An uploaded copy. It corrects nothing, and cannot be corrected.' : <Name value={path} />}
          </p>
        </div>
      </div>
      <Warnings preview={preview} />
      <Files preview={preview} />
      {leftOut.length > 0 && (
        <div>
          <h3>Left out</h3>
          {leftOut.map((group) => (
            <p key={group.reason}>
              <Name value={inOneLine(group)} /> <span class="preview-note">({group.why})</span>
            </p>
          ))}
        </div>
      )}
      <Machines preview={preview} />
    </>
  );
}

function Warnings({ preview: { path, secrets, wasSentUnlisted, dropped } }: { preview: PreviewView }) {
  const kept = peer.contents.value.flatMap((each) => each.peek().kept ?? []);
  const renamed = kept.findLast((file) => file.path === path);
  return (
    <>
      {renamed && (
        <Banner tone="warning" title="Your work may be in another file">
          A new version replaced <bdi>{lastName(path)}</bdi>. Your earlier work was kept as{' '}
          <bdi>{lastName(renamed.keptAs)}</bdi>, which is not included.
        </Banner>
      )}
      {REPLACED_FOLDER.test(path) && (
        <Banner tone="warning" title="This is an earlier version">
          A correction moved the files that it replaced into this folder. The current files are beside it.
        </Banner>
      )}
      {secrets.count > 0 && (
        <Banner tone="warning" title="This includes files that may be secret">
          <bdi>{inOneLine({ ...secrets, paths: secrets.paths.slice(0, NAMED_SECRETS) })}</bdi>. To leave them out, list
          them in a file <code>.swarmkeeperignore</code> in the folder.
        </Banner>
      )}
      {wasSentUnlisted && (
        <Banner tone="warning" title="You have sent this before">
          This corrects those copies. That delivery is not in your list, so files that you excluded then may be included
          now.
        </Banner>
      )}
      {dropped.length > 0 && (
        <Banner tone="warning" title="This ends an earlier delivery">
          It went to <bdi>{dropped.join(', ')}</bdi>. Only the machines below get these changes.
        </Banner>
      )}
    </>
  );
}

function Files({ preview }: { preview: PreviewView }) {
  const { files, changes, isFolder } = preview;
  if (!changes && !isFolder) return null;
  return (
    <div>
      {changes && (
        <>
          <h3>{isUnchanged(preview) ? 'Nothing has changed since you sent it' : 'Corrects what you sent before'}</h3>
          <PathList label="added" icon="plus" list={changes.added} />
          <PathList label="changed" icon="swap" list={changes.changed} />
          <PathList label="removed" icon="minus" list={changes.removed} />
        </>
      )}
      {isFolder && <PathList label="in total" icon="file" list={files} isOpen={!changes} />}
    </div>
  );
}

function PathList(props: { label: string; icon: IconName; list: Paths; isOpen?: boolean }) {
  const { label, icon, list, isOpen = true } = props;
  const { count, paths } = list;
  if (count === 0) return null;
  const title = `${formatCount(count)} ${label}`;
  return (
    <details class="preview-paths" open={isOpen}>
      <summary>{title}</summary>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling region must be focusable */}
      <ul aria-label={title} tabIndex={0}>
        {paths.map((path) => (
          <li key={path}>
            <Icon name={icon} size={14} />
            <Name value={path} />
          </li>
        ))}
        {count > paths.length && <li class="soft">and {formatCount(count - paths.length)} more</li>}
      </ul>
    </details>
  );
}

function Machines({ preview: { machines, targets, changes } }: { preview: PreviewView }) {
  const byState = Map.groupBy(machines, ({ state }) => state);
  const byEffect = Map.groupBy(changes ? targets : [], ({ mode }) => EFFECTS[mode]);
  const namesOf = (some: typeof targets) => some.flatMap(({ to }) => to).join(', ');
  // A click on a machine sends to its address, but the user knows it by its name.
  const isOneMachine = machines.length === 1 && machines[0].state !== 'unknown' && ADDRESS.test(namesOf(targets));
  return (
    <div>
      <h3>
        To <bdi>{isOneMachine ? shownName(machines[0].name) : namesOf(targets)}</bdi>
      </h3>
      {Array.from(byEffect, ([effect, some]) => (
        <p key={effect} class="preview-note">
          {byEffect.size > 1 && <bdi>{namesOf(some)}: </bdi>}
          {effect}
        </p>
      ))}
      {MACHINES.map(({ state, icon, label }) => {
        const names = byState.get(state)?.map(({ name }) => shownName(name));
        return (
          names && (
            <div key={state} class="preview-machines">
              <span class="preview-note">
                <Icon name={icon} size={14} /> {label}: {formatCount(names.length)}
              </span>
              <ul aria-label={label}>
                {names.map((name, index) => (
                  <li key={index}>
                    <Name value={name} />
                  </li>
                ))}
              </ul>
            </div>
          )
        );
      })}
    </div>
  );
}

function inOneLine({ paths, count }: Paths): string {
  return `${paths.join(', ')}${count > paths.length ? ` and ${formatCount(count - paths.length)} more` : ''}`;
}
