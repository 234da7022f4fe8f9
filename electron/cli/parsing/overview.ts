/** Groups the commands of `synod --help` and `synod cluster --help` by job, and gives the common ones examples. */
import type { Command } from 'commander';
import { commandPathOf } from './spellings.ts';

const jobs = {
  'Getting started:': ['demo', 'start', 'status', 'help'],
  'Hosts and clusters:': ['host', 'cluster', 'node', 'failover', 'standby', 'backup', 'alert'],
  'Data and access:': ['kv', 'lease', 'locks', 'auth', 'ca'],
  'Troubleshooting:': ['incident', 'runbook', 'clients', 'history', 'audit', 'slots'],
  'Chaos testing:': ['fault', 'drill', 'lab'],
  'Other commands:': ['serve', 'people', 'completion'],
};

const clusterJobs = {
  'Everyday use:': ['status', 'list', 'access', 'configure', 'plan', 'apply', 'restart', 'backup'],
  'Creating and removing:': ['create', 'file', 'destroy'],
  'Members:': ['add-node', 'remove-node', 'replace-node', 'move-node'],
  'Restoring and recovering:': ['restore', 'undo-restore', 'recover', 'keep', 'set-aside'],
  'Certificates and other consoles:': ['rotate-certificates', 'export-keys', 'import-keys', 'adopt', 'shared'],
  'Unfinished changes and alarms:': ['stop-operation', 'abandon', 'disarm', 'unwatch'],
};

/** Keyed by the path of the command. */
export const commandExamples: Readonly<Record<string, readonly string[]>> = {
  '': ['demo', 'host add db1 --address 192.0.2.11 --user ops', 'cluster create orders --hosts db1,db2,db3', 'status'],
  status: ['--watch', 'orders --exit-code'],
  'host add': ['db1 --address 192.0.2.11 --user ops --key ~/.ssh/id_ed25519'],
  'host check': ['db1 db2 db3'],
  'cluster create': ['orders --hosts db1,db2,db3', 'orders --hosts db1,db2,db3 --place system --quota 4GiB'],
  'cluster configure': ['orders --quota 8GiB --apply'],
  'cluster apply': ['orders', '--file orders.yaml'],
  'cluster access': ['orders', 'orders --user billing'],
  'cluster replace-node': ['orders node-2 db4'],
  'cluster backup': ['orders --to orders.backup'],
  'cluster restore': [
    'orders.backup --into orders',
    '--at 14:02 --into orders',
    'orders.backup --name copy --hosts db4',
  ],
  'standby create': [
    'orders --hosts db1,db2,db3 --from https://etcd1:2379 --cacert ca.crt --cert root.crt --key root.key',
    'orders-b --hosts db4,db5,db6 --of orders',
  ],
  'standby promote': ['orders-b --confirm orders-b'],
  'backup configure': ['orders --to /mnt/backups --keep 24h,7d,4w'],
  'backup verify': ['--cluster orders', 'orders.backup'],
  'node log': ['node-1 --lines 200'],
  failover: ['node-2'],
  'alert add': ['orders --alertmanager https://alerts.example.com'],
  'alert silence': ['orders --for 2h', 'orders --end'],
  'auth role grant-permission': ['reader read config/ --prefix'],
  'clients limit': ['billing --rate 100 --ttl 1h', 'billing --off'],
  'kv list': ['config/ --flat'],
  'kv get': ['config/limit', 'config/limit --at 10m'],
  'kv put': ['config/limit 100', 'config/limit 200 --seen 135'],
  'kv changes': ['config/ --from 1h --deletions'],
  'kv undo': ['--revision 341', 'config/ --to 14:02'],
  'incident explain': ['--from 14:00 --to 14:10', '--from 1h --markdown'],
  serve: ['--port 8080 --url https://synod.example.org'],
  'people add': ['wall-screen --role viewer', 'ada@example.org --role admin'],
  'fault inject': ['--isolate node-1 --ttl 30s'],
  'drill run': ['my-drill.yaml --report report.html'],
};

export function addHelpOverview(program: Command): void {
  groupByJob(program, jobs);
  for (const one of program.commands) if (one.name() === 'cluster') groupByJob(one, clusterJobs);
  addExamples(program);
  program.addHelpText('after', '\nIf you have several clusters, select one with --cluster NAME.');
}

function groupByJob({ commands }: Command, groups: Readonly<Record<string, readonly string[]>>): void {
  const order = Object.values(groups).flat();
  // The help lists the groups in the order of their first commands.
  (commands as Command[]).sort((a, b) => order.indexOf(a.name()) - order.indexOf(b.name()));
  for (const [heading, names] of Object.entries(groups))
    for (const one of commands) if (names.includes(one.name())) one.helpGroup(heading);
}

function addExamples(command: Command): void {
  const path = commandPathOf(command);
  const lines = commandExamples[path.join(' ')]?.map((rest) => ['  synod', ...path, rest].join(' '));
  if (lines !== undefined) command.addHelpText('after', ['\nExamples:', ...lines].join('\n'));
  command.commands.forEach(addExamples);
}
