// What the user must know before confirming a preview. The warnings follow the ticks.

import type { PreviewView } from '../../../../src/api/peer/preview-schemas.ts';
import { Banner } from '../../components/banner.tsx';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { onlyReceives } from '../classroom/hand-ins/received-items.ts';
import { lastName } from '../downloads/edit-words.ts';
import { peer } from '../live/peer-live.ts';
import { countOf, type TreeNode } from './file-tree.ts';
import type { Paths, Selection } from './selection.ts';

const MAX_NAMED = 5;
const REPLACED_FOLDER = / \(replaced \d{4}-\d\d-\d\d/;

interface WarningsProps {
  readonly preview: PreviewView;
  readonly selection: Selection;
  readonly root: TreeNode;
  readonly isNewVersion: boolean;
}

/** Those that depend on the ticks stand below the tree, so that a click does not move the boxes. */
export function Warnings({ preview, root }: Pick<WarningsProps, 'preview' | 'root'>) {
  const { path, isWatched, wasSentUnlisted, received, secrets } = preview;
  const kept = peer.contents.value.flatMap((each) => each.peek().kept ?? []);
  const renamed = kept.findLast((file) => file.path === path);
  const withheld = received.count === 0 ? countOf(root, 'received') : 0;
  const keptSecrets = secrets.count === 0 ? countOf(root, 'secret') : 0;
  return (
    <>
      {isWatched && (
        <Banner tone="warning" title="Each later change becomes public too">
          {root.children ? 'That includes files that you add, without a preview.' : 'You will not be asked again.'}
        </Banner>
      )}
      {withheld > 0 && (
        <Banner tone="info" title={`${formatPlural(withheld, 'file')} came to you privately`}>
          {staysHere(withheld)}
        </Banner>
      )}
      {keptSecrets > 0 && (
        <Banner tone="info" title={`${formatPlural(keptSecrets, 'file')} may be secret`}>
          {staysHere(keptSecrets)}
        </Banner>
      )}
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
      {wasSentUnlisted && (
        <Banner tone="info" title="Changes are not marked">
          The earlier delivery is not in your list.
        </Banner>
      )}
    </>
  );
}

export function SelectionWarnings({ preview, selection, isNewVersion }: Omit<WarningsProps, 'root'>) {
  const { isPublic, targets, otherTargets } = preview;
  const { received, secrets, broughtBack } = selection;
  // Only a pupil who hands in needs no warning. A teacher's answers may reach the next login of their machine.
  const passesOn = received.count > 0 && (isPublic || preview.machines.length > 1 || !onlyReceives.value);
  return (
    <>
      {passesOn && (
        <Banner tone="danger" title={`This ${isPublic ? 'publishes' : 'passes on'} files that came to you privately`}>
          <bdi>{inOneLine(received)}</bdi>
        </Banner>
      )}
      {secrets.count > 0 && (
        <Banner tone="warning" title="This includes files that may be secret">
          <bdi>{inOneLine(secrets)}</bdi>
        </Banner>
      )}
      {broughtBack.count > 0 && (
        <Banner tone="warning" title="This includes files that you excluded before">
          <bdi>{inOneLine(broughtBack)}</bdi>
        </Banner>
      )}
      {isNewVersion && otherTargets.length > 0 && (
        <Banner tone="warning" title="This ends an earlier delivery">
          It went to <bdi>{otherTargets.join(', ')}</bdi>.
          {targets.length > 0 && ' Only the machines below get these changes.'}
        </Banner>
      )}
    </>
  );
}

function staysHere(count: number): string {
  return count === 1 ? 'It stays here unless you tick it.' : 'They stay here unless you tick them.';
}

export function inOneLine({ paths, count }: Paths): string {
  const named = paths.slice(0, MAX_NAMED);
  return `${named.join(', ')}${count > named.length ? ` and ${formatCount(count - named.length)} more` : ''}`;
}
