/**
 * `npm run bench -- patch-day`: reboots five hosts of the lab (which takes root) while etcd's Go client writes. First with
 * `synod host reboot`, whose command fails once on the third host. Then with no console: all hosts ask for the turn at once.
 * No write may fail, and there may be no incident and no alert. Last, a host that stays away must be reported at its deadline.
 *
 *   --json            for machines
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { startSynod } from '../../fixtures/cli/synod.ts';
import { makeStateDir, startEngine, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { until } from '../../fixtures/until.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import type { LabHost } from '../../lab/host.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { buildLoad, LOAD_PROGRAM, loadArguments } from '../load/program.ts';

const DEADLINE_MS = 600_000;
/** A node that is down is reported after six times this. */
const ALERT_AFTER_MS = 3000;
const writesSchema = z.object({
  acknowledged: z.number(),
  failed: z.number(),
  lost: z.number(),
  slowestMs: z.number(),
});

interface Site {
  readonly hosts: readonly LabHost[];
  readonly folder: string;
  readonly writerArguments: readonly string[];
  readonly alerts: string[];
}

export async function benchPatchDay(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { json: { type: 'boolean' } } });
  await using ending = new AsyncDisposableStack();
  const folder = ending.adopt(makeStateDir(), (path) => rmSync(path, { recursive: true, force: true }));
  await buildLoad();
  const lab = ending.use(await startLab({ hosts: 5 }));
  await lab.hosts[0]?.limits.weighLabAs(lab.hosts.length);
  // Only these containers enter the fleet, so no reboot can reach this machine.
  for (const host of lab.hosts)
    assert.equal((await host.ssh('cat /run/systemd/container')).stdout.trim(), 'systemd-nspawn');
  const alerts: string[] = [];
  const receiver = createServer((request, response) => {
    void json(request)
      .then((body) => alerts.push((body as { text: string }).text))
      .finally(() => response.end());
  });
  await once(ending.use(receiver).listen(0, `10.77.${lab.subnet}.1`), 'listening');
  const { address, port } = receiver.address() as AddressInfo;
  const site = {
    hosts: lab.hosts,
    folder,
    alerts,
    writerArguments: await provision(lab, folder, `http://${address}:${port}/`),
  };

  for (const [way, work] of Object.entries({ fromConsole, unattended, pastDeadline })) {
    const row = await measure(site, work);
    const { seconds, acknowledged, failed, lost, slowestMs, incidents } = row;
    const line = `${way}: ${seconds} s; ${acknowledged} writes, ${failed} failed, ${lost} lost, slowest ${slowestMs} ms; incidents: ${incidents.join(', ') || 'none'}; alerts: ${row.alerts.join(', ') || 'none'}`;
    process.stdout.write(`${values.json ? JSON.stringify({ way, ...row }) : line}\n`);
    const reports = work === pastDeadline ? 1 : 0;
    if (acknowledged === 0 || failed + lost > 0 || incidents.length !== reports || row.alerts.length !== reports)
      process.exitCode = 1;
  }
}

/** Returns the arguments of the writer. */
async function provision({ hosts }: Lab, folder: string, url: string): Promise<string[]> {
  const { client, engine } = await startEngine(join(folder, 'state'), await buildLightResources(join(folder, 'dist')));
  try {
    const hostIds = await Promise.all(hosts.map((host) => addLabHost(client, host, { name: host.name, user: 'ops' })));
    const { clusterId, operationId } = await runChange(client, {
      kind: 'clusterCreate',
      name: 'bench',
      hostIds,
      place: 'system',
      peerPort: null,
      clientPort: null,
    });
    await succeeded(client, operationId);
    const changed = await runChange(client, {
      kind: 'alertSettings',
      clusterId,
      changes: [
        { kind: 'add', receiver: { kind: 'webhook', url } },
        { kind: 'configure', afterMs: ALERT_AFTER_MS },
      ],
    });
    await succeeded(client, changed.operationId);
    const { endpoints, tls } = await client.clusters.access({ clusterId });
    assert(tls);
    return loadArguments({ endpoints, tls }, 'application');
  } finally {
    await engine.close();
  }
}

