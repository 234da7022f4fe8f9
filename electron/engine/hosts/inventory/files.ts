/** Reads the files of one inventory, within limits for all of them together. */
import type { Stats } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { decodeText } from '../../../contract/basics/text-file.ts';
import { FileNotRead, readSmallFile } from '../../state/computer/small-file.ts';
import { refuseInventory } from './problems.ts';

export const MAX_INVENTORY_BYTES = 4 * 2 ** 20;
/** JSON is cheap to read, and `ansible-inventory --list` repeats each variable for each host. Its bytes count less. */
export const JSON_INVENTORY_FACTOR = 4;
/** Counts files and folders. Together with MAX_FOLDER_DEPTH, this also stops symlink loops. */
const MAX_FILES = 50_000;
const MAX_FOLDER_DEPTH = 16;

const NEXT_STEP = 'Check the path and its permissions, and import again.';

/** Whether a file or folder of this name belongs to the inventory. */
export type InventoryFileFilter = (name: string, isFolder: boolean) => boolean;

/** Methods throw FailureError `badInventory`. */
export class InventoryFiles {
  #bytes = 0;
  #files = 0;

  async isFolder(path: string): Promise<boolean> {
    return (await statOf(path)).isDirectory();
  }

  /** Sorted. Empty if there is no such folder. */
  async namesIn(folder: string): Promise<string[]> {
    const names: string[] = await readdir(folder).catch((error: NodeJS.ErrnoException) =>
      error.code === 'ENOENT' || error.code === 'ENOTDIR' ? [] : unreadable(folder, error),
    );
    this.#files += names.length;
    if (this.#files > MAX_FILES) refuseInventory({ file: folder }, `an inventory can have at most ${MAX_FILES} files.`);
    return names.sort();
  }

  /** The file itself, or those below the folder in the order in which Ansible reads them. Skips hidden ones and backups. */
  async filesAt(path: string, belongs: InventoryFileFilter, depth = 0): Promise<string[]> {
    if (!(await this.isFolder(path))) return [path];
    if (depth > MAX_FOLDER_DEPTH)
      refuseInventory({ file: path }, `directories can be nested at most ${MAX_FOLDER_DEPTH} levels deep.`);
    const found: string[][] = [];
    for (const name of await this.namesIn(path)) {
      if (name.startsWith('.') || name.endsWith('~')) continue;
      const inner = join(path, name);
      if (belongs(name, await this.isFolder(inner))) found.push(await this.filesAt(inner, belongs, depth + 1));
    }
    return found.flat();
  }

  async text(file: string): Promise<string> {
    const maxBytes = Math.floor((MAX_INVENTORY_BYTES - this.#bytes) * JSON_INVENTORY_FACTOR);
    const bytes = await readSmallFile(file, maxBytes).catch((error: FileNotRead) => unreadable(file, error));
    const start = decodeText(bytes.subarray(0, 256));
    if (/^\s*\[(DEPRECATION )?WARNING\]: /.test(start))
      refuseInventory(
        { file },
        'the file begins with a warning from Ansible.',
        'Delete the warnings, and import again.',
      );
    const isJson = /^\s*\{\s*"/.test(start);
    this.#bytes += bytes.length / (isJson ? JSON_INVENTORY_FACTOR : 1);
    if (this.#bytes > MAX_INVENTORY_BYTES) unreadable(file, new FileNotRead('EFBIG'));
    // Text that was copied from a web page or a chat has no-break spaces.
    return decodeText(bytes).replaceAll('\u00a0', ' ');
  }
}

function statOf(path: string): Promise<Stats> {
  return stat(path).catch((error: NodeJS.ErrnoException) => unreadable(path, error));
}

function unreadable(file: string, { code = '' }: NodeJS.ErrnoException): never {
  if (code === 'EFBIG')
    refuseInventory(
      { file },
      `the files of an inventory can total at most ${formatBytes(MAX_INVENTORY_BYTES)}, or ${formatBytes(JSON_INVENTORY_FACTOR * MAX_INVENTORY_BYTES)} as JSON.`,
      'Import part of the inventory.',
    );
  const nextStep = code === 'EFTYPE' ? 'Save it as a file, and import that file.' : NEXT_STEP;
  return refuseInventory({ file }, `${new FileNotRead(code).message}.`, nextStep);
}
