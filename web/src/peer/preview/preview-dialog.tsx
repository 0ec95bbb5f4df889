// The one question before any file leaves this machine: which files, and who can get them. The dialog stays until the
// share has begun, because the peer refuses files that have changed since the preview. It then shows them again.

import { useEffect, useMemo, useState } from 'preact/hooks';
import type { ShareView } from '../../../../src/api/peer/peer-schemas.ts';
import type { PreviewView, TickBody } from '../../../../src/api/peer/preview-schemas.ts';
import { MAX_TICKS } from '../../../../src/sharing/base/limits.ts';
import { send } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { lastName } from '../downloads/edit-words.ts';
import { peer } from '../live/peer-live.ts';
import { cancelShare, dismissShare } from '../share/share-actions.ts';
import { type Again, AgainQuestion, mayBeNewClass } from './again-question.tsx';
import { CheckingFiles } from './checking-files.tsx';
import { FileTree, type TreeNode } from './file-tree.ts';
import { openPreviews, type PreviewQuestion } from './open-previews.ts';
import { isUnchanged, PreviewSummary } from './preview-summary.tsx';
import { selectionOf } from './selection.ts';

/** For a correction, the peer hashes the changed files first. */
const PREVIEW_MS = 60 * 60_000;
const TOO_MANY = `A folder can have at most ${formatCount(MAX_TICKS)} exceptions. Tick or untick whole folders instead.`;

interface Failure {
  readonly code?: string;
  readonly message: string;
}

/** Shows the dialogs of `showPreview`. */
export function OpenPreviews() {
  const [first] = openPreviews.value;
  return first ? <PreviewDialog key={first.request} {...first} /> : null;
}

export function PreviewDialog(props: PreviewQuestion & { readonly onBack?: () => void }) {
  const { title, request, action, onBack, onClose } = props;
  /** The ticks of the earlier attempts are the start of this one. */
  const [attempt, setAttempt] = useState({ number: 0, ticks: [] as readonly TickBody[] });
  const [clicks, setClicks] = useState(0);
  const [sending, setSending] = useState<{ readonly begun?: Promise<ShareView>; readonly shareId?: number }>();
  const [again, setAgain] = useState<Again>();
  const [failure, setFailure] = useState<Failure>();
  const [progressId] = useState(() => Math.random().toString(36).slice(2));
  const { data, error, busy } = useResource(String(attempt.number), (signal) => {
    const body = action ? request : { ...request, ticks: attempt.ticks, withTree: true, progressId };
    return send<PreviewView>('POST', '/api/v1/previews', body, PREVIEW_MS, signal);
  });
  const loaded = busy || error ? undefined : data;
  const asksAgain = loaded !== undefined && mayBeNewClass(request, loaded);
  // A new class has nothing to compare with.
  const preview = loaded && again === 'new-class' ? { ...loaded, changes: null, wasSentUnlisted: false } : loaded;
  const tree = useMemo(
    () => loaded && new FileTree(lastName(loaded.path), loaded.tree!.folders, loaded.tree!.privatePaths),
    [loaded],
  );
  const selection = useMemo(() => tree && selectionOf(tree, preview!.changes), [tree, clicks, again]);
  const share = sending && peer.shares.value.find(({ id }) => id === sending.shareId);
  const isCorrection = 'correct' in request;

  const allTicks = () => [...attempt.ticks, ...(tree?.ticks() ?? [])];
  const lookAgain = (why?: Failure) => {
    setSending(undefined);
    setFailure(why);
    setAttempt({ number: attempt.number + 1, ticks: action ? [] : allTicks() });
  };
  const tick = (node: TreeNode, isTicked: boolean) => {
    tree!.setTicked(node, isTicked);
    setClicks((count) => count + 1);
  };
  const runAction = async () => {
    setSending({});
    try {
      await action!.run(new Set(tree!.leaves.filter(({ ticked }) => ticked === 0).map(({ path }) => path)));
      onClose(true);
    } catch (why) {
      setSending(undefined);
      setFailure(why as Failure);
    }
  };
  const confirm = () => {
    setFailure(undefined);
    if (action) return void runAction();
    const ticks = allTicks();
    if (ticks.length > MAX_TICKS) return setFailure({ message: TOO_MANY });
    const body = { ...request, ticks, again, token: preview!.token, treeId: preview!.tree!.id };
    const begun = send<ShareView>('POST', '/api/v1/previews/send', body);
    setSending({ begun });
    begun.then(({ id }) => setSending({ begun, shareId: id }), lookAgain);
  };
  useEffect(() => {
    if (share?.state === 'done') onClose(true);
    if (!share?.error) return;
    void dismissShare(share.id);
    lookAgain(share.error);
  }, [share?.state]);

  const cancel = () => {
    // A refused request has begun nothing.
    sending?.begun?.then(
      ({ id }) => cancelShare(id, isCorrection),
      () => {},
    );
    onClose(false);
  };
  const isPublic = preview?.isPublic ?? 'share' in request;
  const hasNoNews = isCorrection && selection !== undefined && isUnchanged(preview!, selection);
  const verb = isPublic && !isCorrection ? 'Share' : 'Send';
  const actions = (
    <>
      {onBack && !sending && <Button onClick={onBack}>Back</Button>}
      {!(action && sending) && <Button onClick={cancel}>Cancel</Button>}
      {sending?.shareId !== undefined && <Button onClick={() => onClose(true)}>Continue in the background</Button>}
      {(error || hasNoNews) && !sending && <Button onClick={() => lookAgain()}>Check again</Button>}
      {selection && (
        <Button
          variant={hasNoNews ? 'secondary' : isPublic && selection.received.count > 0 ? 'danger' : 'primary'}
          icon={action?.isLink ? 'link' : verb === 'Share' ? 'share' : 'send'}
          busy={!!sending}
          disabled={selection.files === 0 || (asksAgain && !again)}
          onClick={confirm}
        >
          {action?.isLink ? 'Create the link' : hasNoNews ? 'Send again' : `${verb} now`}
        </Button>
      )}
    </>
  );
  const problem = error ?? failure;
  return (
    <Dialog open title={title} onClose={cancel} actions={actions}>
      {problem && (
        <Banner tone="danger" title={verb === 'Share' ? 'Nothing was shared' : 'Nothing was sent'}>
          {!error && failure?.code === 'CHANGED'
            ? 'The files have changed meanwhile. Check them again.'
            : problem.message}
        </Banner>
      )}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling region must be focusable */}
      <section class="preview" aria-label="Preview" tabIndex={0} hidden={error !== undefined}>
        {asksAgain && <AgainQuestion value={again} disabled={!!sending} onChange={setAgain} />}
        {preview && tree && selection ? (
          <PreviewSummary
            preview={preview}
            tree={tree}
            selection={selection}
            isLink={action?.isLink === true}
            isNewClass={again === 'new-class'}
            isBusy={!!sending}
            onTick={'content' in request ? undefined : tick}
          />
        ) : (
          !error && <CheckingFiles progressId={progressId} />
        )}
      </section>
      {sending && share?.size ? <ProgressBar label="Preparing" value={share.bytesHashed / share.size} /> : null}
      {sending && !share?.size && (
        <ProgressBar
          label="Preparing"
          value={undefined}
          text={`${formatPlural(share?.filesFound ?? 0, 'file')} found`}
        />
      )}
    </Dialog>
  );
}
