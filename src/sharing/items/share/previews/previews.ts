// Shows which files would go to whom, and then shares or sends exactly those.
//
// A preview has a token, which is a hash of the plan and of the state of each file. The share computes the token again
// from its own scan, and fails before it hashes anything if the two differ. A preview with tick boxes stays in memory
// for a while, and the share compares its scan with the files that are ticked in the end.

import { hash } from 'node:crypto';
import { basename } from 'node:path';
import { sharedPathOf } from '../../../../peer/base/manifest/manifest.ts';
import { pathOfPlace } from '../../../../peer/disk/place.ts';
import type { Source, Tick } from '../../../../peer/disk/tree/source.ts';
import { Ticks } from '../../../../peer/disk/tree/ticks.ts';
import { isSecretName, mayHoldSecret } from '../../../../peer/disk/tree/well-known-secrets.ts';
import { RecentMap } from '../../../../runtime/recent-map.ts';
import { inSlices, type Steps } from '../../../../runtime/steps.ts';
import { MARK } from '../../../base/limits.ts';
import { mayExist } from '../../../base/may-exist.ts';
import { PeerError, unknownContent } from '../../../base/peer-error.ts';
import { handedOutPatterns } from '../../../classroom/handed-out-patterns.ts';
import { planToHandIn } from '../../../classroom/send-back.ts';
import { coversTarget, shownTarget } from '../../../machines/targets.ts';
import { type PathSurvey, type PathSurveyOptions, sourceDigest } from '../../../paths/survey-path.ts';
import type { Deliveries } from '../../../send/deliveries/deliveries.ts';
import { shownMode } from '../../../send/delivery-mode.ts';
import type { SentAgain } from '../../../versions/signing/hand-outs.ts';
import type { Peer } from '../../peer.ts';
import type { Shares, ShareView } from '../../service/shares.ts';
import { type ChoiceNotes, choiceNotesOf } from '../exclusions/choice-notes.ts';
import { firstPaths, groupLeftOut, type LeftOutGroup } from '../left-out.ts';
import { type Addressee, addresseesOf } from './addressees.ts';
import { byFolder, type Leaf, leavesOf, pathsIn, privateFactsOf, type TreeFolder, withMarks } from './file-tree.ts';
import { describeFiles, type PreviewFiles } from './preview-files.ts';
import { looksReceived, receivedIn } from './received-files.ts';
import { planToCorrect, planToSend, planToShare, type SendPlan } from './send-plan.ts';
import { hasTickedFile, isAsShown, privatePathsOf, type ShownFiles, withTicksOfCopies } from './shown-files.ts';

/** Previews that are prepared at the same time. Each may hash a large folder. */
const MAX_UNDER_WAY = 4;
/** Trees that stay in memory, and for how long. One of 100,000 files takes about 10 MB. */
const MAX_TREES = 8;
const TREE_MS = 60 * 60_000;
const TREE_ID_BYTES = 16;

/** `PreviewRequestSchema` describes the fields. */
export type SendRequest = (
  | PathRequest
  | { readonly correct: string }
  | { readonly share: string; readonly watch?: boolean | undefined }
) & { readonly ticks?: readonly Tick[] | undefined };

interface PathRequest {
  readonly path: string;
  readonly to: readonly string[];
  readonly again?: SentAgain | undefined;
  readonly answerTo?: string | undefined;
}

type UploadRequest = { readonly upload: string; readonly to: readonly string[] };
type ContentRequest = { readonly content: string; readonly to?: readonly string[] | undefined };
type DropRequest = { readonly dropped: readonly Omit<Leaf, 'marks'>[]; readonly to?: readonly string[] | undefined };
type PreviewOptions = { readonly withTree?: boolean | undefined; readonly progressId?: string | undefined };
export type PreviewRequest = ((SendRequest | UploadRequest) & PreviewOptions) | ContentRequest | DropRequest;

