import { type Notify, serviceNotifier } from '../../net/service-manager.ts';
import type { Logger } from '../../runtime/logger.ts';

/** Returns a function that informs the service manager, if there is one, and logs a warning if that fails. */
export async function serviceReporter(logger: Logger): Promise<Notify> {
  const notify = await serviceNotifier(process.env);
  return (variables) => {
    try {
      notify(variables);
    } catch (error) {
      logger.warn(`cannot inform the service manager: ${(error as Error).message}`);
    }
  };
}
