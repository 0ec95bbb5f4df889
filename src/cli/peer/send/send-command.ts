import { declareSend } from './send-options.ts';

export function sendCommand() {
  return declareSend().action(async (paths, options, command) => {
    const { sendPaths } = await import('./send-paths.ts');
    await sendPaths(paths, options, command);
  });
}