/** `PreviewSchema` describes the fields. */
export interface SendPreview extends PreviewFiles {
  readonly token: string;
  readonly path: string;
  readonly isFolder: boolean;
  readonly leftOut: LeftOutGroup[];
  readonly wasSent: boolean;
  readonly wasSentUnlisted: boolean;
  readonly isPublic: boolean;
  readonly isWatched: boolean;
  readonly targets: { to: string[]; mode: ReturnType<typeof shownMode> }[];
  readonly machines: Addressee[];
  readonly dropped: string[];
  readonly otherTargets: string[];
  readonly tree?: { readonly id?: string; readonly folders: TreeFolder[]; readonly privatePaths?: string[] };
}

/** The parts of `PeerService` that previews need. */
interface SharingService {
  readonly shares: Shares;
  toShare(path: string): Promise<string>;
  requireFreeLinks(): void;
}

interface Progress {
  readonly id: string | undefined;
  filesFound: number;
}

interface KeptTree extends ShownFiles {
  readonly token: string;
  /** See `#planText`. */
  readonly plan: string;
  /** The exclusions that it has started from. Another command may note new ones before the user confirms. */
  readonly choices: SendPlan['choices'];
}

export class Previews {
  readonly #peer: Peer;
  readonly #deliveries: Deliveries;
  readonly #service: SharingService;
  readonly #notes: ChoiceNotes;
  readonly #trees = new RecentMap<string, KeptTree>(MAX_TREES);
  readonly #underWay = new Set<Progress>();

  constructor(peer: Peer, deliveries: Deliveries, service: SharingService, userFolder: string) {
    this.#peer = peer;
    this.#deliveries = deliveries;
    this.#service = service;
    this.#notes = choiceNotesOf(peer, userFolder);
  }

  /** @throws {PeerError} TOO_MANY, UNKNOWN_OPTIONS, NOT_COMPLETE, and as `send`; as `Paths.survey` */
  async preview(request: PreviewRequest, signal: AbortSignal): Promise<SendPreview> {
    if (this.#underWay.size >= MAX_UNDER_WAY) {
      throw new PeerError('TOO_MANY', `${MAX_UNDER_WAY} previews are already in progress; wait until one is finished`);
    }
    const progress = { id: 'progressId' in request ? request.progressId : undefined, filesFound: 0 };
    this.#underWay.add(progress);
    try {
      if ('content' in request) return await this.#describeContent(request);
      if ('dropped' in request) return await this.#describeDrop(request);
      const plan = await this.#plan(request);
      const ticks = 'upload' in request ? [] : request.ticks;
      const onFound = (files: number) => {
        progress.filesFound = files;
      };
      const options = { withExcluded: request.withTree, onFound, signal };
      return await this.#describe({ ...plan, choices: withTicks(plan.choices, ticks) }, options);
    } finally {
      this.#underWay.delete(progress);
    }
  }

  /** Returns the number of files that a preview has found so far; 0 if none with this ID is under way. */
  filesFound(progressId: string): number {
    return this.#underWay.values().find(({ id }) => id === progressId)?.filesFound ?? 0;
  }

