import { Argument } from '@commander-js/extra-typings';
import { type Cluster, ClusterSchema } from '../../api/schemas.ts';
import { nameOf } from '../../api/warnings/phrase.ts';
import { formatTracker, type TrackerAddress } from '../options/option-values.ts';
import { printJson, printLine } from '../terminal/output.ts';
import { askApi } from '../tracker-client/api-client.ts';
import { clusterWarnings, memberLines } from '../tracker-client/cluster-lines.ts';
import { readingCommand, trackerToRead } from '../tracker-client/read-access.ts';
import { AdminAccess } from './admin-access.ts';
import { removeMember } from './remove-member.ts';

const HELP = `
Stop an instance before you remove it. Its data folder stays as it is.
A voter is removed only if three voters remain, and a majority of them is alive.
With etcd, any stopped instance can be removed.

Example:
  swarmkeeper members
  swarmkeeper members remove films-5 --tracker 127.0.0.1:6969`;

export function membersCommand() {
  return readingCommand('members')
    .description('List the instances of the cluster, or remove one that will not return')
    .addArgument(new Argument('[action]', 'What to do').choices(['list', 'remove'] as const).default('list' as const))
    .argument('[name]', 'For remove: the name or the ID of the instance')
    .option('--json', 'Print one JSON object per line')
    .addHelpText('after', HELP)
    .action(async (action, name, { json, ...options }, command) => {
      if (action === 'list') {
        if (name !== undefined) command.error('error: `members list` takes no name');
        const tracker = await trackerToRead(options);
        const cluster = await askApi(tracker, '/api/v1/cluster', ClusterSchema);
        if (json) for (const member of cluster.members) printJson({ event: 'member', ...member });
        else printMembers(cluster, tracker);
        return;
      }
      if (!name) return command.error('error: name the instance to remove; `swarmkeeper members` lists them');
      const access = await AdminAccess.open(options);
      const member = await removeMember(access, name);
      if (json) printJson({ event: 'member-removed', id: member.id, name: member.name });
      else printLine(`Removed ${nameOf(member)} from the cluster.`);
    });
}

function printMembers(cluster: Cluster, tracker: TrackerAddress): void {
  for (const line of memberLines(cluster)) printLine(line);
  const warnings = clusterWarnings(cluster, formatTracker(tracker));
  if (warnings.length > 0) printLine();
  for (const warning of warnings) printLine(`warning: ${warning}`);
}
