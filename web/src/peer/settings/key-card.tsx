// Shows the key for sending by its fingerprint. Each change goes through a dialog that says what it does.

import { useState } from 'preact/hooks';
import type { PeerSettingsView } from '../../../../src/api/peer/peer-schemas.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { Icon } from '../../components/icon.tsx';
import { CopyButton } from '../../components/text.tsx';
import { CreateKeyDialog, LoadKeyDialog, RemoveKeyDialog } from './key-dialogs.tsx';
import { createdKey, saveKeyFile } from './key-files.ts';

export function KeyCard({ settings: { fingerprint, keyFile, keyOverruledBy } }: { settings: PeerSettingsView }) {
  return (
    <Card title="Key">
      <div class="setting-rows">
        <div class={`key-state${fingerprint ? ' has-key' : ''}`} role="status">
          <Icon name={fingerprint ? 'lock' : 'peers'} size={24} />
          <div>
            <strong>
              {fingerprint ? (
                <>
                  Fingerprint <code>{fingerprint}</code>
                </>
              ) : (
                'No key'
              )}
            </strong>
            <p>
              {fingerprint
                ? 'Machines that show the same fingerprint accept each other’s files without asking. Others cannot send to this one.'
                : 'You are asked before any file is accepted. Machines with the same key accept each other’s files without asking.'}
            </p>
          </div>
        </div>
        {keyOverruledBy ? (
          <p class="field-hint">
            The peer was started with <code class="nowrap">{keyOverruledBy}</code>. To change the key here, start it
            without that.
          </p>
        ) : (
          <>
            <NextStep fingerprint={fingerprint} keyFile={keyFile} />
            <KeyButtons fingerprint={fingerprint} />
          </>
        )}
      </div>
    </Card>
  );
}

function NextStep({ fingerprint, keyFile }: Pick<PeerSettingsView, 'fingerprint' | 'keyFile'>) {
  const created = createdKey.value;
  if (fingerprint === null) return <p class="field-hint">Create a key on one machine, and load it on the others.</p>;
  if (created?.fingerprint !== fingerprint) {
    return (
      <p class="field-hint">
        To add a machine, load the key file there. This machine has a copy in <code>{keyFile}</code>
      </p>
    );
  }
  return (
    <Banner tone="info" title="Next, load this key on the other machines">
      Take <code>{created.fileName}</code> from your browser’s downloads to each of them, for example on a USB stick.
      <div class="setting-buttons">
        <Button size="small" icon="save" onClick={() => saveKeyFile(created)}>
          Save the file again
        </Button>
        <CopyButton text={created.text} label="Copy the key" />
      </div>
    </Banner>
  );
}

function KeyButtons({ fingerprint }: Pick<PeerSettingsView, 'fingerprint'>) {
  // The question stays about the key that the user saw, even if another tab changes it.
  const [question, setQuestion] = useState<{ Dialog: typeof LoadKeyDialog; replaces: string | null }>();
  const ask = (Dialog: typeof LoadKeyDialog) => () => setQuestion({ Dialog, replaces: fingerprint });
  return (
    <div class="setting-buttons">
      <Button icon="plus" onClick={ask(CreateKeyDialog)}>
        Create a key
      </Button>
      <Button icon="file" onClick={ask(LoadKeyDialog)}>
        Load a key
      </Button>
      {fingerprint && (
        <Button icon="trash" onClick={ask(RemoveKeyDialog)}>
          Remove the key
        </Button>
      )}
      {question && <question.Dialog replaces={question.replaces} onClose={() => setQuestion(undefined)} />}
    </div>
  );
}
