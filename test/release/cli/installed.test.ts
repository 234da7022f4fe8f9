/** Synod installed outside its checkout, by the README's lines, and used there without a network by an ordinary user. */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { linkedInto } from '../../fixtures/desktop/ordinary-user.ts';
import { expectLicences } from '../../fixtures/packaging/licences.ts';
import { callNamed } from '../../fixtures/released/calls.ts';
import { breaksOfRecording } from '../../fixtures/released/recording.ts';
import { emptyHome, type Installation, noNamespaces } from './installation.ts';
import { isBuilt, root } from '../../fixtures/cli/synod.ts';

/** The runtime's package has 215 MB of this. */
const MAX_MEGABYTES = 255;

const obstacle = isBuilt ? noNamespaces : 'needs a build (npm run build)';
it.for(obstacle === '' ? [] : [obstacle])('skipped: %s', (_reason, { skip }) => skip());

/** Without a display the console's address is printed; this opens it as a browser does. */
const OPEN_ADDRESS = `
  const page = await fetch(process.argv[2]);
  const session = await fetch(process.argv[2].replace('/?', '/session?'), { method: 'POST' });
  if (!session.ok) throw new Error('the address opens no session');
  process.stdout.write(/<title>.*/.exec(await page.text())[0]);`;
const START = `mkfifo address
  env -u DISPLAY -u WAYLAND_DISPLAY synod start > address &
  read url < address && node open.mjs "$url" && kill $! && wait $!`;

const ONE_NODE = `trap 'synod lab down --yes >&2' EXIT
  { synod lab up --hosts 1 && synod cluster create one --hosts host-1 && synod kv put greeting hello; } >&2 &&
  synod kv get greeting`;

async function timed(what: string, work: () => Promise<void>, home: string): Promise<void> {
  const beganMs = performance.now();
  await work();
  const megabytes = Number.parseInt(execFileSync('du', ['-sm', join(home, 'npm')], { encoding: 'utf8' }), 10);
  process.stdout.write(`${what}: ${megabytes} MB in ${Math.round((performance.now() - beganMs) / 1000)} s\n`);
  expect(megabytes).toBeLessThan(MAX_MEGABYTES);
}

/** npm warns of a `prepare` among them, and advises what would replace the installed Synod. */
function scriptsIn(file: string): Record<string, string> {
  const text = execFileSync('tar', ['-xOzf', file, 'package/package.json'], { encoding: 'utf8' });
  return (JSON.parse(text) as { scripts: Record<string, string> }).scripts;
}

/** Packing changes package.json for a moment. In the checkout itself, another test's launcher would then build `dist/` again. */
function copyOfCheckout(folder: string): string {
  for (const name of readdirSync(root))
    if (!['.cache', '.git', 'node_modules', 'release'].includes(name)) linkedInto(folder, join(root, name));
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

function expectWholeDemo(result: Record<string, unknown>): void {
  expect(result).toMatchObject({ ok: true, writesLost: 0, residue: [] });
  expect(result['writesAcknowledged']).toBeGreaterThan(500);
  expect(result['hosts']).toHaveLength(3);
  expect(result['nodes']).toHaveLength(3);
  const { failover, kill, partition } = result as Record<string, Record<string, unknown>>;
  expect(failover?.['from']).not.toBe(failover?.['to']);
  expect(kill?.['node']).toBe(failover?.['to']);
  expect(partition?.['isolated']).not.toBe(partition?.['newLeader']);
  const played = { call: callNamed('demo --once'), exitCode: 0, stdout: JSON.stringify(result), stderr: '' };
  expect(breaksOfRecording([played])).toEqual({});
}

describe.runIf(obstacle === '')('Synod installed with npm', () => {
  let packed: string;
  let place: Installation;
  beforeAll(() => {
    packed = mkdtempSync(join(tmpdir(), 'synod-packed-'));
    place = emptyHome();
  });
  afterAll(() => {
    place.remove();
    rmSync(packed, { recursive: true });
  });

  it('from a locally built package runs the demo, and uninstalls cleanly', async () => {
    const checkout = copyOfCheckout(join(packed, 'checkout'));
    const file = await place.npm(['pack', '--silent', '--pack-destination', packed], checkout);
    expect(readFileSync(join(checkout, 'package.json'), 'utf8')).toBe(readFileSync(join(root, 'package.json'), 'utf8'));
    expect(scriptsIn(join(packed, file))).not.toHaveProperty('prepare');
    await timed(
      'from a package',
      async () => void (await place.npm(['install', '-g', join(packed, file)])),
      place.home,
    );
    expectLicences(join(place.home, 'npm/lib/node_modules/synod'), 'dist/NOTICES.txt');
    expect(await place.shell('synod --version')).toMatchObject({ code: 0 });
    const demo = await place.shell('synod demo --once --json --headless');
    expect(demo.code, demo.stderr).toBe(0);
    expectWholeDemo(JSON.parse(demo.stdout) as Record<string, unknown>);
    expect((await place.shell('synod drill simulate chain --seed 1')).stdout).toContain('seed 1. Passed');
    writeFileSync(join(place.home, 'open.mjs'), OPEN_ADDRESS);
    const started = await place.shell(START);
    expect(started, started.stderr).toMatchObject({ code: 0, stdout: '<title>Synod</title>' });
    await place.npm(['uninstall', '-g', 'synod']);
    expect((await place.shell('command -v synod')).code).not.toBe(0);
    expect(existsSync(join(place.home, 'npm/lib/node_modules/synod'))).toBe(false);
  }, 1_200_000);

  it('from a git URL runs a one-node cluster', async () => {
    const repository = join(packed, 'synod.git');
    const git = (...args: string[]) =>
      execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args], {
        cwd: root,
        stdio: 'ignore',
        env: { ...process.env, GIT_DIR: repository, GIT_WORK_TREE: root },
      });
    git('init');
    git('config', 'core.compression', '0');
    git('add', '--all');
    git('commit', '--message', 'as it is');
    await timed(
      'from a git URL',
      async () => void (await place.npm(['install', '-g', `git+file://${repository}`])),
      place.home,
    );
    expect(lstatSync(join(place.home, 'npm/lib/node_modules/synod')).isDirectory()).toBe(true);
    const served = await place.shell(ONE_NODE);
    expect(served, served.stderr).toMatchObject({ code: 0, stdout: 'hello' });
  }, 1_800_000);
});
