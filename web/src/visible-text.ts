import { options } from 'preact';
import { visibleText } from '../../src/runtime/text/visible-text.ts';

/** Attributes that people read or hear. Addresses and the values of fields must stay exact. */
const READ = ['title', 'alt', 'placeholder', 'aria-label', 'aria-valuetext'];

/**
 * Makes control, direction and invisible characters visible in all text that Preact renders, so that text from others cannot
 * deceive the user. Signals that are rendered directly as children bypass this, so they may only contain our own text.
 */
export function showOnlyVisibleText(): void {
  const former = options.vnode;
  options.vnode = (node) => {
    if (typeof node.type !== 'function') clean(node as { props: unknown });
    former?.(node);
  };
}

function clean(node: { props: unknown }): void {
  // A text node has no type, and its props are the text.
  if (typeof node.props === 'string') {
    node.props = visibleText(node.props);
    return;
  }
  const props = node.props as Record<string, unknown>;
  for (const name of READ) {
    const value = props[name];
    if (typeof value === 'string') props[name] = visibleText(value);
  }
}
