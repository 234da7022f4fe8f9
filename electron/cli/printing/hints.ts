/** Commands that people can copy, for the remedies that the engine recommends and for some kinds of failures. */
import { typableClientSelector } from '../../../cluster-node/shared/contract/clients/client-limits.ts';
import { DEFAULT_REVISION_BUMP } from '../../contract/changes/backup.ts';
import type { Failure } from '../../contract/model/model.ts';
import type { Remedy } from '../../contract/model/remedies.ts';
import type { ReseedCommand } from '../../contract/model/reseed-command.ts';
import { settingTexts } from '../../contract/model/settings.ts';
import { shellQuote } from '../../engine/hosts/ssh/basics/shell-command.ts';
import {
  argvWithLastArgument,
  formatRerunCommand,
  formatSynodCommand,
  type OptionOverrides,
  optionToArgv,
} from './rerun-command.ts';

/** A short lead, then the words of a command, options that are added to the typed command, or another program's line. */
type Hint = readonly [lead: string, command: string[] | OptionOverrides | string];

/** A remedy with placeholders for the names that it lacks. */
type Names = Remedy & Readonly<Record<'cluster' | 'node' | 'host', string>>;

function wordsOf(command: ReseedCommand, cluster: string): string[] {
  if (command.kind === 'recover')
    return ['cluster', 'recover', cluster, ...optionToArgv('--without', command.without.join() || undefined)];
  if (command.kind === 'undoRestore')
    return ['cluster', 'undo-restore', cluster, '--generation', String(command.generation)];
  if (command.isStandby) return ['standby', 'create', cluster];
  const bump = command.revisionBump === DEFAULT_REVISION_BUMP ? undefined : String(command.revisionBump);
  const options = ['--into', cluster, ...optionToArgv('--bump-revision', bump)];
  if (command.revision === undefined) return ['cluster', 'restore', ...argvWithLastArgument(command.file, options)];
  return ['cluster', 'restore', '--revision', String(command.revision), ...options];
}

function toRaise({ cluster, setting = 'quotaBytes', value }: Names): string[] {
  const [flag = '', placeholder = ''] = settingTexts[setting].flag.split(' ');
  const shown = value ? settingTexts[setting].show({ [setting]: value }) : placeholder.slice(1, -1).toUpperCase();
  return ['cluster', 'configure', cluster, flag, shown];
}

const NO_CLUSTER = 'CLUSTER';
const WRITES_FILE = 'writes.json';

const changedAfter = (revision: number | undefined) => optionToArgv('--changed-after', revision?.toString());

/**
 * For a cluster's backup destination, advises `backup configure`. For any other destination, adds the options to the
 * typed command.
 */
function forStore(cluster: string, options: Record<string, string | true>): Hint[1] {
  const words = Object.entries(options).flatMap(([name, value]) => (value === true ? name : [name, value]));
  return cluster === NO_CLUSTER ? options : ['backup', 'configure', cluster, ...words];
}

/** An option of the typed command. A command that reads a cluster file takes it from that file. */
function acceptedBy(lead: string, [flag, value]: readonly [flag: string, value?: string]): Hint {
  if (!process.argv.some((word) => /^(-f|--file)(=|$)/.test(word))) return [lead, { [flag]: value ?? true }];
  return [`${lead}, add "${flag.slice(2)}: ${value ?? true}" to the file and run`, {}];
}

