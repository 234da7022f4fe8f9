#!/usr/bin/env node
/**
 * The `synod` command. It installs missing dependencies, builds if the sources have changed, and then starts the real
 * command. Plain JavaScript without dependencies, because it runs before they are installed.
 */
import { createRequire } from 'node:module';
import { LAUNCHER_VARIABLE, LAUNCHER_PIPE_FD, LAUNCHER_EVENTS } from './starting/launcher-line.js';

// Every command waits for this file. An `import` of one of Node's modules would also load all of its optional parts.
const require = createRequire(import.meta.url);
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } = require('node:fs');
const { constants } = require('node:os');
const { dirname, join } = require('node:path');
const { fileURLToPath } = require('node:url');

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
/** The desktop package has the built programs right in its folder. */
const dist = existsSync(join(root, 'build.json')) ? root : join(root, 'dist');
const MIN_NODE_VERSION = 26;
const firstParentPid = process.ppid;
const ENDING = ['SIGINT', 'SIGTERM', 'SIGHUP'];
/**
 * The engine creates many short-lived objects. A maximum of 16 MB saves a tenth of its memory at no cost in time, and a
 * minimum of 16 MB saves a sixth of a command's startup time.
 */
const SEMI_SPACES = ['--min-semi-space-size=16', '--max-semi-space-size=16'];
const say = (text) => process.stderr.write(`synod: ${text}\n`);
// For the output of this file. The command has its own handlers.
process.stderr.on('error', () => {});
process.stdout.on('error', ({ code, message }) => {
  if (code !== 'EPIPE') fail(`cannot write to stdout: ${message}`);
});

/**
 * @param {string} text
 * @returns {never}
 */
function fail(text) {
  say(text);
  process.exit(1);
}

/** Runs a command with its output on stderr, because stdout belongs to the real command. Signals are passed on. */
async function run(command, args, next) {
  // On Windows npm is a script for `cmd`. Other programs are started without it, because their paths may have spaces.
  const shell = process.platform === 'win32' && command === 'npm';
  const [program, words] = shell ? [[command, ...args].join(' '), []] : [command, args];
  const child = spawn(program, words, { cwd: root, stdio: ['ignore', 2, 2], shell });
  const end = (signal) => {
    child.kill(signal);
    setTimeout(() => child.kill('SIGKILL'), 3000).unref();
  };
  for (const signal of ENDING) process.on(signal, end);
  const beganMs = performance.now();
  const patience = () => say(`still running after ${Math.round((performance.now() - beganMs) / 1000)} s`);
  const timer = setInterval(patience, 30_000);
  const [code, signal] = await once(child, 'exit').catch((error) => [null, error.message]);
  clearInterval(timer);
  for (const name of ENDING) process.off(name, end);
  if (code !== 0) fail(`${command} ${args.join(' ')} ended with ${code ?? signal}. ${next}`);
}

/** Allows one installation or build at a time. Others wait, unless the process that holds the lock has died. */
async function withLock(work) {
  // Not in node_modules, because an installation deletes that folder.
  const lock = join(root, '.synod-setup.lock');
  const deadline = Date.now() + 15 * 60_000;
  for (;;) {
    try {
      writeFileSync(lock, String(process.pid), { flag: 'wx' });
      break;
    } catch (error) {
      if (error.code !== 'EEXIST')
        fail(`cannot write in ${root}. The first time, run Synod as the owner of this directory.`);
      if (!holderLives(lock)) rmSync(lock, { force: true });
      else if (Date.now() > deadline)
        fail(`another Synod process is still setting up (${lock}). Wait for it or remove the file.`);
      else await require('node:timers/promises').setTimeout(200);
    }
  }
  const free = () => rmSync(lock, { force: true });
  process.once('exit', free);
  try {
    await work();
  } finally {
    free();
    process.removeListener('exit', free);
  }
}

function holderLives(lock) {
  try {
    process.kill(Number(readFileSync(lock, 'utf8')), 0);
    return true;
  } catch (error) {
    return error.code === 'EPERM';
  }
}

const lockDigest = () =>
  require('node:crypto')
    .createHash('sha256')
    .update(readFileSync(join(root, 'package-lock.json')))
    .digest('hex');
const stamp = join(root, 'node_modules/.synod-installed');

function isInstalled() {
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === lockDigest()) return true;
  if (!hasInstalledAll()) return false;
  writeFileSync(stamp, lockDigest());
  return true;
}

/** Whether the dependencies were installed by hand. npm keeps a list of them in node_modules. */
function hasInstalledAll() {
  const note = join(root, 'node_modules/.package-lock.json');
  if (!existsSync(note)) return false;
  const packagesOf = (file) => JSON.parse(readFileSync(file, 'utf8')).packages;
  const installed = packagesOf(note);
  const wanted = Object.entries(packagesOf(join(root, 'package-lock.json')));
  return wanted.every(([path, { version, optional }]) => {
    return path === '' || optional === true || installed[path]?.version === version;
  });
}

