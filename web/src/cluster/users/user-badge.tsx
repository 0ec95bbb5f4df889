import type { User } from '../../../../src/api/private-schemas.ts';
import { Badge } from '../../components/badge.tsx';

/** Shows what most restricts a user. */
export function UserBadge({ user: { isEnabled, hasPasskey, expiresAt, mayLeech } }: { user: User }) {
  if (!isEnabled)
    return (
      <Badge tone="danger" icon="cross">
        disabled
      </Badge>
    );
  if (!hasPasskey)
    return (
      <Badge tone="warning" icon="lock">
        no passkey
      </Badge>
    );
  if (expiresAt !== null && expiresAt <= Date.now())
    return (
      <Badge tone="warning" icon="clock">
        expired
      </Badge>
    );
  if (!mayLeech)
    return (
      <Badge tone="info" icon="up">
        may only seed
      </Badge>
    );
  return (
    <Badge tone="ok" icon="check">
      active
    </Badge>
  );
}
