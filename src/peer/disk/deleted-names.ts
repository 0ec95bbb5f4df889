// A network disk cannot delete a file while a program has it open. It gives the file a hidden name instead, and deletes
// it when the last program closes it. The user has deleted such a file, so it is neither content nor an edit.

const DELETED_NAMES = [
  // NFS on Linux, and on macOS.
  /^\.nfs(?:[0-9a-f]{8}){2,3}$/,
  /^\.nfs\.[0-9a-f]{8}\.[0-9a-f]{4}$/,
  // sshfs and other programs behind FUSE.
  /^\.fuse_hidden[0-9a-f]{16}$/,
  // SMB on Linux, and on macOS.
  /^\.__smb(?:file_silly|file_tmp)?[0-9a-fA-F]+$/,
  /^\.smbdelete[0-9A-Za-z.]+$/,
  /^\.__afs[0-9A-F]{4}$/,
];

export function isDeletedName(name: string): boolean {
  return name.startsWith('.') && DELETED_NAMES.some((pattern) => pattern.test(name));
}
