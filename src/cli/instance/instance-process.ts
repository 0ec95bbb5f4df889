import type { Launch } from '../../api/launch-schemas.ts';
import { ChildCommand } from '../processes/child-command.ts';
import { LAUNCH_VARIABLE } from './launch/own-launch.ts';
import { type Listening, ListeningSchema } from './listening-line.ts';

export interface InstanceProcessOptions {
  readonly name: string;
  /** Arguments of `tracker`, without `--port` and `--json`. */
  readonly args: readonly string[];
  readonly port: number;
  /** How `up` was started. */
  readonly launch: Launch;
  /** Receives each line that the process prints on stderr, except its final error. */
  readonly onLog: (line: string) => void;
}

/** A `tracker` process. */
export class InstanceProcess extends ChildCommand<Listening> {
  constructor({ name, args, port, launch, onLog }: InstanceProcessOptions) {
    super({
      name,
      words: ['tracker', ...args],
      variables: { [LAUNCH_VARIABLE]: JSON.stringify(launch) },
      portOption: '--port',
      port,
      listeningSchema: ListeningSchema,
      portOf: ({ clientPort }) => clientPort,
      onLog,
    });
  }
}
