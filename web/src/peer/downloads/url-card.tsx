import type { ReadonlySignal } from '@preact/signals';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Card, Fact, Facts } from '../../components/card.tsx';
import { CopyButton } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { commandForOthers, digestText, lacksTorrent } from './url-words.ts';

/** Shows where a file from a web server comes from, and how it is checked. */
export function UrlCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { web, folder, downloaded } = content.value;
  if (!web) return null;
  const command = commandForOthers(web);
  return (
    <Card title="From the web">
      <Facts>
        <Fact label="URL">
          <Copyable text={web.url} label="Copy the URL" />
        </Fact>
        <Fact label="SHA-256">
          {web.sha256 !== null && <Copyable text={web.sha256} label="Copy the SHA-256" />}
          <p class="soft">{digestText(web)}</p>
        </Fact>
        {command !== undefined && (
          <Fact label="Other machines">
            <Copyable text={command} label="Copy the command" />
            <p class="soft">They need the SHA-256 to copy the file from this one. “Add a download” takes it too.</p>
          </Fact>
        )}
        {lacksTorrent(content.value) && (
          <Fact label="Folder">
            <bdi class="wrap">{folder}</bdi>
          </Fact>
        )}
        {downloaded > 0 && (
          <Fact label="Sources">
            {formatBytes(web.fromServer)} from the server, {formatBytes(downloaded - web.fromServer)} from neighbours
          </Fact>
        )}
        {!web.isShared && (
          <Fact label="Not shared">
            Other machines cannot get it from this one. To change that, add the URL again and tick “Share the file”.
          </Fact>
        )}
        {web.notes.length > 0 && (
          <Fact label="Notes">
            {web.notes.map((note) => (
              <p key={note}>
                <bdi class="wrap">{note}</bdi>
              </p>
            ))}
          </Fact>
        )}
      </Facts>
    </Card>
  );
}

function Copyable({ text, label }: { text: string; label: string }) {
  return (
    <span class="with-copy">
      <code class="wrap">{text}</code> <CopyButton text={text} label={label} />
    </span>
  );
}
