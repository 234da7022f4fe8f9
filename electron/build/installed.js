/**
 * Finds where npm has installed a dependency. Plain JavaScript without dependencies, because the launcher also calls
 * it, on whichever Node version is installed.
 */
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';

// An import would also load the promises and streams of this module.
const { existsSync } = createRequire(import.meta.url)('node:fs');

/**
 * The package's folder: in `node_modules` of `root`, or beside `root` where npm has installed both into one `node_modules`. No further
 * up: of an AppImage, that would be a folder that everybody may write to.
 *
 * @param {string} root the folder with our package.json
 * @param {string} name
 * @returns {string | null}
 */
export function installedPackage(root, name) {
  const parent = dirname(root);
  const folders = [join(root, 'node_modules'), ...(basename(parent) === 'node_modules' ? [parent] : [])];
  return folders.map((folder) => join(folder, name)).find((folder) => existsSync(folder)) ?? null;
}
