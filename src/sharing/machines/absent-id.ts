/** Returns the id of a machine that has not answered this process. Once it does, it gets one from `MachineIds`. */
export function absentIdOf({ machine, host }: { readonly machine: string; readonly host: string }): string {
  return `${machine}@${host}`;
}

export function isAbsentId(id: string): boolean {
  return id.includes('@');
}
