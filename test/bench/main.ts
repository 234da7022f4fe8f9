/**
 * `npm run bench -- SUITE [--json] [...]`: timings, kept apart from the tests because they depend on the machine.
 *
 *   demo       the whole main job: provisioning, unavailability after failover, kill and partition
 *   limits     the times that Synod promises: writes during restarts, failovers and partitions
 *   node       three nodes beside three of etcd
 *   clients    the same, at what Kubernetes and service discovery do: watches, leases, lists
 *   faults     whether etcd's Go client loses a write or misses an event through 50 kills, pauses and member changes
 *   recovery   five nodes beside five of etcd, after all went at once or had full disks
 *   lost-majority  `cluster recover` with 100 MB, after two hosts of three lost power
 *   changes    whether create, failover, restore and recover keep every write, also when they are killed
 *   backups    what a scheduled backup of 500 MB costs clients and the node
 *   large-backup  a backup of 6 GiB goes from one node to SeaweedFS and back; the memory of the sender
 *   site-lost  encrypted backups go to SeaweedFS, all hosts and the console are lost, and a new console restores
 *   memory     resident memory of one node beside one of etcd, for millions of versions
 *   hosts      provisioning on five hosts of the lab, and plans over a hundred
 *   killed     whether apply, upgrade and destroy end well on hosts of the lab, wherever the engine is killed
 *   import     whether the time of `host import --all` grows faster than the number of hosts
 *   incidents  how many incidents on real hosts are explained with the right cause
 *   alerts     how soon real receivers hear that two hosts of three lost power
 *   packets    what faults in the kernel hit, and that they end although console, agents and nodes are killed
 *   patch-day  five hosts are rebooted under load, from the console and unattended
 *   night      a drive fails and backups go to S3 on hosts of the lab, with no console; then the site is lost
 *   dead-ends  whether the remedies lead out of each interrupted change, in each bad state
 *   recorder   what the flight recorder costs a node
 *   counting   what counting its clients' calls costs a node
 *   console    the whole console with 100 hosts and 50 nodes, from the hosts to the screen; the tab Data with 500,000 keys
 *   drill      what a long drill costs the engine
 *   patroni    the manual's drill with a probe that writes to PostgreSQL under Patroni
 *   power-cycle  a drill cuts a lab host's power with ipmitool, with honest disks and with disks that ignore flushes
 *   telemetry  what watching 100 hosts and 50 nodes costs the engine
 *
 * `--etcd PATH` names the etcd to compare with. Without it: ~/.cache/synod-test/etcd-3.6/etcd if that exists, else etcd 3.5.
 * `npm run bench -- SUITE --help` tells what else a suite takes.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { benchDeadEnds } from '../dead-ends/suite.ts';
import { benchAlerts } from './alerts.ts';
import { benchBackups } from './backups/cost.ts';
import { benchLargeBackup } from './backups/large.ts';
import { benchSiteLost } from './backups/site-lost.ts';
import { benchChanges } from './changes/suite.ts';
import { benchClients } from './clients/suite.ts';
import { benchConsole } from './console/suite.ts';
import { benchCounting } from './counting.ts';
import { benchDemo } from './demo.ts';
import { benchDrill } from './drill.ts';
import { benchFaults } from './faults.ts';
import { benchImport } from './hosts/import.ts';
import { benchKilled } from './hosts/killed.ts';
import { benchHosts } from './hosts/suite.ts';
import { benchIncidents } from './incidents/suite.ts';
import { benchLimits } from './limits.ts';
import { benchLostMajority } from './lost-majority.ts';
import { benchMemory } from './memory/suite.ts';
import { benchNight } from './night.ts';
import { benchNode } from './node/suite.ts';
import { benchPackets } from './packets/suite.ts';
import { benchPatchDay } from './patch-day/suite.ts';
import { benchPatroni } from './patroni.ts';
import { choosePeer } from './peer-etcd.ts';
import { benchPowerCycle } from './power-cycle/suite.ts';
import { benchRecorder } from './recorder.ts';
import { benchRecovery } from './recovery/suite.ts';
import { benchTelemetry } from './telemetry/suite.ts';

interface Suite {
  readonly run: (args: readonly string[]) => Promise<void>;
  /** Begins with how it is used. */
  readonly file: string;
}

const suites: Readonly<Record<string, Suite>> = {
  demo: { run: benchDemo, file: 'demo.ts' },
  limits: { run: benchLimits, file: 'limits.ts' },
  node: { run: benchNode, file: 'node/suite.ts' },
  clients: { run: benchClients, file: 'clients/suite.ts' },
  faults: { run: benchFaults, file: 'faults.ts' },
  recovery: { run: benchRecovery, file: 'recovery/suite.ts' },
  'lost-majority': { run: benchLostMajority, file: 'lost-majority.ts' },
  changes: { run: benchChanges, file: 'changes/suite.ts' },
  backups: { run: benchBackups, file: 'backups/cost.ts' },
  'large-backup': { run: benchLargeBackup, file: 'backups/large.ts' },
  'site-lost': { run: benchSiteLost, file: 'backups/site-lost.ts' },
  memory: { run: benchMemory, file: 'memory/suite.ts' },
  hosts: { run: benchHosts, file: 'hosts/suite.ts' },
  killed: { run: benchKilled, file: 'hosts/killed.ts' },
  import: { run: benchImport, file: 'hosts/import.ts' },
  incidents: { run: benchIncidents, file: 'incidents/suite.ts' },
  alerts: { run: benchAlerts, file: 'alerts.ts' },
  packets: { run: benchPackets, file: 'packets/suite.ts' },
  'patch-day': { run: benchPatchDay, file: 'patch-day/suite.ts' },
  night: { run: benchNight, file: 'night.ts' },
  'dead-ends': { run: benchDeadEnds, file: '../dead-ends/suite.ts' },
  recorder: { run: benchRecorder, file: 'recorder.ts' },
  counting: { run: benchCounting, file: 'counting.ts' },
  console: { run: benchConsole, file: 'console/suite.ts' },
  drill: { run: benchDrill, file: 'drill.ts' },
  patroni: { run: benchPatroni, file: 'patroni.ts' },
  'power-cycle': { run: benchPowerCycle, file: 'power-cycle/suite.ts' },
  telemetry: { run: benchTelemetry, file: 'telemetry/suite.ts' },
};

/** The comment that a file begins with. */
function usageIn(file: string): string {
  const [comment = ''] = readFileSync(join(import.meta.dirname, file), 'utf8').split('*/');
  return `${comment.replace(/^\/\*\*|^ \* ?/gm, '').trim()}\n`;
}

const [name = '', ...args] = choosePeer(process.argv.slice(2));
const suite = Object.hasOwn(suites, name) ? suites[name] : undefined;
if (name === '--help' || args.includes('--help')) process.stdout.write(usageIn(suite?.file ?? 'main.ts'));
else if (suite)
  await suite.run(args).catch((error: NodeJS.ErrnoException) => {
    if (!error.code?.startsWith('ERR_PARSE_ARGS')) throw error;
    process.stderr.write(`${error.message}\n\n${usageIn(suite.file)}`);
    process.exitCode = 2;
  });
else {
  process.stderr.write(usageIn('main.ts'));
  process.exitCode = 2;
}
