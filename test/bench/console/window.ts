/**
 * `npm run bench -- window [--beside CHECKOUT] [--seconds 60]`
 *
 * Opens the desktop application without a GPU on the overview of an idle lab cluster of three nodes, and then minimises
 * it. Prints the CPU time of its processes in percent of a core, as JSON. `--beside`: another built checkout, which is
 * measured first. Needs Electron, Xvfb, openbox and xdotool. No debugger is attached, because it would keep the page visible.
 * `zygote` includes the renderer and the GPU process where they keep the command line of their parent.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { readProcFile } from '../../../cluster-node/monitoring/metrics/read-proc.ts';
import { STARTED_BY_CLI_SWITCH } from '../../../electron/cli/window/electron-line.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { APP_ORIGIN } from '../../../electron/desktop/origin.ts';
import { builtCommand, root } from '../../fixtures/built.ts';
import { asOrdinaryUser, linkedInto } from '../../fixtures/desktop/ordinary-user.ts';
import { Desk, graphics } from '../../fixtures/desktop/real-electron.ts';
import { findElectron } from '../../run/setup/places.ts';
import { cpuMsOf } from '../node/process-usage.ts';

const RUNTIME = `node_modules/node-linux-${process.arch}`;
const SETTLING_MS = { opened: 25_000, minimised: 10_000 };

export async function benchWindow(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: { beside: { type: 'string' }, seconds: { type: 'string', default: '60' } },
  });
  const seconds = Number(values.seconds);
  const beside = values.beside === undefined ? undefined : await measure(resolve(values.beside), seconds);
  process.stdout.write(`${JSON.stringify({ seconds, beside, current: await measure(root, seconds) }, null, 2)}\n`);
}

async function measure(checkout: string, seconds: number) {
  const electron = findElectron();
  if (electron === undefined) throw new Error('There is no Electron binary. Run "npm run test:setup".');
  const desk = await Desk.open({ width: 1280, height: 800 });
  using cleanup = new DisposableStack();
  cleanup.defer(() => desk.close());
  const appDir = join(desk.home, 'checkout');
  for (const part of ['package.json', 'dist', RUNTIME]) linkedInto(appDir, join(checkout, part), part);
  const run = (program: string, ...args: string[]) => {
    const [command, ...words] = asOrdinaryUser(program);
    return execFileSync(command, [...words, ...args], {
      env: desk.env,
      cwd: desk.home,
      encoding: 'utf8',
      stdio: 'pipe',
      timeout: 300_000,
    });
  };
  const synod = (line: string) =>
    run(join(appDir, RUNTIME, 'bin/node'), join(appDir, relative(root, builtCommand)), '--json', ...line.split(' '));
  cleanup.defer(() => void synod('lab down --confirm lab'));
  synod('lab up --hosts 3');
  synod('cluster create c --hosts host-1,host-2,host-3');
  // The overview of an empty cluster shows how to connect, which would push charts out of sight.
  synod('kv put /bench 1');
  const { clusters } = JSON.parse(synod('status')) as { clusters: ClusterView[] };
  const link = `${APP_ORIGIN}/#/cluster/${clusters[0]?.clusterId}/overview`;
  const app = desk.start(join(linkedInto(desk.home, electron, 'electron'), 'electron'), [
    appDir,
    `--${STARTED_BY_CLI_SWITCH}`,
    ...graphics,
    link,
  ]);
  const exited = once(app, 'exit');
  try {
    // The search fails if one of the windows of the start closes meanwhile.
    await sleep(SETTLING_MS.opened);
    const window = run('xdotool', 'search', '--sync', '--onlyvisible', '--name', 'c .* Synod').trim();
    if (!(await desk.showsConsole())) throw new Error('The window does not show the console.');
    const overview = await usage(Number(app.pid), seconds);
    run('xdotool', 'windowminimize', '--sync', window);
    await sleep(SETTLING_MS.minimised);
    return { overview, minimised: await usage(Number(app.pid), seconds) };
  } finally {
    app.kill();
    await exited;
  }
}

/** Percent of a core for each of Chromium's process types. The engine is a `utility` process. */
async function usage(mainPid: number, seconds: number): Promise<Record<string, number>> {
  const before = processTree(mainPid).map((pid) => ({ pid, cpuMs: cpuMsOf(pid) }));
  await sleep(seconds * 1000);
  const percent: Record<string, number> = {};
  for (const { pid, cpuMs } of before) {
    const type = /--type=([\w-]+)/.exec(readProcFile(`${pid}/cmdline`))?.[1] ?? 'main';
    const used = (cpuMsOf(pid) - cpuMs) / seconds / 10;
    for (const name of ['total', type]) percent[name] = Number(((percent[name] ?? 0) + used).toFixed(2));
  }
  return percent;
}

function processTree(pid: number): number[] {
  const children = globSync(`${pid}/task/*/children`, { cwd: '/proc' }).flatMap(
    (path) => readProcFile(path).match(/\d+/g) ?? [],
  );
  return [pid, ...children.flatMap((child) => processTree(Number(child)))];
}
