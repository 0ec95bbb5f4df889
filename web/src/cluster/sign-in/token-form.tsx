import { useState } from 'preact/hooks';
import type { Rights } from '../../../../src/api/schemas.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { TextField } from '../../components/field.tsx';
import { signIn } from './sign-in.ts';

/** Asks for a token that has these rights. */
export function TokenForm({ needs, title }: { needs: Rights; title: string }) {
  const [typed, setTyped] = useState('');
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<string>();
  const label = needs === 'administrator' ? 'Admin token' : 'Token';
  const submit = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    await signIn({ token: typed.trim(), isLasting: false }, needs).catch(({ message }: Error) => setError(message));
    setBusy(false);
  };
  return (
    <Banner tone="info" title={title}>
      <form class="token-form" onSubmit={(event) => void submit(event)}>
        <TextField
          label={label}
          hideLabel
          placeholder={label}
          type="password"
          required
          value={typed}
          onValue={setTyped}
          error={error}
        />
        <Button type="submit" variant="primary" busy={busy}>
          Sign in
        </Button>
      </form>
      <p>
        Or open the link that <code>swarmkeeper status</code> prints on the machine of an instance. The token is in the
        file <code>operator.token</code> of its data folder.
      </p>
    </Banner>
  );
}
