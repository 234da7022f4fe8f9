/**
 * npm's `prepare`, `prepack` and `postpack`: builds what is packed. npm runs `prepare` after an installation in a checkout, and in its
 * own clone when somebody installs or packs a git URL. Plain JavaScript, because it may run before anything is installed.
 *
 * The packed package.json has no `prepare`: npm would warn of it at each installation, and advise what replaces Synod by a link.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, realpathSync, renameSync, unlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const event = process.env['npm_lifecycle_event'];
/** npm clones into its cache, and removes the clone once it is packed. */
const isClone = /[\\/]_cacache[\\/]tmp[\\/]git-clone/.test(root);

/** @param {(text: string) => string} change */
function changePackageJson(change) {
  const path = join(root, 'package.json');
  const before = readFileSync(path, 'utf8');
  const after = change(before);
  if (after === before) return;
  writeFileSync(`${path}.new`, after);
  renameSync(`${path}.new`, path);
}

const withoutPrepare = (/** @type {string} */ text) => text.replace(/^ *"prepare": .*\n/m, '');
/** `prepare` runs the same command as `prepack`, and is inserted before it. */
const withPrepare = (/** @type {string} */ text) =>
  withoutPrepare(text).replace(/^( *)"prepack"(: .*\n)/m, '$1"prepare"$2$&');

/** A package file leaves the runtime out, so that npm fetches the one for the computer that installs it. */
const withoutBundle = (/** @type {string} */ text) => text.replace('"bundleDependencies"', '"//bundleDependencies"');
const withBundle = (/** @type {string} */ text) => text.replace('"//bundleDependencies"', '"bundleDependencies"');

/**
 * For `npm install -g GIT_URL`, npm starts a second npm in its clone, which inherits `-g` (npm/cli#3692). That one replaces
 * the package's global folder by a link to the clone. The first npm would unpack Synod through that link and then remove
 * the clone. The runtime is bundled for the same reason: npm would be unpacking it into the folder that is replaced.
 */
function replaceLinkToClone() {
  const installed = join(process.env['npm_config_global_prefix'] ?? '', 'lib/node_modules/synod');
  if (!existsSync(installed) || realpathSync(installed) !== realpathSync(root)) return;
  unlinkSync(installed);
  mkdirSync(installed);
}

function build() {
  const launcher = join(root, 'electron/cli/launch.js');
  const { status } = spawnSync(process.execPath, [launcher, '--prepare-only'], { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

/** True in the second npm. The first one runs `prepare` again before it packs the clone. */
const isSecondNpm = isClone && process.env['_PACOTE_NO_PREPARE_'] !== undefined;

if (event === 'postpack') changePackageJson((text) => withPrepare(withBundle(text)));
else if (!isSecondNpm) {
  build();
  if (event === 'prepack' || isClone) changePackageJson(withoutPrepare);
  if (event === 'prepack') changePackageJson(withoutBundle);
  if (isClone) replaceLinkToClone();
}
