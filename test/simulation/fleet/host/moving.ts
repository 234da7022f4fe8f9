/** The simulated scripts that move a node's data, as `move-scripts.ts` has them. */
import { posix } from 'node:path';
import {
  checkFreeSpace,
  type DataMoveFolders,
  moveDataFolder,
  NO_SPACE_EXIT_CODE,
  TARGET_EXISTS_EXIT_CODE,
} from '../../../../electron/engine/changes/members/move-scripts.ts';
import { type HostFiles, parentOf } from './files.ts';
import { checkFence, ScriptExit, type ScriptRun, simulated } from './script-run.ts';

const MIB = 2 ** 20;
const something = (said: string) => new ScriptExit(TARGET_EXISTS_EXIT_CODE, said);

/** "": the node has no configuration. */
export function configuredIn(files: HostFiles, config: string): string {
  const [, named] = /"dataDir" *: *"([^"]+)"/.exec(files.text(config) ?? '') ?? [];
  return named === undefined ? '' : posix.resolve(parentOf(config), named);
}

/** Returns the folder that has the valid data. */
function validFolder(files: HostFiles, { old, new: wanted, config }: DataMoveFolders): string {
  const moved = `${old}.moved`;
  if (configuredIn(files, config) === wanted) throw something(`the node already uses ${wanted}`);
  if (files.isFolder(moved) && files.exists(`${old}/superblock`))
    throw something(`${moved} is an outdated copy from an earlier move; delete it`);
  if (`${wanted}/`.startsWith(`${old}/`)) throw something(`${wanted} is inside of ${old}`);
  if (files.isFolder(moved)) return moved;
  if (files.isFolder(old)) return old;
  throw new ScriptExit(1, `there is no directory ${old}`);
}

export const room = simulated(checkFreeSpace, ({ host, files }, folders) => {
  const bytes = files.bytes(validFolder(files, folders));
  const isTaken = files.exists(folders.new) && (!files.isFolder(folders.new) || files.list(folders.new).length > 0);
  if (!folders.isBegun && isTaken) throw something(`${folders.new} already exists`);
  const free = Math.floor(host.freeBytes / MIB);
  if (host.freeBytes < bytes * 1.1 + 32 * MIB)
    throw new ScriptExit(NO_SPACE_EXIT_CODE, `${free} MiB are free for ${folders.new}`);
  return `${Math.floor(bytes / MIB)} MiB, ${free} MiB free`;
});

export const move = simulated(moveDataFolder, (run, { folders, action, fence }) => {
  const { files } = run;
  const { old, new: wanted } = folders;
  checkFence(files, fence);
  if (action.kind === 'copy') return copy(run, folders);
  if (action.kind === 'delete') {
    files.remove(`${old}.moved`);
    removeLeftovers(files, old);
    if (action.isChosen) tidyAbove(files, old);
    return `${old}.moved was deleted`;
  }
  if (validFolder(files, folders) !== old) {
    removeLeftovers(files, old);
    files.rename(`${old}.moved`, old);
  }
  if (files.exists(`${old}/superblock`)) for (const path of [`${wanted}.part`, wanted]) files.remove(path);
  if (action.isChosen) tidyAbove(files, wanted);
  return `the data is in ${old}`;
});

async function copy({ files, pause }: ScriptRun, folders: DataMoveFolders): Promise<string> {
  const { old, new: wanted, isBegun } = folders;
  const valid = validFolder(files, folders);
  if (isBegun) files.remove(wanted);
  else files.removeEmpty(wanted);
  if (files.exists(wanted)) throw something(`${wanted} already exists`);
  if (valid === old) files.rename(old, `${old}.moved`);
  await pause();
  if (!files.exists(parentOf(wanted))) files.makeFolder(parentOf(wanted), { mode: 0o711 });
  files.remove(`${wanted}.part`);
  files.copy(`${old}.moved`, `${wanted}.part`);
  await pause();
  files.rename(`${wanted}.part`, wanted);
  return `${files.find(wanted).filter((path) => files.read(path) !== undefined).length} files, verified with SHA-256`;
}

function removeLeftovers(files: HostFiles, old: string): void {
  for (const name of ['lock', 'lock-owner']) files.remove(`${old}/${name}`);
  files.removeEmpty(old);
}

function tidyAbove(files: HostFiles, folder: string): void {
  if (files.removeEmpty(parentOf(folder))) files.removeEmpty(parentOf(parentOf(folder)));
}
