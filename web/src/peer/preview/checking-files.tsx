import { useEffect, useState } from 'preact/hooks';
import type { PreviewProgressView } from '../../../../src/api/peer/preview-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { formatPlural } from '../../formatting/numbers.ts';

/** Most previews are ready sooner, and then need no request for their progress. */
const PROGRESS_MS = 1_000;

/** Stands in for a preview until it is ready, and counts the files of a large folder. */
export function CheckingFiles({ progressId }: { readonly progressId: string }) {
  const [round, setRound] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setRound((last) => last + 1), PROGRESS_MS);
    return () => clearInterval(timer);
  }, []);
  const { data } = useResource(round === 0 ? undefined : String(round), (signal) =>
    getJson<PreviewProgressView>(`/api/v1/previews/progress/${progressId}`, signal),
  );
  return (
    <p class="soft">
      <span role="status">Checking the files …</span>
      {data?.filesFound ? ` ${formatPlural(data.filesFound, 'file')} found` : null}
    </p>
  );
}
