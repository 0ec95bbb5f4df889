import { ClusterSchema } from '../../api/schemas.ts';
import { printJson, printLine } from '../terminal/output.ts';
import { askApi } from '../tracker-client/api-client.ts';
import { clusterLines } from '../tracker-client/cluster-lines.ts';
import { AdminAccess, adminCommand } from './admin-access.ts';

export function stepDownCommand() {
  return adminCommand('step-down')
    .description('Make the master hand over to another instance, for example before you reboot its machine')
    .option('--json', 'Print one JSON object instead of a table')
    .addHelpText('after', '\nExample:\n  swarmkeeper step-down --tracker 127.0.0.1:6969')
    .action(async ({ json, ...options }) => {
      const access = await AdminAccess.open(options);
      const cluster = await access.ask((adminToken) =>
        askApi(access.tracker, '/api/v1/cluster/step-down', ClusterSchema, { method: 'POST', adminToken }),
      );
      if (json) printJson(cluster);
      else for (const line of clusterLines(cluster)) printLine(line);
    });
}
