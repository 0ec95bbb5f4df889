import type { Logger } from '../../runtime/logger.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { serviceReporter } from '../processes/service-reporter.ts';

/**
 * Tells the service manager that an instance is ready, and then each change of its state, which `systemctl status` shows. Returns a
 * function to call before the instance stops.
 */
export async function reportInstance(tracker: Tracker, logger: Logger): Promise<() => void> {
  const report = await serviceReporter(logger);
  let shown = stateOf(tracker);
  report({ READY: '1', STATUS: shown });
  const unsubscribe = tracker.onStatus(() => {
    const state = stateOf(tracker);
    if (state === shown) return;
    shown = state;
    report({ STATUS: state });
  });
  return () => {
    unsubscribe();
    report({ STOPPING: '1', STATUS: 'Stopping' });
  };
}

/** Returns one line, such as "Master of cluster films; 3 of 3 instances are alive". */
function stateOf(tracker: Tracker): string {
  const { cluster, self, master, members } = tracker.status();
  const alive = members.filter((member) => member.alive).length;
  const role = master === self ? 'Master' : 'Slave';
  const obstacle = tracker.obstacle();
  const state =
    obstacle === undefined ? `${role} of cluster ${cluster}` : `Clients get no replies: ${obstacle.message}`;
  return `${state}; ${alive} of ${members.length} instances are alive`;
}
