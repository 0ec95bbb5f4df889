import { addressOfCall, nativeCall } from './native-calls.ts';

/** Only glibc has this function. It passes the exit code to the handler. */
const onExit: (handler: unknown, argument: null) => number = nativeCall('int on_exit(void *handler, void *argument)');
/** If the C library lacks it, this module does not load. */
const exitImmediately = addressOfCall('_exit');

/** Makes the C library's `exit` end the process immediately. Node has then finished its own clean-up, unless `process.exit` is called. */
export function skipDestructors(): void {
  onExit(exitImmediately, null);
}
