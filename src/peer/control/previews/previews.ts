// Shows what a delivery would send to whom, and then sends exactly that.
//
// Nothing is stored between the two steps. A preview has a token, which is a hash of the plan and of the state of each
// file. The share computes the token again from its own scan, and fails before it hashes anything if the two differ.

import { hash } from 'node:crypto';
import { basename } from 'node:path';
import type { TreeDifferences } from '../../base/manifest/compare-manifests.ts';
import { filesIn } from '../../disk/tree/packed-files.ts';
import type { Source } from '../../disk/tree/source.ts';
import { mayExist } from '../../paths/may-exist.ts';
import { type PathSurvey, sourceDigest } from '../../paths/survey-path.ts';
import type { DeliveryMode } from '../../sending/delivery-mode.ts';
import { coversTarget, shownTarget } from '../../sending/targets.ts';
import type { Deliveries } from '../deliveries/deliveries.ts';
import { firstPaths, groupLeftOut, type LeftOutGroup } from '../left-out.ts';
import type { Peer } from '../peer.ts';
import { PeerError } from '../peer-error.ts';
import type { Shares, ShareView } from '../service/shares.ts';
import { type Addressee, addresseesOf } from './addressees.ts';
import { planToCorrect, planToSend, type SendPlan } from './send-plan.ts';

/** Paths that one list of a preview names. */
const MAX_LISTED = 200;
/** Previews that are prepared at the same time. Each may hash a large folder. */
const MAX_UNDER_WAY = 4;

export type SendRequest = { readonly path: string; readonly to: readonly string[] } | { readonly correct: string };
export type PreviewRequest = SendRequest | { readonly upload: string; readonly to: readonly string[] };

interface FirstPaths {
  readonly count: number;
  readonly paths: string[];
}

/** `PreviewSchema` describes the fields. */
export interface SendPreview {
  readonly token: string;
  readonly path: string;
  readonly isFolder: boolean;
  readonly size: number;
  readonly files: FirstPaths;
  readonly leftOut: LeftOutGroup[];
  readonly secrets: FirstPaths;
  readonly changes: Record<keyof TreeDifferences, FirstPaths> | null;
  readonly wasSentUnlisted: boolean;
  readonly isPublic: boolean;
  readonly targets: { to: string[]; mode: DeliveryMode }[];
  readonly machines: Addressee[];
  readonly dropped: string[];
}

/** The parts of `PeerService` that previews need. */
interface SharingService {
  readonly shares: Shares;
  toShare(path: string): Promise<string>;
  requireFreeLinks(): void;
}

export class Previews {
  readonly #peer: Peer;
  readonly #deliveries: Deliveries;
  readonly #service: SharingService;
  #underWay = 0;

  constructor(peer: Peer, deliveries: Deliveries, service: SharingService) {
    this.#peer = peer;
    this.#deliveries = deliveries;
    this.#service = service;
  }

  /** @throws {PeerError} TOO_MANY, UNKNOWN_OPTIONS, and as `send`; as `Paths.survey` */
  async preview(request: PreviewRequest, signal: AbortSignal): Promise<SendPreview> {
    if (this.#underWay >= MAX_UNDER_WAY) {
      throw new PeerError('TOO_MANY', `${MAX_UNDER_WAY} previews are already in progress; wait until one is finished`);
    }
    this.#underWay++;
    try {
      return await this.#describe(await this.#plan(request), signal);
    } finally {
      this.#underWay--;
    }
  }