  /**
   * Starts the share of a preview. That share fails with CHANGED if the preview is out of date.
   * @param treeId of the preview's tree. With it, the request may have further ticks
   * @throws {PeerError} NOT_FOUND, CHANGED, EMPTY, NOT_ALLOWED; as `planToCorrect`, `PeerService.toShare` and `Shares.begin`
   */
  async send(request: SendRequest, token: string, treeId?: string): Promise<ShareView> {
    const plan = await this.#plan(request);
    const { path, isPublic, isWatched, orders, areChoicesUnknown, earlier } = plan;
    const { ticks = [] } = request;
    const tree = treeId === undefined ? undefined : this.#trees.get(treeId);
    const planText = this.#planText(plan);
    if (treeId !== undefined && (tree?.token !== token || tree.plan !== planText)) throw outOfDate(path);
    const choices = tree ? withTicks(tree.choices, withTicksOfCopies(tree, ticks)) : withTicks(plan.choices, ticks);
    if (tree ? !hasTickedFile(tree, ticks) : isAllUnticked(choices))
      throw new PeerError('EMPTY', 'no file is ticked; tick at least one');
    const { again, answerTo = '' } = 'path' in request ? request : {};
    const trackers = 'correct' in request ? earlier?.tiers.flat() : undefined;
    const audience = isPublic ? { trackers, watch: isWatched } : { to: targetsOf(plan) };
    return this.#service.shares.begin(path, {
      ...audience,
      ...choices,
      orders,
      keepOthers: 'path' in request,
      again,
      answeredItem: this.#peer.paths.entries.get(answerTo)?.path,
      areChoicesUnknown,
      checkSource: (source) => {
        const isSame = tree ? isAsShown(source, tree, ticks, isWatched) : this.#tokenOf(plan, source) === token;
        if (!isSame) throw outOfDate(path);
      },
    });
  }

  /**
   * Sends a received item back without a preview. It leaves out what the user has excluded before, and its share says so.
   * @throws as `planToHandIn`, `PeerService.toShare` and `Shares.begin`
   */
  async handIn(id: string): Promise<ShareView> {
    const request = await planToHandIn(this.#peer, this.#deliveries, id);
    const { path, choices } = await this.#plan(request);
    return this.#service.shares.begin(path, { ...choices, to: request.to, keepEdits: true, keepOthers: true });
  }

  async #plan(request: SendRequest | UploadRequest): Promise<SendPlan> {
    const service = this.#service;
    if ('upload' in request) {
      const path = service.shares.uploadedFolder(request.upload);
      return {
        path,
        isPublic: false,
        isWatched: false,
        orders: [{ to: request.to, mode: 'keep-edits' }],
        choices: {},
        namesAll: true,
      };
    }
    const plan = await this.#planOfPath(request);
    // The operator may have set a share folder since the first delivery.
    await service.toShare(plan.path);
    if (plan.choices.followLinks) service.requireFreeLinks();
    if (plan.earlier && !(await mayExist(plan.path))) {
      throw new PeerError('NOT_FOUND', `${plan.path} is no longer there; put it back, or connect its disk`);
    }
    return plan;
  }

  async #planOfPath(request: SendRequest): Promise<SendPlan> {
    const parts = { peer: this.#peer, notes: this.#notes };
    if ('correct' in request) return await planToCorrect(parts, this.#deliveries, request.correct);
    if ('path' in request) return await planToSend(parts, await this.#service.toShare(request.path), request.to);
    return await planToShare(parts, await this.#service.toShare(request.share), request.watch === true);
  }

  async #describe(plan: SendPlan, options: PathSurveyOptions): Promise<SendPreview> {
    const withTree = options.withExcluded;
    const { path, isPublic, isWatched, orders, choices, namesAll, earlier } = plan;
    if (orders.length > 0) this.#deliveries.prepare();
    const { clock } = this.#peer.scope;
    const answer = { to: targetsOf(plan), keepEdits: orders[0]?.mode === 'keep-edits' };
    const handedOut = isPublic ? [] : await handedOutPatterns(path, answer, this.#deliveries, clock);
    const survey = await this.#peer.paths.survey(path, {
      ...choices,
      ...options,
      isSent: !isPublic,
      namesAll,
      handedOut,
      earlier,
    });
    if (plan.areChoicesUnknown) requireNoOptions(survey);
    const { source, all = source, differences } = survey;
    const { name } = source;
    const isFolder = source.folders.length > 0;
    const included = await this.#inTurns(leavesOf(source));
    const paths = all === source ? undefined : await this.#inTurns(pathsIn(included));
    const isSingleUnticked = !isFolder && isAllUnticked(choices);
    const listed = all === source ? included : await this.#inTurns(leavesOf(all));
    const isTicked = (each: string) => (paths?.has(each) ?? true) && !isSingleUnticked;
    const leaves = await this.#inTurns(withMarks(listed, { name, differences, ...privateFactsOf(all), isTicked }));
    const folders = withTree ? await this.#inTurns(byFolder(leaves)) : undefined;
    const token = this.#tokenOf(plan, source);
    const { added = [], changed = [], removed = [] } = differences ?? {};
    const otherTargets = this.#droppedBy(plan);
    const wasSent = !isPublic && (earlier !== undefined || (await this.#wasSent(path)));
    // The tree shows the excluded files, unless there are too many.
    const leftOut = withTree && survey.all ? all.leftOut : source.leftOut;
    return {
      token,
      path,
      isFolder,
      ...describeFiles(leaves, { name, differences }),
      leftOut: groupLeftOut(leftOut),
      wasSent,
      wasSentUnlisted: wasSent && !earlier,
      isPublic,
      isWatched,
      ...(await this.#audience(orders, !plan.isPublic)),
      dropped: added.length + changed.length + removed.length > 0 ? otherTargets : [],
      otherTargets,
      ...(folders && {
        tree: { id: this.#keepTree(plan, token, all, leaves), folders, privatePaths: privatePathsOf(all) },
      }),
    };
  }

  /** Its files are fixed by its sha1, so there is nothing to tick or to check. */
  async #describeContent({ content: sha1, to }: ContentRequest): Promise<SendPreview> {
    const content = await this.#peer.paths.shown(sha1);
    if (!content) throw unknownContent(sha1);
    const { download, place, sent } = content;
    if (!download || !place) throw new PeerError('NOT_COMPLETE', 'its files are not known yet; wait for the download');
    const path = pathOfPlace(place);
    const { files } = download.info;
    const leafAt = (index: number) => ({ path: sharedPathOf(files, index), size: files.lengthOf(index), marks: 0 });
    const facts = { name: place.savedAs, isReceived: receivedIn(path, this.#peer.own) };
    const leaves = await this.#inTurns(withMarks(Array.from(files.stored(), leafAt), facts));
    const isWatched = !sent && this.#peer.paths.isWatched(path);
    const { isFolder } = download.info;
    const fixed = await this.#describeFixed(leaves, place.savedAs, to);
    return { ...fixed, path, isFolder, isPublic: !sent, isWatched };
  }

  /** The browser then uploads only the ticked files. */
  async #describeDrop({ dropped, to }: DropRequest): Promise<SendPreview> {
    const received = this.#peer.contents.all.filter(({ sent, sharedPath }) => sent && sharedPath === undefined);
    const isReceived = (path: string) => looksReceived(path, received) !== undefined;
    // The text of a file is not known yet.
    const doubtful = new Set(dropped.filter(({ path, size }) => mayHoldSecret(path, size)).map(({ path }) => path));
    const isSecret = (path: string) => path.split('/').some(isSecretName) || doubtful.has(path);
    const isTicked = (path: string) =>
      to ? looksReceived(path, received) !== 'inside' : !isReceived(path) && !isSecret(path);
    const leaves = dropped.map((each) => ({ ...each, marks: 0 }));
    const marked = await this.#inTurns(withMarks(leaves, { name: '', isReceived, isSecret, isTicked }));
    return await this.#describeFixed(marked, '', to);
  }

  /** Describes files that `send` cannot send. */
  async #describeFixed(leaves: readonly Leaf[], name: string, to: readonly string[] | undefined): Promise<SendPreview> {
    return {
      token: hash('sha256', ''),
      path: '',
      isFolder: true,
      ...describeFiles(leaves, { name }),
      leftOut: [],
      wasSent: false,
      wasSentUnlisted: false,
      isPublic: to === undefined,
      isWatched: false,
      ...(await this.#audience(to ? [{ to, mode: 'plain' }] : [], false)),
      dropped: [],
      otherTargets: [],
      tree: { folders: await this.#inTurns(byFolder(leaves)) },
    };
  }

  /** A million files take seconds, during which the peer must keep answering. */
  #inTurns<Result>(steps: Steps<Result>): Promise<Result> {
    return inSlices(steps, this.#peer.scope.clock);
  }

  async #audience(orders: SendPlan['orders'], isPrivate: boolean): Promise<Pick<SendPreview, 'targets' | 'machines'>> {
    const to = targetsOf({ orders });
    return {
      targets: orders.map(({ to, mode }) => ({ to: to.map(shownTarget), mode: shownMode(mode, isPrivate) })),
      machines: to.length > 0 ? addresseesOf(to, await this.#deliveries.searchedTable()) : [],
    };
  }

  /** Returns its ID. */
  #keepTree(plan: SendPlan, token: string, all: Source, leaves: readonly Leaf[]): string {
    const { scope } = this.#peer;
    const id = scope.random.bytes(TREE_ID_BYTES).toString('hex');
    const unticked = new Set(leaves.filter(({ marks }) => marks & MARK.unticked).map(({ path }) => path));
    this.#trees.set(id, { all, unticked, token, plan: this.#planText(plan), choices: plan.choices });
    this.#forgetLater(id);
    return id;
  }

  /** A method of its own, so that the timer holds on to no tree. */
  #forgetLater(id: string): void {
    this.#peer.scope.after(TREE_MS, () => this.#trees.delete(id)).unref();
  }

  #tokenOf(plan: SendPlan, source: Source): string {
    return hash('sha256', this.#planText(plan) + sourceDigest(source));
  }

  /** Changes with everything but the files. */
  #planText({ path, isPublic, isWatched, orders, earlier }: SendPlan): string {
    const { circle } = this.#deliveries;
    // The delivery may pin an address between the two steps.
    const targets = orders.map(({ to, mode }) => [mode, ...new Set(to.map(shownTarget))]);
    // A watcher replaces the earlier version by itself.
    return JSON.stringify([path, isPublic, targets, circle, isWatched || earlier?.sha1]);
  }

  /** All commands of the user note their deliveries, also those that had a peer of their own. */
  async #wasSent(path: string): Promise<boolean> {
    const { keys } = this.#peer;
    if (!keys) return false;
    const name = { name: basename(path), audience: 'sent' } as const;
    if ((await keys.deliveredPaths.pathOf(name, keys.publicKeyOf(path, 'sent'))) !== undefined) return true;
    return (await keys.lineages.of(name)).some(({ source }) => source === path);
  }

  /** A new version ends all deliveries of its path. Returns those of their targets that the plan does not name. */
  #droppedBy(plan: SendPlan): string[] {
    const to = targetsOf(plan);
    const before = this.#peer.paths.entries.atPath(plan.path).sha1s.flatMap((sha1) => this.#deliveries.targetsOf(sha1));
    const dropped = before.filter(
      (other) => !to.some((target) => coversTarget(target, other) || target === shownTarget(other)),
    );
    return [...new Set(dropped.map(shownTarget))];
  }
}