async function install() {
  say('installing the dependencies (once, about a minute)');
  // All set explicitly, because npm passes its options to child processes: this may run within `npm install -g`.
  const here = ['--location=project', '--no-global', '--include=dev', '--include=optional', '--ignore-scripts'];
  const quiet = ['--no-audit', '--no-fund', '--loglevel', 'error'];
  await run('npm', ['ci', ...here, ...quiet], 'Check the network and run the command again.');
  mkdirSync(dirname(stamp), { recursive: true });
  writeFileSync(stamp, lockDigest());
}

async function prepare({ build: wantsBuild }) {
  const version = process.versions.node;
  if (Number.parseInt(version, 10) < MIN_NODE_VERSION)
    fail(`Node ${version} is too old. Install Node ${MIN_NODE_VERSION} or later.`);
  const isCheckout = existsSync(join(root, 'package-lock.json'));
  if (!isCheckout) return;
  if (!isInstalled()) await withLock(() => isInstalled() || install());
  if (!wantsBuild) return;
  const { isBuildFresh } = await import('../build/sources.js');
  if (isBuildFresh(root)) return;
  await withLock(async () => {
    if (isBuildFresh(root)) return;
    say('building (under a minute)');
    await run(process.execPath, [join(root, 'electron/build/build.ts')], 'See the messages above.');
  });
}

/**
 * @param {string[]} script with its arguments
 * @param {import('node:child_process').SpawnOptions} options
 */
function handOver(script, options = {}, passCtrlC = (child) => child.kill('SIGINT')) {
  // Keeps compiled code for the next start, which is then a third faster.
  const env = { NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/compiled'), ...process.env, ...options.env };
  const child = spawn(process.execPath, ['--disable-warning=ExperimentalWarning', ...script], {
    stdio: 'inherit',
    ...options,
    env,
  });
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
  // The terminal sends Ctrl-C to the child too, so it is not passed on. This process waits for the child.
  process.on('SIGINT', () => (process.stdin.isTTY && !options.detached ? undefined : passCtrlC(child)));
  child.on('exit', (code, signal) => process.exit(code ?? 128 + (constants.signals[signal] ?? 0)));
  child.on('error', (error) => fail(`cannot start ${process.execPath}: ${error.message}`));
  return child;
}

/**
 * The command's process may hold an engine that other commands use, so it can outlive this one: see launcher.ts. Without
 * a terminal it gets its own process group, which a job runner's SIGKILL does not reach.
 */
function handOverCommand(words) {
  const script = [...SEMI_SPACES, join(dist, 'cli/synod.js'), ...words];
  if (process.platform === 'win32') return void handOver(script);
  const detached = !hasTerminal();
  const options = { stdio: [0, 1, 2, 'pipe'], detached, env: { [LAUNCHER_VARIABLE]: detached ? 'own' : 'shared' } };
  const line = handOver(script, options, () => line.write(LAUNCHER_EVENTS.interrupted)).stdio[LAUNCHER_PIPE_FD];
  line.on('error', () => {});
  line.on('data', (exitCode) => process.exit(Number(exitCode)));
  process.once('SIGTSTP', function suspend() {
    line.write(LAUNCHER_EVENTS.suspended);
    // There is no listener now, so this returns when the shell continues the job.
    process.kill(process.pid, 'SIGTSTP');
    line.write(LAUNCHER_EVENTS.continued);
    process.once('SIGTSTP', suspend);
  });
}

/** npm passes SIGTERM only to its shell, which dies alone. A test run would go on without anybody waiting for it. */
function handOverScript(script) {
  const child = handOver(script);
  if (process.env['npm_lifecycle_event']?.startsWith('test'))
    setInterval(() => process.ppid === firstParentPid || child.kill('SIGTERM'), 500).unref();
}

function hasTerminal() {
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch {
    return false;
  }
}

// For npm scripts: `--prepare-only` installs and builds, `--run SCRIPT` installs and runs a script of this tree. Everything
// else is a command.
const args = process.argv.slice(2);
const [first, ...rest] = args;
if (args.length === 1 && ['--version', '-V', 'version'].includes(first)) {
  process.stdout.write(`${JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).version}\n`);
  process.exit(0);
}
if (first === 'complete-names') handOver([join(dist, 'cli/names.js'), ...rest]);
else await start();

async function start() {
  await prepare({ build: first !== '--run' });
  const text = builtText();
  if (text !== undefined) process.stdout.write(text);
  else if (first === '--run') handOverScript(rest);
  else if (first !== '--prepare-only') handOverCommand(args);
}

/**
 * The command's output, if the build has written it. It then needs no second process.
 * @returns {string | undefined}
 */
function builtText() {
  const read = (name) => (existsSync(join(dist, name)) ? readFileSync(join(dist, name), 'utf8') : undefined);
  if (first === 'completion' && args.length === 2) return read(`cli/completion.${rest[0]}`);
  if (args.length !== 1 || !['--help', '-h', 'help'].includes(first)) return undefined;
  const width = process.stdout.isTTY ? process.stdout.columns : 80;
  return JSON.parse(read('cli/help.json') ?? '[]').findLast(({ columns }) => columns <= width)?.text;
}
