/**
 * `npm run test:long -- power-cycle`: the drill of docs/operating/drills.md, on hosts of the lab (which takes root). A fourth
 * host, without a node, runs ipmitool against ipmi_sim (Debian's openipmi), which is wired to the lab's power cut. It runs
 * with honest disks, with a console that is killed while the power is off, and with disks that ignore flushes.
 *
 *   --cache MS        how long those disks keep a write in their cache; default 1000
 *   --reports FOLDER  keeps the reports as pages
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { synodArguments } from '../../../fixtures/built.ts';
import { until } from '../../../fixtures/until.ts';
import { addLabHost } from '../../../fixtures/hosts/lab-fleet.ts';
import { run } from '../../../lab/command.ts';
import type { LabHost } from '../../../lab/host.ts';
import { installPackages } from '../../../lab/packages.ts';
import { Testbed } from '../incidents/testbed.ts';
import { Bmc } from './bmc.ts';

const MANUAL = new URL('../../../../docs/operating/drills.md', import.meta.url);
const DEADLINE_MS = 180_000;
const say = (line: string) => process.stdout.write(`${line}\n`);

interface Bench {
  readonly testbed: Testbed;
  readonly bmcs: readonly Bmc[];
  readonly reports: string;
}

export async function benchPowerCycle(args: readonly string[]): Promise<void> {
  const options = { cache: { type: 'string', default: '1000' }, reports: { type: 'string' } } as const;
  const { values } = parseArgs({ args: [...args], options });
  await run(['which', 'ipmi_sim']).catch(() => assert.fail('ipmi_sim is missing: apt-get install openipmi'));
  const testbed = await Testbed.start({}, { spareHosts: 1 });
  const bmcs = testbed.nodes.map(({ host }) => new Bmc(host, testbed.stateDir));
  try {
    const admin = testbed.lab.hosts.at(-1) as LabHost;
    assert.equal(await installPackages(admin, ['ipmitool']), null);
    await addLabHost(await testbed.console(), admin, { name: 'admin', user: 'ops' });
    for (const bmc of bmcs) await bmc.start(admin);
    const bench = { testbed, bmcs, reports: resolve(values.reports ?? testbed.stateDir) };
    await honestDisks(bench);
    await killedConsole(bench);
    await lyingDisks(bench, Number(values.cache));
    assert.equal(await admin.root('ls -A ~ops | grep synod || true'), '');
    say('All three ended as they should, and nothing is left on the fourth host.');
  } finally {
    await Promise.allSettled(bmcs.map((bmc) => bmc.stop()));
    await testbed.down();
  }
}

/** Starts the drill on the command line, and returns when a host has lost power. */
async function begin({ testbed, bmcs, reports }: Bench, name: string) {
  await testbed.whole();
  await testbed.closeConsole();
  say(`\n== ${name}`);
  for (const { switched } of bmcs) switched.length = 0;
  const file = join(testbed.stateDir, 'power-cycle.yaml');
  writeFileSync(file, /```yaml\n(name: power-cycle.*?)```/s.exec(readFileSync(MANUAL, 'utf8'))?.[1] ?? '');
  const words = ['drill', 'run', file, '--allow-commands', '--report', join(reports, `${name}.html`)];
  const child = spawn(process.execPath, [...synodArguments(), '--state', testbed.stateDir, ...words], {
    stdio: ['ignore', 1, 2],
  });
  const exited = once(child, 'exit');
  const bmc = await until('the power cut', () => bmcs.find(({ switched }) => switched.length > 0), DEADLINE_MS);
  const report = async () => {
    await exited;
    const { drills } = await testbed.console();
    const [newest] = await drills.reports({ clusterId: null });
    return drills.report({ operationId: newest?.operationId ?? '' });
  };
  return { child, bmc, report };
}

async function honestDisks(bench: Bench): Promise<void> {
  const { bmc, report } = await begin(bench, 'honest-disks');
  const { verdict, figures } = await report();
  assert.equal(verdict, 'pass');
  assert.deepEqual(
    figures.disks?.map(({ host, holds }) => [host, holds]),
    [[bmc.host.name, true]],
  );
}

async function killedConsole(bench: Bench): Promise<void> {
  const { child, bmc } = await begin(bench, 'killed-console');
  child.kill('SIGKILL');
  const on = await until('the undo', () => bmc.switched[1], DEADLINE_MS);
  say(
    `Without a console, ${bmc.host.name} had power again after ${on.atUnixMs - (bmc.switched[0]?.atUnixMs ?? 0)} ms.`,
  );
  const { fleet } = await bench.testbed.console();
  await until('its end', async () => (await fleet.get()).clusters[0]?.faults[0]?.state === 'expired', DEADLINE_MS);
}

async function lyingDisks(bench: Bench, cacheMs: number): Promise<void> {
  await bench.testbed.whole();
  for (const { host } of bench.bmcs) {
    await host.disk.fail({ cacheMs });
    // A loop device has neither model nor serial number. lsblk takes them from udev's database.
    const entry = `E:ID_MODEL=LabDisk\nE:ID_SERIAL_SHORT=LAB-${host.number}`;
    await host.root(`mkdir -p /run/udev/data; echo '${entry}' >/run/udev/data/b${await host.disk.deviceNumber()}`);
  }
  const { bmc, report } = await begin(bench, 'ignored-flushes');
  const { summary, figures } = await report();
  say(`The disk of ${bmc.host.name} itself counts ${(await bmc.host.disk.counts()).dropped} lost requests.`);
  assert.match(summary, new RegExp(`^Failed: lost on disk .*model LabDisk, serial number LAB-${bmc.host.number}`));
  assert.deepEqual([figures.disks?.length, figures.lostWrites], [1, 0]);
}
