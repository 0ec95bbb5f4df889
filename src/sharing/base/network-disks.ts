import { statfs } from 'node:fs/promises';
import { SMB_DISKS } from '../../runtime/files/smb-share.ts';

/** As `statfs` reports them on Linux. */
export const NETWORK_DISKS: readonly number[] = Object.values({
  nfs: 0x6969,
  afs: 0x5346414f,
  ceph: 0x00c36400,
  lustre: 0x0bd00bd0,
  gpfs: 0x47504653,
  beegfs: 0x19830326,
}).concat(SMB_DISKS);
/** Such a disk may be local, but sshfs and the shared folders of virtual machines are not. */
const MAYBE_REMOTE: readonly number[] = Object.values({ fuse: 0x65735546, plan9: 0x01021997, vboxsf: 0x786f4256 });

/** Returns whether other machines may change the files at a path. Their changes send no events. */
export async function mayBeRemote(path: string): Promise<boolean> {
  const disk = await statfs(path).catch(() => undefined);
  return disk !== undefined && (NETWORK_DISKS.includes(disk.type) || MAYBE_REMOTE.includes(disk.type));
}
