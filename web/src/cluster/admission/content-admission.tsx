import type { ComponentChildren } from 'preact';
import type { Admission, AdmissionSummary } from '../../../../src/api/admission-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { toastError } from '../../components/toasts.tsx';
import { commitIndex } from '../../live/cluster-live.ts';
import { useIsAdministrator } from '../sign-in/use-is-administrator.ts';
import { adding, type Change, isInForce, removing } from './changes.ts';
import { useChanges } from './use-changes.tsx';

/** The parts of a content's page that only an administrator gets. */
export interface ContentAdmission {
  /** The name that the deny-list has for a blocked content. */
  readonly name: string | undefined;
  /** Block or Unblock, with its question. */
  readonly button: ComponentChildren;
  /** Says why the cluster refuses the content; undefined if it does not. */
  readonly refusal: ComponentChildren;
}

interface Listing {
  readonly summary: AdmissionSummary;
  readonly deny: Admission;
  readonly allow: Admission;
}

/** @param sha1 as in the page's address, so it may be none */
export function useContentAdmission(
  sha1: string,
  isPublished: boolean,
  onChanged: () => void,
): ContentAdmission | undefined {
  const isAdministrator = useIsAdministrator();
  const key = /^[0-9a-f]{40}$/i.test(sha1) ? sha1 : undefined;
  const { data, reload } = useResource(isAdministrator ? key : undefined, (signal) => load(sha1, signal), commitIndex);
  const { make, question } = useChanges(() => {
    reload();
    onChanged();
  });
  if (data === undefined) return undefined;

  const { summary, deny, allow } = data;
  const isBlocked = deny.sha1s.length > 0 && isInForce('deny', summary.mode);
  const lacksPermission = !isPublished && allow.sha1s.length === 0 && isInForce('allow', summary.mode);
  const what = 'this content';
  const buttonFor = (change: Change, label = change.verb) => (
    <Button onClick={() => make(change).catch(toastError)}>{label}</Button>
  );
  let refusal: ComponentChildren;
  if (isBlocked) {
    refusal = (
      <Banner tone="warning" title="This content is blocked">
        The cluster refuses its announces, and lists neither it nor its peers.
      </Banner>
    );
  } else if (lacksPermission) {
    const allowing = buttonFor(adding('allow', [sha1], what, summary), 'Add to the allow-list');
    refusal = (
      <Banner tone="warning" title="This content is refused, because it is not on the allow-list" actions={allowing} />
    );
  }
  const button = (
    <>
      {buttonFor(isBlocked ? removing('deny', sha1, what, summary) : adding('deny', [sha1], what, summary))}
      {question}
    </>
  );
  return { name: Object.values({ ...allow.names, ...deny.names })[0], button, refusal };
}

async function load(sha1: string, signal: AbortSignal): Promise<Listing> {
  const [summary, deny, allow] = await Promise.all([
    getJson<AdmissionSummary>('/api/v1/admission/summary', signal),
    getJson<Admission>(`/api/v1/admission?list=deny&sha1=${sha1}`, signal),
    getJson<Admission>(`/api/v1/admission?list=allow&sha1=${sha1}`, signal),
  ]);
  return { summary, deny, allow };
}
