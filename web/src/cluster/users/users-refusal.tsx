import { ApiFailure } from '../../api/api-client.ts';
import { Banner } from '../../components/banner.tsx';
import { TokenForm } from '../settings/access.tsx';

/** Says why users cannot be shown. Strangers need a token for them, even if they may see the rest of the cluster. */
export function UsersRefusal({ error }: { error: Error | undefined }) {
  if (error === undefined) return null;
  if (error instanceof ApiFailure && error.status === 401) {
    return <TokenForm label="Token" title="Enter a token to see the users" />;
  }
  return <Banner tone="danger" title={error.message} />;
}
