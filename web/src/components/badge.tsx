import type { ComponentChildren } from 'preact';
import { Icon, type IconName } from './icon.tsx';

export type Tone = 'neutral' | 'ok' | 'info' | 'warning' | 'danger';

/** What the badge of a state shows. */
export interface Look {
  readonly label: string;
  readonly icon: IconName;
  readonly tone: Tone;
}

/** Shows a state as a word with an icon, so that nobody has to rely on the colour. */
export function Badge(props: { tone?: Tone; icon: IconName; title?: string; children: ComponentChildren }) {
  const { tone = 'neutral', icon, title, children } = props;
  return (
    <span class={`badge tone-${tone}`} title={title}>
      <Icon name={icon} size={12} />
      {children}
    </span>
  );
}
