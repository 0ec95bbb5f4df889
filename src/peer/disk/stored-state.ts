import { type FileState, timesOf } from './file-layer.ts';

/** A `FileState` in JSON. */
export interface StoredState {
  readonly bytes: number;
  /** From `timesOf`. */
  readonly changed: string;
  readonly inode: string;
}

export function storedState(state: FileState): StoredState {
  return { bytes: state.bytes, changed: timesOf(state), inode: String(state.inode) };
}

export function parsedState({ bytes, changed, inode }: StoredState): FileState {
  const [mtimeNs, ctimeNs] = changed.split(' ').map(BigInt);
  return { bytes, mtimeNs, ctimeNs, inode: BigInt(inode) };
}

export function isSameStored(one: StoredState | undefined, other: StoredState | undefined): boolean {
  return one?.bytes === other?.bytes && one?.changed === other?.changed && one?.inode === other?.inode;
}
