import { localTime } from '../../runtime/text/local-time.ts';
import { printJson, printLine } from '../terminal/output.ts';
import { readingCommand, trackerToRead } from '../tracker-client/read-access.ts';
import { clusterEvents, streamEnded } from './cluster-events.ts';

export function eventsCommand() {
  return readingCommand('events')
    .description('Show what happened to the cluster, as one instance saw it since it started')
    .option('--follow', 'Keep running, and print each new event')
    .option('--json', 'Print one JSON line per event')
    .addHelpText(
      'after',
      '\nEach instance sees different events: only the master knows every step of its election. `swarmkeeper status --why`\n' +
        'explains the last change of the master.\n' +
        '\nExample:\n  swarmkeeper events --follow --tracker 127.0.0.1:6969',
    )
    .action(async ({ follow, json, ...options }) => {
      const tracker = await trackerToRead(options);
      for await (const events of clusterEvents(tracker)) {
        for (const event of events) {
          if (json) printJson(event);
          else printLine(`${localTime(event.at)}  ${event.text}`);
        }
        if (!follow) return;
      }
      throw streamEnded(tracker);
    });
}
