/**
 * `npm run bench -- commands [--beside CHECKOUT] [--only startup|fleet] [--rounds 5]`
 *
 * Runs commands from the files of the npm package, and prints medians as JSON. Needs the lab.
 *
 *   startup   elapsed time without a console and CPU time with one, beside another built checkout and an empty program
 *   fleet     elapsed time for one healthy cluster among four on 20 hosts, two of them frozen, beside that cluster alone
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempDisposableSync, readFileSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { root } from '../fixtures/built.ts';
import { type Lab, startLab } from '../lab/lab.ts';
import { median } from './node/figures.ts';
import { parseCount } from './options.ts';

const RUNTIME = `node_modules/node-linux-${process.arch}`;
const COMMANDS = ['kv get k --cluster c1', 'status c1'];

/** An installed package with its state directory. */
export interface Installation {
  readonly launcher: string;
  readonly state: string;
}

export async function benchCommands(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: { beside: { type: 'string' }, only: { type: 'string' }, rounds: { type: 'string', default: '5' } },
  });
  const rounds = parseCount('rounds', values.rounds);
  if (values.beside !== undefined && values.only !== 'fleet') await benchStartup(resolve(values.beside), rounds);
  if (values.only !== 'startup') await benchFleet(rounds);
}

async function benchStartup(checkout: string, rounds: number): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'commands-'));
  await using lab = await lightLab(6);
  const pair = [install(root, join(folder.path, 'a')), install(checkout, join(folder.path, 'b'))];
  await Promise.all(pair.map((one, at) => createCluster(one, 'c1', lab, lab.hosts.slice(3 * at, 3 * at + 3))));
  for (const line of COMMANDS)
    print({ startup: line, withConsole: false, ...(await compare(pair, line, 'elapsedMs', rounds)) });
  await using _consoles = await startConsoles(pair);
  const empty = { launcher: '--eval=0', state: folder.path };
  print({ startup: 'an empty program', ...(await compare([empty, empty], '--', 'cpuMs', rounds)) });
  for (const line of ['--help', ...COMMANDS]) print({ startup: line, ...(await compare(pair, line, 'cpuMs', rounds)) });
}

async function benchFleet(rounds: number): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'commands-'));
  await using lab = await lightLab(20);
  const whole = install(root, folder.path);
  const alone = { ...whole, state: join(folder.path, 'alone') };
  for (const number of [1, 2, 3, 4]) {
    await createCluster(whole, `c${number}`, lab, lab.hosts.slice(5 * number - 5, 5 * number));
    if (number === 1) cpSync(whole.state, alone.state, { recursive: true });
  }
  await Promise.all([lab.host(10).freeze(), lab.host(20).freeze()]);
  for (const withConsole of [false, true]) {
    await using _consoles = await startConsoles(withConsole ? [whole, alone] : []);
    for (const line of [...COMMANDS, 'incident list --cluster c1'])
      print({ fleet: line, withConsole, ...(await compare([whole, alone], line, 'elapsedMs', rounds)) });
  }
}

const lightLab = (length: number) => startLab({ hosts: Array.from({ length }, () => ({ kind: 'light' })) });
const print = (row: object) => process.stdout.write(`${JSON.stringify(row)}\n`);

export function install(checkout: string, folder: string): Installation {
  const { files } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { files: string[] };
  for (const file of ['package.json', ...files]) cpSync(join(checkout, file), join(folder, file), { recursive: true });
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(join(checkout, RUNTIME), join(folder, RUNTIME));
  return { launcher: join(folder, 'electron/cli/launch.js'), state: join(folder, 'state') };
}

async function createCluster(synod: Installation, name: string, lab: Lab, hosts: Lab['hosts']): Promise<void> {
  for (const { name, address, fingerprints } of hosts)
    await run(
      synod,
      `host add ${name} --address ${address} --user ops --key ${lab.keyPath} --fingerprint ${fingerprints[0]}`,
    );
  await run(synod, `cluster create ${name} --hosts ${hosts.map((host) => host.name).join(',')} --yes`);
  await run(synod, `kv put k v --cluster ${name}`);
}

async function startConsoles(installations: readonly Installation[]): Promise<AsyncDisposable> {
  const consoles = new AsyncDisposableStack();
  for (const { launcher, state } of installations) {
    const child = spawn(process.execPath, [launcher, '--state', state, '--json', 'serve'], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const exited = once(child, 'exit');
    consoles.defer(async () => {
      child.kill();
      await exited;
    });
    await Promise.race([once(child.stdout, 'data'), exited]);
    if (child.exitCode !== null) throw new Error(`synod serve exited with ${child.exitCode}`);
  }
  return consoles;
}

/** Alternates between the two installations. An additional first round fills the caches, and does not count. */
async function compare(pair: readonly Installation[], line: string, figure: 'cpuMs' | 'elapsedMs', rounds: number) {
  const results = pair.map((synod) => ({ synod, figures: [] as number[] }));
  for (let round = 0; round <= rounds; round++)
    for (const { synod, figures } of results) figures.push((await run(synod, line))[figure]);
  const [own = NaN, beside = NaN] = results.map(({ figures }) => Math.round(median(figures.slice(1))));
  return { [figure]: own, beside, ratio: Number((own / beside).toFixed(2)) };
}

/** The shell's `time` includes the launcher's child. Exit code 3 is a status with a warning, which a crowded lab can cause. */
export async function run({ launcher, state }: Installation, line: string) {
  const env = { ...process.env, SYNOD_STATE: state, TIMEFORMAT: '%R %U %S', LC_ALL: 'C' };
  const words = ['-c', 'time "$@" || test $? = 3', 'bash', process.execPath, launcher, ...line.split(' ')];
  const { stderr } = await promisify(execFile)('bash', words, { env });
  const [elapsed = NaN, user = NaN, system = NaN] = stderr.trim().split(/\s/).slice(-3).map(Number);
  return { elapsedMs: 1000 * elapsed, cpuMs: 1000 * (user + system) };
}
