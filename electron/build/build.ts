/**
 * Builds everything that is run or shipped into `dist/`:
 *
 *   node/synod-node.cjs     node, agent and supervisor in one file: what goes to the hosts
 *   node/libatomic-*.so     the library that the hosts' runtime loads
 *   cli/                    the command line with an engine of its own, its help, the shells' completions, the runbooks,
 *                           and the JSON schema of a cluster file
 *   lab/server.js           the SSH server of the hosts on this computer
 *   history/thread.js       the thread that keeps history on disk
 *   simulator/drill.js      the simulator, which predicts the result of a drill
 *   desktop/                main, engine and preload of the Electron shell
 *   app/                    the renderer
 *   NOTICES.txt             the licences of Synod and of all that it ships
 *   build.json              what was built: the same for the same sources, wherever and whenever
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BuildOptions, build, type OutputFile } from 'esbuild';
import { createCliProgram } from '../cli/program.ts';
import { clusterFileJsonSchema } from '../contract/changes/cluster-file-format.ts';
import { builtRuntimeLibraryOf, hostRuntimes } from '../engine/state/computer/host-runtime.ts';
import { replaceFileSync } from '../engine/state/computer/private-files.ts';
import { LICENCE_NOTICES_FILE, LICENCE_NOTICES_MODULE } from '../shared/notices.ts';
import { firstChunkPlugin } from './first-chunk.ts';
import { lazyConstantsPlugin } from './lazy-constants.ts';
import { filesBundledByEsbuild, bundledFilesVitePlugin } from './notices/bundled-files.ts';
import { collectLicenceNotices, formatLicenceNotices } from './notices/notices.ts';
import { lowerPrivateFieldsPlugin } from './plain-fields.ts';
import { refuseTestCodePlugin } from './refuse-test-code.ts';
import { freshnessFile, sourcesDigest } from './sources.js';

/**
 * Escapes a comment's end within the program, which is wrapped in a comment. test/fixtures/warm-start.cjs also undoes
 * the wrapping.
 */
const ESCAPED_END = '*@/';

const LOADER = `
import { compileWithCodeCache } from './cluster-node/server/process/compiled-code.ts';
const text = String(program).slice('() => {/*'.length, -'*/}'.length).replaceAll('${ESCAPED_END}', '*/');
const source = '(function (exports, require, module, __filename, __dirname) {' + text + '})';
compileWithCodeCache(source, process.argv.slice(2), __filename).runInThisContext()(...moduleScope);
`;

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const dist = join(root, 'dist');
const packageJson = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
const hasRenderer = !process.argv.includes('--no-renderer');
/** The files that have gone into any bundle. */
const bundled: string[] = [];

interface BuildRecord {
  readonly version: string;
  readonly nodeBundle: { readonly version: string; readonly sha256: string };
}

const shared: BuildOptions = {
  bundle: true,
  platform: 'node',
  target: 'node26',
  absWorkingDir: root,
  logLevel: 'warning',
  legalComments: 'none',
  define: { __SYNOD_VERSION__: JSON.stringify(packageJson.version) },
  external: ['electron', 'cpu-features', '*.node'],
  plugins: [refuseTestCodePlugin(root)],
};

/** ssh2 is CommonJS and needs globals that ES modules do not have. */
const commonJsBanner = {
  js: [
    "import { createRequire as __createRequire } from 'node:module';",
    "import { fileURLToPath as __fileURLToPath } from 'node:url';",
    "import { dirname as __dirnameOf } from 'node:path';",
    'const require = __createRequire(import.meta.url);',
    'const __filename = __fileURLToPath(import.meta.url);',
    'const __dirname = __dirnameOf(__filename);',
  ].join('\n'),
};

const esmBase: BuildOptions = { ...shared, format: 'esm', banner: commonJsBanner };

const esm = (entry: string, outfile: string): BuildOptions => ({ ...esmBase, entryPoints: [entry], outfile });

/** Split into chunks, so that a command loads only what it needs. */
const commandLine: BuildOptions = {
  ...esmBase,
  entryPoints: { synod: 'electron/cli/main.ts' },
  outdir: 'dist/cli',
  splitting: true,
  plugins: [
    refuseTestCodePlugin(root),
    firstChunkPlugin(root, 'electron/cli/usual-commands.ts'),
    lazyConstantsPlugin(root),
  ],
};

const nameCompletion: BuildOptions = {
  ...esm('electron/cli/names.ts', 'dist/cli/names.js'),
  plugins: [refuseTestCodePlugin(root), lazyConstantsPlugin(root)],
};

const cjs = (entry: string, outfile: string): BuildOptions => ({
  ...shared,
  entryPoints: [entry],
  outfile,
  format: 'cjs',
});

/** Node's globals `Buffer` and `performance` are getters, and a node would call them several times for each put. */
const nodeProgram: BuildOptions = {
  ...cjs('cluster-node/main/cli.ts', 'dist/node/synod-node.cjs'),
  banner: { js: "'use strict';\nconst { Buffer, performance } = globalThis;" },
  plugins: [refuseTestCodePlugin(root), lowerPrivateFieldsPlugin],
  // The loader runs it as a script, which has only `require`.
  supported: { 'dynamic-import': false },
};

async function bundle(options: BuildOptions): Promise<OutputFile[]> {
  const { metafile, outputFiles = [] } = await build({ ...options, metafile: true });
  bundled.push(...filesBundledByEsbuild(metafile, root));
  return outputFiles;
}

/**
 * esbuild leaves non-ASCII characters in comments and patterns. With a single one, V8 keeps the whole file in two bytes
 * a character, and an agent's start takes a fifth longer.
 */
