import type { ComponentChildren } from 'preact';
import { linkWithToken } from '../api/token.ts';

/**
 * Leads to a page of another instance, and keeps the user signed in there. The link itself has no token, so it is safe to copy.
 * Its path must not be a bare `/`, from where `--redirect-url` would take the token to another site.
 */
export function InstanceLink(props: { href: string; class?: string; children: ComponentChildren }) {
  const follow = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    location.assign(linkWithToken(props.href));
  };
  return (
    <a href={props.href} class={props.class} onClick={follow}>
      {props.children}
    </a>
  );
}
