import { MINIMUM_TAIL_ENTRIES, TRIM_SLICE_ENTRIES } from '../../src/cluster/engine/log-messages.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import type { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';

/** Announces until a master with `--keep-log 1` has trimmed its log. A new instance then needs a snapshot. */
export async function trimLog(api: TrackerApi, clientPort: number): Promise<void> {
  // Two MiB of names.
  const name = 'n'.repeat(255);
  const contents = Array.from({ length: 8_192 }, () => ({ infoHash: newInfoHash(), name, size: 1 }));
  await announceContents(clientPort, contents);
  await lengthenLog(api, clientPort);
  await waitFor('the master to trim its log', async () => {
    const { commitIndex } = await api.cluster();
    return (await api.metric('log_entries')) < commitIndex - 1;
  });
}

/** Adds entries until the log has enough to be trimmed. The load alone would need minutes. */
async function lengthenLog(api: TrackerApi, clientPort: number): Promise<void> {
  await using client = await UdpClient.open('127.0.0.1', clientPort);
  const { commitIndex } = await api.cluster();
  for (let entries = commitIndex; entries <= MINIMUM_TAIL_ENTRIES + TRIM_SLICE_ENTRIES; entries++) {
    await client.announce({ infoHash: newInfoHash() });
  }
}
