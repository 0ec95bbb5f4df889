import { signal } from '@preact/signals';
import { IconButton } from './button.tsx';
import { Icon } from './icon.tsx';

type ToastTone = 'ok' | 'info' | 'danger';
const ICONS = { ok: 'check', info: 'info', danger: 'error' } as const;

interface Toast {
  readonly id: number;
  readonly tone: ToastTone;
  readonly text: string;
}

/** More toasts would cover the page, so the oldest is removed. */
const MAX_TOASTS = 4;
/** How long a success message stays. Other messages stay until the user closes them. */
const OK_MS = 5_000;

const toasts = signal<readonly Toast[]>([]);
let lastId = 0;

/** Shows a short message: briefly after a success, and otherwise until the user closes it. */
export function toast(text: string, tone: ToastTone = 'ok'): void {
  const id = ++lastId;
  toasts.value = [...toasts.value, { id, tone, text }].slice(-MAX_TOASTS);
  if (tone === 'ok') setTimeout(() => dismiss(id), OK_MS);
}

/** Shows the message of a thrown error. */
export function toastError(error: unknown): void {
  toast(error instanceof Error ? error.message : String(error), 'danger');
}

function dismiss(id: number): void {
  toasts.value = toasts.value.filter((each) => each.id !== id);
}

/** The container for all toasts. Use it once, in the root of the app. */
export function Toasts() {
  return (
    <div class="toasts" role="log" aria-label="Messages">
      {toasts.value.map(({ id, tone, text }) => (
        <div key={id} class={`toast tone-${tone}`}>
          <Icon name={ICONS[tone]} />
          <p>{text}</p>
          <IconButton icon="cross" label="Close message" onClick={() => dismiss(id)} />
        </div>
      ))}
    </div>
  );
}
