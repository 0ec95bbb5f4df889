import type { ComponentChildren } from 'preact';
import { shownName, withoutCodes } from '../../../../src/runtime/text/visible-text.ts';
import { Badge, type Look } from '../../components/badge.tsx';
import { Name } from '../../components/text.tsx';
import { formatRate } from '../../formatting/bytes.ts';
import { formatPercent, formatPlural } from '../../formatting/numbers.ts';
import { STALLED_LOOK } from '../downloads/content-words.ts';
import { RECIPIENT_LOOKS, type Recipient } from './machine-words.ts';
import { ShortCode } from './short-code.tsx';

/** One machine in a list of the class `machine-tiles`, which shows a whole classroom without scrolling. */
export function MachineTile(props: { name: string; host: string | null; look: Look; children?: ComponentChildren }) {
  const { name, host, look, children } = props;
  return (
    <li class="machine-tile">
      <span class="machine-tile-name">
        <Name value={shownName(name)} />
        {host !== null && <span class="cell-sub">{host}</span>}
      </span>
      <Badge tone={look.tone} icon={look.icon}>
        {look.label}
      </Badge>
      {children}
    </li>
  );
}

/** Says how far a machine is with a content of this size, and which code its user must see before accepting it. */
export function RecipientTile({ machine, size }: { machine: Recipient; size: number }) {
  const { name, host, state, bytesDone, bytesPerSecond, reason, code, replaced } = machine;
  // The other states speak for themselves.
  const stall = state === 'downloading' ? machine.stall : undefined;
  return (
    <MachineTile name={name} host={host} look={stall ? STALLED_LOOK : RECIPIENT_LOOKS[state]}>
      {state === 'asked' && code !== undefined && (
        <p>
          It must show <ShortCode code={code} />
        </p>
      )}
      {state === 'downloading' && size > 0 && (
        <p>
          {formatPercent(bytesDone / size)} · {formatRate(bytesPerSecond)}
        </p>
      )}
      {stall && <p>{withoutCodes(stall.message)}</p>}
      {reason !== null && <p>{withoutCodes(reason)}</p>}
      {replaced && (
        <p>
          Keeps {formatPlural(replaced.files, 'replaced or deleted file')} in <bdi>{shownName(replaced.folder)}</bdi>
        </p>
      )}
    </MachineTile>
  );
}
