// What both engines say about programs whose feature levels do not fit together. raft/README.md explains the levels.

/** Why an instance stops if its cluster is below `LogOptions.leastLevel`, and a living member supports no more. */
export function oldMemberReason(host: string): string {
  return (
    `the instance at ${host} runs a release that is too old to work with this one: ` +
    'upgrade all instances to 0.8.0 first, or stop all and upgrade them together'
  );
}

/** Why an instance stops if its cluster has a level that its program does not support. */
export function oldProgramReason(needed: number, supported: number): string {
  return `the cluster has feature level ${needed}, and this program supports level ${supported}: upgrade the program`;
}
