/**
 * The nodes' user may have another uid on each host, so a shared directory grants access through its group. What a node
 * creates there gets that group. Other users never get access.
 */
import { constants, type FileHandle, stat } from 'node:fs/promises';

const SETGID = 0o2000;
const PERMISSIONS = 0o777;

/** The gid, if the directory is group-writable or setgid. Otherwise null: its files are for their owner only. */
export async function sharedGroupOf(directory: string): Promise<number | null> {
  const { mode, gid } = await stat(directory);
  return mode & (constants.S_IWGRP | SETGID) ? gid : null;
}

/** Leaves the file as it is where that is not permitted. If another host then cannot read it, its verification says so. */
export async function shareWithGroup(file: FileHandle, gid: number, mode: number): Promise<void> {
  const present = await file.stat();
  try {
    if (present.gid !== gid) await file.chown(-1, gid);
    // Without the setgid bit, which the sender's systemd unit may not set.
    if ((present.mode & mode) !== mode) await file.chmod((present.mode & PERMISSIONS) | mode);
  } catch (error) {
    if (!['EPERM', 'EACCES', 'EINVAL', 'ENOTSUP', 'ENOSYS'].includes((error as NodeJS.ErrnoException).code ?? ''))
      throw error;
  }
}