  /**
   * Starts the share of a preview. That share fails with CHANGED if the preview is out of date.
   * @throws {PeerError} NOT_FOUND; as `planToCorrect`, `PeerService.toShare` and `Shares.begin`
   */
  async send(request: SendRequest, token: string): Promise<ShareView> {
    const plan = await this.#plan(request);
    const { path, isPublic, orders, choices, earlier } = plan;
    return this.#service.shares.begin(path, {
      ...(isPublic ? { trackers: earlier!.tiers.flat() } : { to: targetsOf(plan) }),
      orders,
      keepOthers: 'path' in request,
      exclude: choices?.exclude,
      followLinks: choices?.followLinks,
      areChoicesUnknown: choices === undefined,
      checkSource: (source) => {
        if (this.#tokenOf(plan, source) === token) return;
        throw new PeerError('CHANGED', `${path} has changed since the preview, so nothing was sent; look at it again`);
      },
    });
  }

  async #plan(request: PreviewRequest): Promise<SendPlan> {
    const service = this.#service;
    if ('upload' in request) {
      const path = service.shares.uploadedFolder(request.upload);
      return { path, isPublic: false, orders: [{ to: request.to, mode: 'keep-edits' }], choices: {} };
    }
    const plan =
      'correct' in request
        ? planToCorrect(this.#peer, this.#deliveries, request.correct)
        : planToSend(this.#peer, await service.toShare(request.path), request.to);
    // The operator may have set a share folder since the first delivery.
    await service.toShare(plan.path);
    if (plan.choices?.followLinks) service.requireFreeLinks();
    if (plan.earlier && !(await mayExist(plan.path))) {
      throw new PeerError('NOT_FOUND', `${plan.path} is no longer there; put it back, or connect its disk`);
    }
    return plan;
  }

  async #describe(plan: SendPlan, signal: AbortSignal): Promise<SendPreview> {
    const { path, isPublic, orders, choices, earlier } = plan;
    this.#deliveries.prepare();
    const survey = await this.#peer.paths.survey(path, { ...choices, earlier, signal });
    if (!choices) requireNoOptions(survey);
    const { source, differences } = survey;
    // A single file has an empty path.
    const listed = (paths: readonly string[], count = paths.length): FirstPaths => ({
      count,
      paths: paths.slice(0, MAX_LISTED).map((each) => each || source.name),
    });
    const firstFiles = Array.from(filesIn(source.files).take(MAX_LISTED), (file) => file.path.join('/'));
    const { added = [], changed = [], removed = [] } = differences ?? {};
    const hasChanges = added.length + changed.length + removed.length > 0;
    return {
      token: this.#tokenOf(plan, source),
      path,
      isFolder: source.folders.length > 0,
      size: filesIn(source.files).reduce((sum, { length }) => sum + length, 0),
      files: listed(firstFiles, source.files.count),
      leftOut: groupLeftOut(source.leftOut),
      secrets: listed(source.secrets),
      changes: differences ? { added: listed(added), changed: listed(changed), removed: listed(removed) } : null,
      wasSentUnlisted: !earlier && (await this.#wasSent(path)),
      isPublic,
      targets: orders.map(({ to, mode }) => ({ to: to.map(shownTarget), mode })),
      machines: addresseesOf(targetsOf(plan), await this.#deliveries.searchedTable()),
      dropped: hasChanges ? this.#droppedBy(plan) : [],
    };
  }

  #tokenOf({ path, isPublic, orders, earlier }: SendPlan, source: Source): string {
    const { circle } = this.#deliveries;
    // The delivery may pin an address between the two steps.
    const targets = orders.map(({ to, mode }) => [mode, ...new Set(to.map(shownTarget))]);
    return hash('sha256', JSON.stringify([path, isPublic, targets, circle, earlier?.sha1, sourceDigest(source)]));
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
    const dropped = before.filter((other) => !to.some((target) => coversTarget(target, other)));
    return [...new Set(dropped.map(shownTarget))];
  }
}

/** Refuses a version that may differ from the earlier one only because `--exclude` or `--follow-links` is missing. */
function requireNoOptions({ source, differences }: PathSurvey): void {
  const links = source.leftOut.filter(({ reason }) => reason === 'outside-link').map(({ path }) => path);
  const doubtful = differences
    ? [...differences.added, ...(differences.removed.length > 0 ? links : [])]
    : ['its files'];
  if (doubtful.length === 0) return;
  throw new PeerError(
    'UNKNOWN_OPTIONS',
    `your peer does not know with which options you sent ${source.name}, so it cannot tell whether to send ${firstPaths(doubtful)}; repeat your command once, or remove ${source.name} from your list and send it anew`,
  );
}

function targetsOf({ orders }: SendPlan): string[] {
  return orders.flatMap(({ to }) => to);
}
