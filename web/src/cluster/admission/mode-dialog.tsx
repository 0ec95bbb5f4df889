import { useState } from 'preact/hooks';
import type { AdmissionSummary } from '../../../../src/api/admission-schemas.ts';
import { send } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { Choice } from '../../components/field.tsx';
import { toast } from '../../components/toasts.tsx';
import { type Mode, modeWarnings } from './changes.ts';
import { impactSentences } from './use-changes.tsx';

const MODE_LABELS: Readonly<Record<Mode, string>> = {
  open: 'All contents',
  deny: 'All except the deny-list',
  allow: 'Only the allow-list',
};
const OPTIONS = Object.entries(MODE_LABELS).map(([value, label]) => ({ value: value as Mode, label }));

export function modeText(mode: Mode): string {
  return `The cluster allows ${MODE_LABELS[mode].toLowerCase()}`;
}

/** Shows the consequences of the chosen mode. Only the button changes it. */
export function ModeDialog(props: { summary: AdmissionSummary; onChanged: () => void; onClose: () => void }) {
  const { summary, onChanged, onClose } = props;
  const [mode, setMode] = useState(summary.mode);
  const { data: impact = [], error, busy } = useResource(mode, () => impactSentences({ mode }));
  const isKnown = !busy && error === undefined;
  const warnings = isKnown ? [...impact, ...modeWarnings(mode, summary)] : [];
  const apply = async (): Promise<void> => {
    await send('PUT', '/api/v1/admission/mode', { mode });
    toast(modeText(mode));
    onChanged();
  };
  return (
    <ConfirmDialog
      open
      title="Change the allowed contents"
      confirm="Change"
      danger={warnings.length > 0}
      disabled={!isKnown || mode === summary.mode}
      onConfirm={apply}
      onClose={onClose}
    >
      <Choice label="The cluster allows" value={mode} options={OPTIONS} onChange={setMode} />
      {error !== undefined && <Banner tone="danger" title={error.message} />}
      {warnings.map((warning) => (
        <Banner key={warning} tone="warning" title={warning} />
      ))}
    </ConfirmDialog>
  );
}
