/**
 * `npm run bench -- SUITE [--json] [...]`: timings, kept apart from the tests because they depend on the machine.
 *
 *   limits     the times that Synod promises: writes during restarts, failovers and partitions
 *   etcd       three nodes beside three of etcd: the table of docs/reference/performance.md
 *   network    single requests beside etcd, with a delay between the nodes; needs root
 *   floor      the quiet rows of the suite `etcd` on three minimal Node.js processes
 *   previous   ordinary work beside the previous release; it fails for a regression
 *   neighbours  what a quiet client sees beside floods and leaks of another, beside etcd
 *   logins     a quiet client's put beside a flood of wrong passwords
 *   standby    a standby's lag, its cost to the source, and the pause of a promotion beside that of a restore
 *   lost-majority  `cluster recover` with 100 MB, after two hosts of three lost power
 *   far        whether every job works over a thin line, on busy hosts and with a large store
 *   large-store  a backup, a snapshot for etcdctl and a first page of 2 million keys, beside etcd
 *   history    the first page of changes among a million, and an undo of 100,000 keys
 *   backups    what a scheduled backup of 500 MB costs clients and the node
 *   large-backup  a backup of 6 GiB goes from one node to SeaweedFS and back; the memory of the sender
 *   memory     resident memory of one node beside one of etcd, for millions of versions
 *   hosts      provisioning on five hosts of the lab, and plans over a hundred
 *   patch-day  five hosts are rebooted under load, from the console and unattended
 *   aged       a new console on a cluster that is 13 months old, beside a new cluster
 *   idle       CPU time and disk writes of an idle node, beside the previous release
 *   console    the whole console with 100 hosts and 50 nodes, from the hosts to the screen; the tab Data with 500,000 keys
 *   team       one shared console with 20 people: SSH traffic, CPU time, and a browser that stalls
 *   commands   CPU time of commands beside another checkout, and their duration in a fleet with dead hosts
 *   usual      the ten most usual commands and the opening of each screen, with 10 and with a million keys
 *   window     CPU time of the desktop application on an idle overview and minimised, beside another checkout
 *
 * It also runs the trials that `npm run test:long -- --help` lists.
 * `--etcd PATH` names the etcd to compare with. Without it: ~/.cache/synod-test/etcd-3.6/etcd if that exists, else etcd 3.5.
 * `npm run bench -- SUITE --help` tells what else a suite takes.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { trials } from '../long/trials/trials.ts';
import { choosePeer } from './peer-etcd.ts';

interface Suite {
  /** Loading all suites takes seconds. */
  readonly load: () => Promise<(args: readonly string[]) => Promise<void>>;
  /** Begins with how it is used. */
  readonly file: string;
}

const suites: Readonly<Record<string, Suite>> = {
  ...trials,
  limits: { load: async () => (await import('./limits.ts')).benchLimits, file: 'limits.ts' },
  etcd: { load: async () => (await import('./etcd/suite.ts')).benchEtcd, file: 'etcd/suite.ts' },
  network: { load: async () => (await import('./network/suite.ts')).benchNetwork, file: 'network/suite.ts' },
  floor: { load: async () => (await import('./floor/suite.ts')).benchFloor, file: 'floor/suite.ts' },
  previous: { load: async () => (await import('./previous/suite.ts')).benchPrevious, file: 'previous/suite.ts' },
  neighbours: {
    load: async () => (await import('./neighbours/suite.ts')).benchNeighbours,
    file: 'neighbours/suite.ts',
  },
  logins: { load: async () => (await import('./logins/suite.ts')).benchLogins, file: 'logins/suite.ts' },
  standby: { load: async () => (await import('./standby/suite.ts')).benchStandby, file: 'standby/suite.ts' },
  'lost-majority': {
    load: async () => (await import('./lost-majority.ts')).benchLostMajority,
    file: 'lost-majority.ts',
  },
  far: { load: async () => (await import('./far/suite.ts')).benchFar, file: 'far/suite.ts' },
  'large-store': { load: async () => (await import('./large-store.ts')).benchLargeStore, file: 'large-store.ts' },
  history: { load: async () => (await import('./history.ts')).benchHistory, file: 'history.ts' },
  backups: { load: async () => (await import('./backups/cost.ts')).benchBackups, file: 'backups/cost.ts' },
  'large-backup': { load: async () => (await import('./backups/large.ts')).benchLargeBackup, file: 'backups/large.ts' },
  memory: { load: async () => (await import('./memory/suite.ts')).benchMemory, file: 'memory/suite.ts' },
  hosts: { load: async () => (await import('./hosts/suite.ts')).benchHosts, file: 'hosts/suite.ts' },
  'patch-day': { load: async () => (await import('./patch-day/suite.ts')).benchPatchDay, file: 'patch-day/suite.ts' },
  aged: { load: async () => (await import('./aged.ts')).benchAged, file: 'aged.ts' },
  idle: { load: async () => (await import('./idle.ts')).benchIdle, file: 'idle.ts' },
  console: { load: async () => (await import('./console/suite.ts')).benchConsole, file: 'console/suite.ts' },
  team: { load: async () => (await import('./console/team.ts')).benchTeam, file: 'console/team.ts' },
  commands: { load: async () => (await import('./commands.ts')).benchCommands, file: 'commands.ts' },
  usual: { load: async () => (await import('./usual.ts')).benchUsual, file: 'usual.ts' },
  window: { load: async () => (await import('./console/window.ts')).benchWindow, file: 'console/window.ts' },
};

/** The comment that a file begins with. */
function usageIn(file: string): string {
  const [comment = ''] = readFileSync(resolve(import.meta.dirname, file), 'utf8').split('*/');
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