async function buildInAscii(options: BuildOptions, wrap = async (text: string) => text): Promise<void> {
  const outputFiles = await bundle({ ...options, write: false });
  const escape = (unit: string) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  for (const { path, text } of outputFiles) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, (await wrap(text)).replaceAll(/[\u0080-\uffff]/g, escape));
  }
}

async function buildProcesses(): Promise<void> {
  await Promise.all([
    buildInAscii(nodeProgram, (text) => withLoader(text, shared)),
    buildInAscii(commandLine),
    buildInAscii(nameCompletion),
    bundle(esm('electron/engine/hosts/lab/server-main.ts', 'dist/lab/server.js')),
    bundle(esm('electron/engine/monitoring/telemetry/store/thread-main.ts', 'dist/history/thread.js')),
    bundle(esm('electron/simulator/main.ts', 'dist/simulator/drill.js')),
    bundle(esm('electron/desktop/main.ts', 'dist/desktop/main.js')),
    bundle(esm('electron/desktop/engine-process.ts', 'dist/desktop/engine.js')),
    bundle(cjs('electron/desktop/preload.ts', 'dist/desktop/preload.cjs')),
  ]);
  copyFileSync(join(root, 'electron/desktop/resources/icon.png'), join(dist, 'desktop/icon.png'));
  for (const architecture of Object.keys(hostRuntimes))
    copyFileSync(
      join(root, `cluster-node/libatomic/${architecture}.so`),
      join(dist, 'node', builtRuntimeLibraryOf(architecture)),
    );
  cpSync(join(root, 'docs/runbooks'), join(dist, 'cli/runbooks'), { recursive: true });
  writeFileSync(join(dist, 'cli/cluster-file.schema.json'), `${JSON.stringify(clusterFileJsonSchema(), null, 2)}\n`);
}

/** Written at build time and printed by the launcher, because shells load the script each time they start. */
function writeCompletions(): void {
  for (const shell of ['bash', 'zsh', 'fish']) {
    const script = execFileSync(process.execPath, [join(dist, 'cli/synod.js'), 'completion', shell]);
    writeFileSync(join(dist, `cli/completion.${shell}`), script);
  }
}

/** `synod --help` for each width of a terminal from 80 columns, for the launcher to print. The last one wraps no line. */
function writeHelp(): void {
  const page = { columns: 0, text: '' };
  const program = createCliProgram(packageJson.version, {
    writeOut: (text) => (page.text += text),
    getOutHelpWidth: () => page.columns,
  });
  const helpAt = (columns: number): string => {
    Object.assign(page, { columns, text: '' });
    program.outputHelp();
    return page.text;
  };
  const unwrapped = helpAt(Number.POSITIVE_INFINITY);
  const pages: (typeof page)[] = [];
  for (let columns = 80; pages.at(-1)?.text !== unwrapped; columns++)
    if (helpAt(columns) !== pages.at(-1)?.text) pages.push({ ...page });
  writeFileSync(join(dist, 'cli/help.json'), JSON.stringify(pages));
}

async function buildRenderer(): Promise<void> {
  // With any other value, such as a test runner's, Vite bundles the development build of React.
  process.env['NODE_ENV'] = 'production';
  const { build: viteBuild } = await import('vite');
  const plugins = [bundledFilesVitePlugin((files) => bundled.push(...files))];
  await viteBuild({ configFile: join(root, 'app/vite.config.ts'), logLevel: 'warn', plugins });
}

function writeNotices(): void {
  const notices = collectLicenceNotices(bundled, root, packageJson.version);
  writeFileSync(join(dist, LICENCE_NOTICES_FILE), formatLicenceNotices(notices));
  if (hasRenderer)
    writeFileSync(join(dist, 'app', LICENCE_NOTICES_MODULE), `export default ${JSON.stringify(notices)};\n`);
}

function recordBuild(): void {
  const sha256 = createHash('sha256')
    .update(readFileSync(join(dist, 'node/synod-node.cjs')))
    .digest('hex');
  const record: BuildRecord = {
    version: packageJson.version,
    nodeBundle: { version: `${packageJson.version}-${sha256.slice(0, 12)}`, sha256 },
  };
  replaceFileSync(join(dist, 'build.json'), `${JSON.stringify(record, null, 2)}\n`, 0o666);
}

const sources = sourcesDigest(root);
// The chunks of the command line get different names in each build.
for (const part of [freshnessFile(root), join(dist, 'build.json'), join(dist, 'cli')])
  rmSync(part, { recursive: true, force: true });
await buildProcesses();
writeCompletions();
writeHelp();
if (hasRenderer) await buildRenderer();
writeNotices();
recordBuild();
// Only a build with the renderer counts as fresh. Otherwise an earlier renderer could be packed with notices that omit it.
if (hasRenderer) writeFileSync(freshnessFile(root), sources);

/**
 * Wraps the node's program for the loader that keeps its compiled code (server/process/compiled-code.ts).
 * The program begins in the first line, so a stack's line numbers are those of the file.
 */
async function withLoader(program: string, options: BuildOptions): Promise<string> {
  if (program.includes(ESCAPED_END)) throw new Error(`the node's program contains ${ESCAPED_END}`);
  const stdin = { contents: LOADER, resolveDir: options.absWorkingDir ?? '.' };
  const { outputFiles } = await build({ ...options, stdin, format: 'cjs', write: false });
  return [
    `const program = () => {/*${program.replaceAll('*/', ESCAPED_END)}*/};`,
    'const moduleScope = [exports, require, module, __filename, __dirname];',
    outputFiles[0]?.text,
    '// end of the loader\n',
  ].join('\n');
}
