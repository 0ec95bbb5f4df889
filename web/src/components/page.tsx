import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { visibleText } from '../../../src/runtime/text/visible-text.ts';
import { currentPlace } from '../routing/place.ts';

/** Path of the last page shown. It starts with the current path, so that the first page does not count as a change. */
let lastPath = location.pathname;

/** A page with its title. After a change of page, the title gets the focus, so that screen readers announce the new page. */
export function Page(props: {
  title: string;
  /** Shown instead of the title, if it needs more than plain text. */
  heading?: ComponentChildren;
  /** Shown next to the title. */
  note?: ComponentChildren;
  /** Link to the parent page. */
  back?: { href: string; label: string };
  actions?: ComponentChildren;
  children: ComponentChildren;
}) {
  const { title, heading = title, note, back, actions, children } = props;
  const headingElement = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    document.title = visibleText(`${title} · Swarmkeeper`);
  }, [title]);
  useEffect(() => {
    if (location.pathname !== lastPath) headingElement.current?.focus({ preventScroll: true });
    lastPath = location.pathname;
  }, []);
  // The history has the search, the page and the position in the list.
  const goBack = (event: MouseEvent) => {
    if (currentPlace().from !== back?.href || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    history.back();
  };
  return (
    <div class="page">
      <header class="page-header">
        {back && (
          <a class="page-back" href={back.href} onClick={goBack}>
            ← {back.label}
          </a>
        )}
        <h1 ref={headingElement} tabIndex={-1}>
          {heading}
        </h1>
        {note !== undefined && <div class="page-note">{note}</div>}
        {actions !== undefined && <div class="page-actions">{actions}</div>}
      </header>
      {children}
    </div>
  );
}
