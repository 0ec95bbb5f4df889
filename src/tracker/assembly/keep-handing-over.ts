interface Member {
  readonly status: { readonly role: string; readonly members: readonly { readonly alive: boolean }[] };
  transferMastership(): Promise<unknown>;
}

export const HAND_OVER_MS = 500;

/**
 * An instance that is stopping serves no clients, but it can be elected until its log is closed. This hands over whenever that happens.
 * @returns a function that ends this
 */
export function keepHandingOver(log: Member): () => void {
  let isBusy = false;
  const timer = setInterval(async () => {
    const { role, members } = log.status;
    if (isBusy || role !== 'master' || members.filter(({ alive }) => alive).length < 2) return;
    isBusy = true;
    await log.transferMastership().catch(() => {});
    isBusy = false;
  }, HAND_OVER_MS);
  return () => clearInterval(timer);
}
