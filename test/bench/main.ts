/**
 * `npm run bench -- SUITE [--json] [...]`: timings, kept apart from the tests because they depend on the machine.
 *
 *   limits     the times that Synod promises: writes during restarts, failovers and partitions
 *   node       three nodes beside three of etcd
 *   clients    the same, at what Kubernetes and service discovery do: watches, leases, lists
 *   faults     whether etcd's Go client loses a write or misses an event through 50 kills, pauses and member changes
 *   lost-majority  `cluster recover` with 100 MB, after two hosts of three lost power
 *   far        whether every job works over a thin line, on busy hosts and with a large store
 *   large-store  a backup, a snapshot for etcdctl and a first page of 2 million keys, beside etcd
 *   history    the first page of changes among a million, and an undo of 100,000 keys
 *   backups    what a scheduled backup of 500 MB costs clients and the node
 *   large-backup  a backup of 6 GiB goes from one node to SeaweedFS and back; the memory of the sender
 *   site-lost  encrypted backups go to SeaweedFS, all hosts and the console are lost, and a new console restores
 *   moments    restores to twenty random revisions from SeaweedFS alone, against the record of etcd's Go client
 *   replay     how many small writes a restore to a moment replays in a second
 *   memory     resident memory of one node beside one of etcd, for millions of versions
 *   hosts      provisioning on five hosts of the lab, and plans over a hundred
 *   import     whether the time of `host import --all` grows faster than the number of hosts
 *   incidents  how many incidents on real hosts are explained with the right cause
 *   patch-day  five hosts are rebooted under load, from the console and unattended
 *   night      a drive fails and backups go to S3 on hosts of the lab, with no console; then the site is lost
 *   recorder   what the flight recorder costs a node
 *   counting   what counting its clients' calls costs a node
 *   stamps     what times, authors and the log in a store cost in puts and memory, beside 0.3.0
 *   console    the whole console with 100 hosts and 50 nodes, from the hosts to the screen; the tab Data with 500,000 keys
 *   drill      what a long drill costs the engine
 *   patroni    the manual's drill with a probe that writes to PostgreSQL under Patroni
 *   power-cycle  a drill cuts a lab host's power with ipmitool, with honest disks and with disks that ignore flushes
 *
 * `--etcd PATH` names the etcd to compare with. Without it: ~/.cache/synod-test/etcd-3.6/etcd if that exists, else etcd 3.5.
 * `npm run bench -- SUITE --help` tells what else a suite takes.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { choosePeer } from './peer-etcd.ts';

interface Suite {
  /** Loading all suites takes seconds. */
  readonly load: () => Promise<(args: readonly string[]) => Promise<void>>;
  /** Begins with how it is used. */
  readonly file: string;
}

const suites: Readonly<Record<string, Suite>> = {
  limits: { load: async () => (await import('./limits.ts')).benchLimits, file: 'limits.ts' },
  node: { load: async () => (await import('./node/suite.ts')).benchNode, file: 'node/suite.ts' },
  clients: { load: async () => (await import('./clients/suite.ts')).benchClients, file: 'clients/suite.ts' },
  faults: { load: async () => (await import('./faults.ts')).benchFaults, file: 'faults.ts' },
  'lost-majority': {
    load: async () => (await import('./lost-majority.ts')).benchLostMajority,
    file: 'lost-majority.ts',
  },
  far: { load: async () => (await import('./far/suite.ts')).benchFar, file: 'far/suite.ts' },
  'large-store': { load: async () => (await import('./large-store.ts')).benchLargeStore, file: 'large-store.ts' },
  history: { load: async () => (await import('./history.ts')).benchHistory, file: 'history.ts' },
  backups: { load: async () => (await import('./backups/cost.ts')).benchBackups, file: 'backups/cost.ts' },
  'large-backup': { load: async () => (await import('./backups/large.ts')).benchLargeBackup, file: 'backups/large.ts' },
  'site-lost': {
    load: async () => (await import('./backups/site-lost.ts')).benchSiteLost,
    file: 'backups/site-lost.ts',
  },
  moments: { load: async () => (await import('./backups/moments.ts')).benchMoments, file: 'backups/moments.ts' },
  replay: { load: async () => (await import('./backups/replay.ts')).benchReplay, file: 'backups/replay.ts' },
  memory: { load: async () => (await import('./memory/suite.ts')).benchMemory, file: 'memory/suite.ts' },
  hosts: { load: async () => (await import('./hosts/suite.ts')).benchHosts, file: 'hosts/suite.ts' },
  import: { load: async () => (await import('./hosts/import.ts')).benchImport, file: 'hosts/import.ts' },
  incidents: { load: async () => (await import('./incidents/suite.ts')).benchIncidents, file: 'incidents/suite.ts' },
  'patch-day': { load: async () => (await import('./patch-day/suite.ts')).benchPatchDay, file: 'patch-day/suite.ts' },
  night: { load: async () => (await import('./night.ts')).benchNight, file: 'night.ts' },
  recorder: { load: async () => (await import('./recorder.ts')).benchRecorder, file: 'recorder.ts' },
  counting: { load: async () => (await import('./counting.ts')).benchCounting, file: 'counting.ts' },
  stamps: { load: async () => (await import('./stamps.ts')).benchStamps, file: 'stamps.ts' },
  console: { load: async () => (await import('./console/suite.ts')).benchConsole, file: 'console/suite.ts' },
  drill: { load: async () => (await import('./drill.ts')).benchDrill, file: 'drill.ts' },
  patroni: { load: async () => (await import('./patroni.ts')).benchPatroni, file: 'patroni.ts' },
  'power-cycle': {
    load: async () => (await import('./power-cycle/suite.ts')).benchPowerCycle,
    file: 'power-cycle/suite.ts',
  },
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
  await (await suite.load())(args).catch((error: NodeJS.ErrnoException) => {
    if (!error.code?.startsWith('ERR_PARSE_ARGS')) throw error;
    process.stderr.write(`${error.message}\n\n${usageIn(suite.file)}`);
    process.exitCode = 2;
  });
else {
  process.stderr.write(usageIn('main.ts'));
  process.exitCode = 2;
}
