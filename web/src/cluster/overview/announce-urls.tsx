import { needPasskey, PASSKEY } from '../../../../src/api/torrent-command.ts';
import { Card } from '../../components/card.tsx';
import { CopyButton } from '../../components/text.tsx';
import { cluster } from '../../live/cluster-live.ts';
import { Command } from '../command.tsx';
import { userCommand } from '../user-command.ts';

/** Shows the URLs of all members, to copy into a client. */
export function AnnounceUrls() {
  const { announceUrls } = cluster.value!;
  if (announceUrls.length === 0) return null;
  // Clients read one URL per line, and an empty line begins a new tier.
  const list = announceUrls.join('\n\n');
  return (
    <Card title="Announce URLs" actions={<CopyButton text={list} label="Copy all URLs" />}>
      <div class="announce-urls">
        <ul>
          {announceUrls.map((url) => (
            <li key={url}>
              <code>{url}</code>
            </li>
          ))}
        </ul>
        <p class="soft">To publish a file with all of them:</p>
        <Command text={userCommand(cluster.value!, ['publish', 'FILE'])} />
        {needPasskey(announceUrls) && <p class="soft">Replace {PASSKEY} with a user's passkey.</p>}
      </div>
    </Card>
  );
}