function withTicks(choices: SendPlan['choices'], ticks: readonly Tick[] = []): SendPlan['choices'] {
  return { ...choices, ticks: new Ticks([...(choices.ticks ?? []), ...ticks]).list };
}

/** The scan of a single file ignores ticks, so it would not notice. */
function isAllUnticked({ ticks = [] }: SendPlan['choices']): boolean {
  return new Ticks(ticks).at('') === false && !ticks.some(({ isTicked }) => isTicked);
}

/** Refuses a version that may differ from the earlier one only because `--exclude` or `--follow-links` is missing. */
function requireNoOptions({ source, differences }: PathSurvey): void {
  const links = source.leftOut.filter(({ reason }) => reason === 'outside-link').map(({ path }) => path);
  const uncertain = differences
    ? [...differences.added, ...(differences.removed.length > 0 ? links : [])]
    : ['its files'];
  if (uncertain.length === 0) return;
  throw new PeerError(
    'UNKNOWN_OPTIONS',
    `your peer does not know with which options you sent ${source.name}, so it cannot tell whether to send ${firstPaths(uncertain)}; repeat your command once, or remove ${source.name} from your list and send it anew`,
  );
}

function outOfDate(path: string): PeerError {
  return new PeerError('CHANGED', `${path} has changed since the preview, so nothing was sent; look at it again`);
}

function targetsOf({ orders }: Pick<SendPlan, 'orders'>): string[] {
  return orders.flatMap(({ to }) => to);
}
