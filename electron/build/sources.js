/**
 * Checks whether `dist/` was built from the current sources. Plain JavaScript without dependencies, because the
 * launcher calls it at each start, on whichever Node version is installed.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Changes whenever a source file changes: names, sizes and times, which is enough for a freshness check. Of package.json the content
 * counts: `npm pack` writes it.
 *
 * @param {string} root
 */
export function sourcesDigest(root) {
  const hash = createHash('sha256').update(readFileSync(join(root, 'package.json')));
  const visit = (/** @type {string} */ name) => {
    const stat = statSync(join(root, name), { throwIfNoEntry: false });
    // A link that leads nowhere, such as an editor's lock.
    if (stat === undefined) return;
    if (stat.isDirectory()) for (const inner of readdirSync(join(root, name)).sort()) visit(`${name}/${inner}`);
    else if (!/\.test\.tsx?$/.test(name)) hash.update(`${name} ${stat.size} ${stat.mtimeMs}\n`);
  };
  for (const top of ['app', 'electron', 'cluster-node', 'docs/runbooks', 'package-lock.json']) visit(top);
  return hash.digest('hex');
}

/**
 * Holds the digest of the sources that `dist/` was built from. Not shipped: file times differ between two builds of the same sources.
 *
 * @param {string} root
 */
export const freshnessFile = (root) => join(root, 'dist/.sources');

/** @param {string} root */
export function isBuildFresh(root) {
  try {
    return readFileSync(freshnessFile(root), 'utf8') === sourcesDigest(root);
  } catch {
    return false;
  }
}
