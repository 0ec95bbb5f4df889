import { ApiFailure } from '../../api/api-client.ts';
import { Banner } from '../../components/banner.tsx';
import { TokenForm } from '../sign-in/token-form.tsx';

/** Says why users cannot be shown. Only administrators may read them. */
export function UsersRefusal({ error }: { error: Error | undefined }) {
  if (error === undefined) return null;
  if (error instanceof ApiFailure && error.status === 401) {
    return <TokenForm needs="administrator" title="Sign in to see the users" />;
  }
  return <Banner tone="danger" title={error.message} />;
}
