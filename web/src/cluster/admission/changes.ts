// The changes that the pages make to the admission lists, and their words. Pure, so that it can be tested.

import type { AdmissionSummary, Impact, PreviewedChange } from '../../../../src/api/admission-schemas.ts';
import { formatPlural } from '../../formatting/numbers.ts';

export type Mode = AdmissionSummary['mode'];
export type List = keyof AdmissionSummary['sizes'];

export interface Change {
  readonly method: 'POST' | 'DELETE';
  readonly path: string;
  readonly body: object;
  /** Undefined if the change shuts nobody out. */
  readonly preview: PreviewedChange | undefined;
  /** The text of the button that confirms it. */
  readonly verb: string;
  readonly question: string;
  /** Consequences that the user may not expect. Each is a reason to ask first. */
  readonly warnings: readonly string[];
  /** The message after a success. */
  readonly done: string;
}

export function isInForce(list: List, mode: Mode): boolean {
  return list === 'deny' ? mode !== 'open' : mode === 'allow';
}

/** @param what names the contents in sentences */
export function adding(list: List, sha1s: readonly string[], what: string, summary: AdmissionSummary): Change {
  const { mode, sizes } = summary;
  const request = { method: 'POST', path: `/api/v1/admission/${list}`, body: { sha1s } } as const;
  const warnings = aboutFiles(list, summary);
  if (list === 'deny') {
    if (mode === 'open' && sizes.deny > 0) {
      warnings.push(`This puts the whole deny-list in force. It already has ${formatPlural(sizes.deny, 'content')}.`);
    }
    const preview = { list, add: [...sha1s] };
    return { ...request, preview, verb: 'Block', question: `Block ${what}?`, warnings, done: `Blocked ${what}` };
  }
  const limit =
    mode === 'allow' ? (sizes.deny > 0 ? '. Blocked contents stay refused' : '') : ', which is not in force';
  const done = `Added ${what} to the allow-list${limit}`;
  return { ...request, preview: undefined, verb: 'Add', question: `Add ${what} to the allow-list?`, warnings, done };
}

export function removing(list: List, sha1: string, what: string, summary: AdmissionSummary): Change {
  const request = { method: 'DELETE', path: `/api/v1/admission/${list}`, body: { sha1s: [sha1] } } as const;
  const warnings = aboutFiles(list, summary);
  if (list === 'deny') {
    const question = `Unblock ${what}?`;
    return { ...request, preview: undefined, verb: 'Unblock', question, warnings, done: `Unblocked ${what}` };
  }
  return {
    ...request,
    preview: { list, remove: [sha1] },
    verb: 'Remove',
    question: `Remove ${what} from the allow-list?`,
    warnings,
    done: `Removed ${what} from the allow-list`,
  };
}

export function blockingNetworks(networks: string[]): Change {
  const what = networks.length === 1 ? networks[0] : formatPlural(networks.length, 'network');
  return {
    method: 'POST',
    path: NETWORKS,
    body: { networks },
    preview: { blockNetworks: networks },
    verb: 'Block',
    question: `Block ${what}?`,
    warnings: [],
    done: `Blocked ${what}`,
  };
}

export function unblockingNetwork(network: string): Change {
  return {
    method: 'DELETE',
    path: NETWORKS,
    body: { networks: [network] },
    preview: undefined,
    verb: 'Unblock',
    question: `Unblock ${network}?`,
    warnings: [],
    done: `Removed ${network} from the blocked networks`,
  };
}

export function impactText(change: PreviewedChange, { contents, peers }: Impact): string {
  const contentsText = formatPlural(contents, 'content');
  const peersText = formatPlural(peers, 'peer');
  if ('blockNetworks' in change) return `This removes ${peersText} from ${contentsText}, and refuses their announces.`;
  return `This refuses ${contentsText} that ${contents === 1 ? 'has' : 'have'} ${peersText} now.`;
}

/** What a change of the mode does beside refusing contents that have peers. */
export function modeWarnings(next: Mode, { mode, sizes }: AdmissionSummary): string[] {
  if (next === mode) return [];
  if (next === 'allow' && sizes.allow === 0) return ['The allow-list is empty, so every announce will be refused.'];
  if (next === 'open' && sizes.deny > 0) return [`This unblocks ${formatPlural(sizes.deny, 'content')}.`];
  return [];
}

export function aboutFiles(list: List, { followed }: AdmissionSummary): string[] {
  return followed
    .filter((each) => each.list === list)
    .map(
      ({ instance, path }) =>
        `${instance} follows the file ${path}. It undoes changes by hand when that file changes or the instance restarts, so edit the file too.`,
    );
}

const NETWORKS = '/api/v1/admission/networks';
