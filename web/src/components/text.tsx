import { signal, useComputed, useSignal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { formatAgo, formatDuration, formatSecond } from '../formatting/durations.ts';
import { IconButton } from './button.tsx';

/**
 * Shows a name that someone chose, as plain text. Whatever its script and direction, it cannot reorder the surrounding words.
 * Without a name, it shows `fallback`.
 */
export function Name({ value, fallback = 'unnamed' }: { value: string | null; fallback?: string }) {
  if (value === null || value === '') return <span class="name faint">{fallback}</span>;
  return (
    <bdi class="name" dir="auto" title={value}>
      {value}
    </bdi>
  );
}

/** Shows a sha1. The short form has only the first 10 digits, with the whole sha1 as a tooltip. */
export function Sha1({ value, short = true }: { value: string; short?: boolean }) {
  return (
    <code class="sha1" title={value}>
      {short ? value.slice(0, 10) : value}
    </code>
  );
}

const COPIED_MS = 1_500;

export function CopyButton({ text, label }: { text: string; label: string }) {
  const [copied, setCopied] = useState(false);
  useEffect(() => {
    if (!copied) return;
    const timer = setTimeout(() => setCopied(false), COPIED_MS);
    return () => clearTimeout(timer);
  }, [copied]);
  const copy = async () => {
    await copyText(text);
    setCopied(true);
  };
  return <IconButton icon={copied ? 'check' : 'copy'} label={copied ? 'Copied' : label} onClick={copy} />;
}

/** Browsers offer the clipboard API only on loopback and HTTPS. Elsewhere, this falls back to `execCommand`. */
async function copyText(text: string): Promise<void> {
  if (isSecureContext) return await navigator.clipboard.writeText(text);
  const field = document.createElement('textarea');
  field.value = text;
  field.className = 'visually-hidden';
  document.body.append(field);
  field.select();
  document.execCommand('copy');
  field.remove();
}

/** The current time, updated every second. Components that use a computed text re-render only when that text changes. */
const now = signal(Date.now());
setInterval(() => {
  now.value = Date.now();
}, 1_000);

/**
 * Shows the time since `at` and keeps it up to date: `20 s ago`, or `20 s` with `elapsed`. The tooltip has the exact time.
 * @param at Unix time in milliseconds
 */
export function RelativeTime({ at, elapsed = false }: { at: number; elapsed?: boolean }) {
  const since = useSignal(at);
  since.value = at;
  const text = useComputed(() => (elapsed ? formatDuration : formatAgo)(now.value - since.value));
  const date = new Date(at);
  return (
    <time dateTime={date.toISOString()} title={formatSecond(at)}>
      {text}
    </time>
  );
}

/**
 * Shows the time until `at` and keeps it up to date: `in 20 s`. The tooltip has the exact time.
 * @param at Unix time in milliseconds
 */
export function TimeUntil({ at }: { at: number }) {
  const until = useSignal(at);
  until.value = at;
  const text = useComputed(() => (until.value > now.value ? `in ${formatDuration(until.value - now.value)}` : 'now'));
  return (
    <time dateTime={new Date(at).toISOString()} title={formatSecond(at)}>
      {text}
    </time>
  );
}