async function measure(site: Site, work: (site: Site) => Promise<void>) {
  const writer = spawn(LOAD_PROGRAM, site.writerArguments, { stdio: ['pipe', 'pipe', 'inherit'] });
  const fromUnixMs = Date.now();
  await work(site).finally(() => writer.stdin.end());
  const seconds = Math.round((Date.now() - fromUnixMs) / 1000);
  const writes = writesSchema.parse(await json(writer.stdout));
  const incidents = await incidentsSince(site, fromUnixMs);
  return { seconds, ...writes, incidents, alerts: site.alerts.splice(0).map((text) => text.split('\n')[0]) };
}

async function fromConsole(site: Site): Promise<void> {
  const { hosts } = site;
  const before = await Promise.all(hosts.map(bootIdOf));
  const booted = async () => (await Promise.all(hosts.map(bootIdOf))).map((bootId, at) => bootId !== before[at]);
  const command = 'if rm /root/broken; then echo "no mirror"; exit 100; fi; echo patched >> /root/patches';
  const words = ['host', 'reboot', ...hosts.map(({ name }) => name), '--run', command, '--yes'];
  await hosts[2]?.root('touch /root/broken');
  assert.match(JSON.stringify(await synod(site, words, 1)), /"exitCode":100,"stderr":"no mirror/);
  assert.deepEqual(await booted(), [true, true, false, false, false]);
  await synod(site, words);
  assert((await booted()).every(Boolean));
  for (const host of hosts) assert.equal((await host.root('cat /root/patches')).trim(), 'patched');
}

async function unattended({ hosts }: Site): Promise<void> {
  let down = 0;
  const patch = async (host: LabHost) => {
    const before = await bootIdOf(host);
    await maintenance(host, 'enter --wait 10m');
    assert.equal(++down, 1, 'two hosts have the turn');
    await host.ssh('grep -qx systemd-nspawn /run/systemd/container && sudo systemctl reboot');
    const hasBooted = async () => ![before, ''].includes(await sleep(1000).then(() => bootIdOf(host)));
    await until(`${host.name} has booted`, hasBooted, DEADLINE_MS);
    down -= 1;
    await maintenance(host, 'exit');
  };
  await Promise.all(hosts.map(patch));
}

/** Lab hosts boot faster than an alert fires. This shows that the silence is the maintenance's, and that both judges are awake. */
async function pastDeadline(site: Site): Promise<void> {
  const [host] = site.hosts;
  assert(host);
  const fromUnixMs = Date.now();
  await maintenance(host, 'enter --for 50s');
  await host.root("systemctl stop 'synod-n-*'");
  await host.cut();
  await until('the alert', () => site.alerts.length > 0, DEADLINE_MS);
  assert(Date.now() - fromUnixMs >= 50_000, `an alert came during the maintenance: ${site.alerts[0]}`);
  const served = startSynod(['--state', join(site.folder, 'state'), 'cluster', 'status', '--watch']);
  const isOpen = async () => (await incidentsSince(site, fromUnixMs)).length > 0;
  await until('the incident', isOpen, 60_000).finally(() => served.process.kill());
  await served.exited;
}

async function incidentsSince(site: Site, fromUnixMs: number): Promise<string[]> {
  const { incidents } = await synod(site, ['incident', 'list']);
  const all = z.array(z.object({ title: z.string(), endedAtUnixMs: z.number().nullable() })).parse(incidents);
  return all.filter(({ endedAtUnixMs }) => (endedAtUnixMs ?? Infinity) >= fromUnixMs).map(({ title }) => title);
}

async function synod({ folder }: Site, words: readonly string[], exitCode = 0) {
  const command = startSynod(['--state', join(folder, 'state'), '--json', ...words]);
  command.process.stderr?.pipe(process.stderr);
  const result = await command.firstObject;
  assert.equal(await command.exited, exitCode, JSON.stringify(result));
  return result;
}

/** As the manual has it. */
function maintenance(host: LabHost, words: string): Promise<string> {
  const script = `for node in /opt/synod/nodes/n-*; do exec "$node/runtime/node" "$node/release/synod-node.cjs" maintenance ${words}; done`;
  return host.root(script, { timeoutMs: DEADLINE_MS });
}

/** Empty while the host is down. */
async function bootIdOf(host: LabHost): Promise<string> {
  return (await host.ssh('cat /proc/sys/kernel/random/boot_id')).stdout.trim();
}
