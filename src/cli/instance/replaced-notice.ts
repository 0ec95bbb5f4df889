import { parseLaunch } from '../../api/parse-launch.ts';
import type { Logger } from '../../runtime/logger.ts';
import type { Tracker } from '../../tracker/tracker.ts';

/** Logs the command that joins the new cluster if this instance gives way to one. */
export function noticeReplacement(tracker: Tracker, logger: Logger): void {
  let hasTold = false;
  const look = async () => {
    const { self, members, otherCluster } = tracker.status();
    const own = members.find(({ id }) => id === self);
    if (hasTold || !otherCluster || !own?.problems?.includes('replaced')) return;
    hasTold = true;
    const launch = parseLaunch(own.launch);
    // `up` prints the command itself.
    if (launch?.up) return;
    const { howToChangeCluster } = await import('../../api/warnings/launch-advice.ts');
    const { plainText } = await import('../../api/warnings/phrase.ts');
    const how = howToChangeCluster({ id: self, address: own.address, alive: true, launch }, otherCluster);
    logger.warn(`to join the new cluster at ${otherCluster.address}: ${plainText(how)}`);
  };
  void look();
  tracker.onStatus(look);
}