const byRemedy: Readonly<Record<Remedy['kind'], (names: Names) => Hint>> = {
  showStatus: ({ cluster }) => ['To see the status', ['cluster', 'status', cluster]],
  showAccess: ({ cluster }) => ['To see the addresses for clients', ['cluster', 'access', cluster]],
  showClients: ({ cluster }) => ['To see the clients', ['clients', '--cluster', cluster]],
  showChanges: ({ cluster }) => ['To list the changes', ['kv', 'changes', '--cluster', cluster]],
  limitClient: ({ cluster, client = 'CLIENT', rate = 0 }) => [
    rate === 0 ? 'To block the client' : 'To limit the client',
    [
      'clients',
      'limit',
      ...argvWithLastArgument(client, ['--rate', String(rate), '--ttl', '1h', '--cluster', cluster]),
    ],
  ],
  unlimitClient: ({ cluster, client = 'CLIENT' }) => [
    'To remove the limit',
    ['clients', 'limit', ...argvWithLastArgument(client, ['--off', '--cluster', cluster])],
  ],
  revokeLeases: ({ cluster, client }) => [
    'To revoke its leases',
    ['lease', 'revoke', ...optionToArgv('--by', client ?? 'CLIENT'), '--cluster', cluster],
  ],
  showLog: ({ cluster, node }) => ['To see the log', ['node', 'log', node, '--cluster', cluster]],
  showPlan: ({ cluster }) => ['To see the plan', ['cluster', 'plan', cluster]],
  showHost: ({ host }) => ['To see the health of the host', ['host', 'health', host]],
  showDrillReport: ({ operationId = 'ID' }) => ['To see the report', ['drill', 'report', operationId]],
  readRunbook: ({ runbook }) => ['To read the runbook', ['runbook', ...(runbook ? [runbook] : [])]],
  planNewCluster: ({ cluster }) => ['To plan it', ['cluster', 'plan', cluster, '--hosts', 'HOSTS']],
  allowStayingDown: () => acceptedBy('To accept that', ['--place', 'home']),
  allowUnsafeDisk: () => acceptedBy('To use the disk anyway', ['--allow-unsafe-disk']),
  applyPlan: ({ cluster }) => ['To apply the plan', ['cluster', 'apply', cluster]],
  upgradeCluster: ({ cluster }) => ['To upgrade it with an outage', ['cluster', 'apply', cluster, '--accept-outage']],
  continueChange: ({ cluster, command }) => [
    'To continue',
    command ? wordsOf(command, cluster) : ['cluster', 'status', cluster],
  ],
  abandonChange: ({ cluster }) => ['To abandon the change', ['cluster', 'abandon', cluster]],
  raiseQuota: (names) => ['To raise the quota', toRaise(names)],
  raiseSetting: (names) => ['To raise the setting', toRaise(names)],
  recordChanges: ({ cluster }) => ['To turn it on', ['cluster', 'configure', cluster, '--record-changes', 'on']],
  testAlerts: ({ cluster }) => ['To test it', ['alert', 'test', cluster]],
  disarmAlarms: ({ cluster }) => ['To disarm it', ['cluster', 'disarm', cluster]],
  destroyCluster: ({ cluster }) => ['To destroy the cluster', ['cluster', 'destroy', cluster]],
  backUpFromNode: ({ cluster, node, generation }) => [
    `To back up the data on ${node}`,
    [
      'cluster',
      'backup',
      cluster,
      '--to',
      'FILE',
      '--as-known-by',
      node,
      ...optionToArgv('--generation', generation?.toString()),
    ],
  ],
  scheduleBackups: ({ cluster }) => ['To turn them on', ['cluster', 'configure', cluster, '--backup-every', '6h']],
  giveS3Ca: ({ cluster }) => ['To specify the CA', forStore(cluster, { '--s3-ca': 'FILE' })],
  giveS3Login: ({ cluster }) => [
    'To specify the credentials',
    forStore(cluster, { '--s3-access-key': 'ID', '--s3-secret-stdin': true }),
  ],
  setProxy: ({ cluster }) => ['To set the proxy', ['cluster', 'configure', cluster, '--proxy', 'http://PROXY:3128']],
  setProxyPassword: ({ cluster }) => [
    "To set the proxy's password",
    ['cluster', 'configure', cluster, '--proxy-user', 'USER', '--proxy-password-stdin'],
  ],
  addReceiver: ({ cluster, receiver: { name, kind } = { name: 'NAME', kind: 'webhook' } }) => {
    const mail = ['--mail', 'ADDRESSES', '--smtp', 'SERVER', '--user', 'USER', '--password-stdin'];
    return [
      `To add ${name} again`,
      ['alert', 'add', cluster, '--name', name, ...(kind === 'mail' ? mail : [`--${kind}`, '-'])],
    ];
  },
  restoreBackup: () => ['To restore it', ['cluster', 'restore', 'FILE', '--name', 'NEW', '--hosts', 'HOSTS']],
  restoreInPlace: ({ cluster }) => ['To restore a backup', ['cluster', 'restore', 'FILE', '--into', cluster]],
  restoreRevision: ({ revision }) => [
    `To restore revision ${revision}`,
    { '--at': null, '--revision': String(revision) },
  ],
  undoDeletion: ({ cluster, revision, prefix, client, sinceUnixMs = 0, untilRevision }) => {
    const bounds = [...optionToArgv('--seen', untilRevision?.toString()), ...optionToArgv('--by', client)];
    const since = ['--to', new Date(sinceUnixMs).toISOString(), ...bounds, '--deletions'];
    const keys = prefix?.startsWith('-') ? ['--', prefix] : [prefix || 'PREFIX'];
    const target = revision === undefined ? [...since, ...keys] : ['--revision', String(revision)];
    return ['To undo it', ['kv', 'undo', '--cluster', cluster, ...target]];
  },
  undoRestore: ({ cluster }) => ['To roll back', ['cluster', 'undo-restore', cluster]],
  showSetAside: ({ cluster }) => ['To see the data that is kept', ['cluster', 'set-aside', cluster]],
  recoverCluster: ({ cluster }) => ['To see what a recovery would keep', ['cluster', 'recover', cluster]],
  keepCluster: ({ cluster }) => ["To keep this console's cluster", ['cluster', 'keep', cluster]],
  keepClusterOnHost: ({ cluster, host }) => [
    `To keep the cluster on ${host}`,
    ['cluster', 'keep', cluster, '--host', host],
  ],
  createStandby: ({ cluster, source }) => [
    source === undefined ? 'To create the standby again' : 'To make it a standby',
    ['standby', 'create', cluster, ...optionToArgv('--of', source)],
  ],
  promoteOutdatedStandby: ({ cluster }) => [
    'To promote it as it is',
    ['standby', 'promote', cluster, '--refuse-clients'],
  ],
  promoteStandby: ({ cluster }) => ['To promote it', ['standby', 'promote', cluster]],
  // After a confirmed command, the standby exists.
  chooseCompaction: ({ cluster }) => [
    'To keep only an hour of history',
    process.argv.some((word) => /^(-y$|--yes$|--confirm)/.test(word))
      ? ['cluster', 'configure', cluster, '--auto-compaction', '1h']
      : { '--auto-compaction': '1h' },
  ],
  keepHistory: ({ cluster }) => ['To keep all history', ['cluster', 'configure', cluster, '--auto-compaction', 'off']],
  detachSource: ({ cluster }) => ['To end the watch over the former source', ['standby', 'detach', cluster]],
  exportWrites: ({ cluster, endpoints, revision, isElsewhere }) =>
    endpoints
      ? [
          'To export its keys, with your login for etcd',
          `etcdctl --endpoints ${shellQuote(endpoints.join())} get '' --prefix -w json > ${WRITES_FILE}`,
        ]
      : [
          `To export the writes${isElsewhere ? ', on a console that has that cluster' : ''}`,
          ['kv', 'export', '--cluster', cluster, ...changedAfter(revision), '--out', WRITES_FILE],
        ],
  importWrites: ({ cluster, revision }) => [
    'To review and import them',
    ['kv', 'import', WRITES_FILE, '--cluster', cluster, ...changedAfter(revision)],
  ],
  thawCluster: ({ cluster }) => ['If the successor is gone for good', ['cluster', 'disarm', cluster, '--accept-loss']],
  adoptCluster: ({ host, cluster, authority }) => [
    'To adopt the cluster',
    [
      'cluster',
      'adopt',
      '--host',
      host,
      ...optionToArgv('--cluster', cluster === NO_CLUSTER ? undefined : cluster),
      ...optionToArgv('--authority', authority),
    ],
  ],
  exportKeys: ({ cluster }) => [
    'To export the CA key on the other console',
    ['cluster', 'export-keys', cluster, '--out', 'FILE'],
  ],
  importKeys: () => ['To import the keys on this console', ['cluster', 'import-keys', 'FILE']],
  rotateCertificates: ({ cluster }) => ['To replace the certificates', ['cluster', 'rotate-certificates', cluster]],
  saveKeys: ({ cluster }) => ['To export the key', ['cluster', 'export-keys', cluster, '--out', `${cluster}.keys`]],
  replaceAuthority: ({ cluster }) => [
    'To switch to a new CA',
    ['cluster', 'rotate-certificates', cluster, '--authority'],
  ],
  replaceLostAuthority: ({ cluster }) => [
    'If the CA key is lost',
    ['cluster', 'rotate-certificates', cluster, '--authority'],
  ],
  continueAuthority: ({ cluster }) => ['To continue', ['cluster', 'rotate-certificates', cluster, '--authority']],
  finishAuthority: ({ cluster }) => [
    'Once all clients have their new files',
    ['cluster', 'rotate-certificates', cluster, '--finish'],
  ],
  importCa: ({ ca = 'NAME' }) => ['To import an intermediate CA', ['ca', 'import', ca, 'FILES']],
  useCa: ({ cluster, ca = 'NAME' }) => ['To use the CA', ['cluster', 'rotate-certificates', cluster, '--ca', ca]],
  useOwnCa: ({ cluster }) => [
    'To start replacing the CA',
    ['cluster', 'rotate-certificates', cluster, '--own-ca', '--authority'],
  ],
  replaceRoot: ({ cluster, ca = 'NAME' }) => [
    'To start replacing the CA',
    ['cluster', 'rotate-certificates', cluster, '--ca', ca, '--authority'],
  ],
  addNode: ({ cluster, host, folder }) => [
    'To add the node',
    ['cluster', 'add-node', cluster, host, ...optionToArgv('--data-dir', folder)],
  ],
  removeNode: ({ cluster, node, isRemoved }) => [
    isRemoved ? 'To delete the files later' : 'To remove the node',
    ['cluster', 'remove-node', cluster, node],
  ],
  removeNodeWithLoss: ({ cluster, node }) => [
    'To accept the loss',
    ['cluster', 'remove-node', cluster, node, '--accept-loss'],
  ],
  replaceNode: ({ cluster, node, host, folder }) => [
    'To replace the node',
    ['cluster', 'replace-node', cluster, node, host, ...optionToArgv('--data-dir', folder)],
  ],
  replaceWithOtherPorts: ({ cluster, node, host }) => [
    'To replace the node',
    ['cluster', 'replace-node', cluster, node, host, '--peer-port', 'PORT', '--client-port', 'PORT'],
  ],
  moveNode: ({ cluster, node, folder }) => [
    'To move the node',
    ['cluster', 'move-node', cluster, node, ...optionToArgv('--data-dir', folder)],
  ],
  startNode: ({ cluster, node }) => ['To start the node', ['node', 'start', node, '--cluster', cluster]],
  restartNode: ({ cluster, node }) => ['To restart the node', ['node', 'restart', node, '--cluster', cluster]],
  restartCluster: ({ cluster }) => ['To continue', ['cluster', 'restart', cluster]],
  healFaults: ({ cluster }) => ['To heal all faults', ['fault', 'heal', '--cluster', cluster]],
  unwatchPorts: ({ cluster }) => ['If the port was closed on purpose', ['cluster', 'unwatch', cluster]],
  checkHosts: ({ hosts = ['HOSTS'] }) => ['To check the hosts', ['host', 'check', ...hosts]],
  endMaintenance: ({ host }) => ['To end the maintenance', ['host', 'maintenance', 'exit', host]],
  removeHost: ({ host }) => ['To remove the host', ['host', 'remove', host]],
  forgetHost: ({ host }) => ['If the host is permanently lost', ['host', 'remove', host, '--gone']],
  changeKeyFile: ({ host }) => ['To use another key file', ['host', 'change', host, '--key', 'FILE']],
  changeUser: ({ host }) => ['If the account was renamed', ['host', 'change', host, '--user', 'USER']],
  useOpenSsh: ({ host }) => ["To use the system's ssh", ['host', 'way', host, '--transport', 'openssh']],
  trustHostKey: () => ['To trust the key', { '--fingerprint': 'FINGERPRINT' }],
  removeLab: () => ['To remove the lab', ['lab', 'down']],
  setPrometheus: () => ['To set the address', ['history', 'prometheus', 'URL']],
};

const byFailure: Readonly<Partial<Record<Failure['kind'], Hint>>> = {
  authoritiesDiffer: ['Run', { '--authority': 'FINGERPRINT' }],
  degraded: ['To allow it', { '--allow-degraded': true }],
  commandsNotAllowed: ['To allow them', { '--allow-commands': true }],
  drillExists: ['To replace it', { '--replace': true }],
  fileExists: ['To replace a regular file', { '--force': true }],
  identityNeeded: ['Run', { '--identity': 'FILE' }],
  lossNotAccepted: ['To accept it', { '--accept-loss': true }],
  s3LoginNeeded: ['Run', { '--s3-access-key': 'ID', '--s3-secret-stdin': true }],
  sudoPasswordNeeded: ['In a script', { '--sudo-password-stdin': true }],
  whichCluster: ['Run', { '--cluster': 'NAME_OR_ID' }],
};

function lineOf([lead, command]: Hint, typed?: readonly string[]): string {
  if (typeof command === 'string') return `${lead}: ${command}`;
  return `${lead}: ${Array.isArray(command) ? formatSynodCommand(command, typed) : formatRerunCommand(command, typed)}`;
}

/** Whether the hint only adds flags that the failed command already had. */
function isTyped([, command]: Hint, typed: readonly string[] = process.argv.slice(2)): boolean {
  return Object.entries(command).every(([flag, value]) => value === true && typed.includes(flag));
}

/** One line for each remedy, without repetitions. */
export function remedyHintsFor({ remedies = [] }: Pick<Failure, 'remedies'>, typed?: readonly string[]): string[] {
  const lines = remedies.map((remedy) => {
    const { kind, cluster = NO_CLUSTER, node = 'NODE', host = 'HOST' } = remedy;
    const client = remedy.client && typableClientSelector(remedy.client);
    return lineOf(byRemedy[kind]({ ...remedy, cluster, node, host, client }), typed);
  });
  return [...new Set(lines)];
}

/** The failure's next step, followed by the hints that it does not contain yet. */
export function nextStepWithHints(
  failure: Pick<Failure, 'kind' | 'nextStep' | 'remedies'>,
  typed?: readonly string[],
): string {
  const lines = failure.nextStep.split('\n');
  const own = byFailure[failure.kind];
  const hints = [
    ...(own === undefined || isTyped(own, typed) ? [] : [lineOf(own, typed)]),
    ...remedyHintsFor(failure, typed),
  ];
  return [...lines, ...hints.filter((hint) => !lines.includes(hint))].join('\n');
}
