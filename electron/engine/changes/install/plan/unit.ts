/**
 * Creates a node's systemd unit. The same node always gets the same text. Older versions of systemd ignore unknown
 * options and log that. Version 247 and later support all options used here.
 */
import { BACKUP_SENDER_SOCKET_VARIABLE } from '../../../../../cluster-node/shared/contract/services/backup-jobs.ts';
import { noRestartExitCodes } from '../../../../../cluster-node/shared/contract/common/exit-codes.ts';
import {
  backupSenderUnits,
  smartTimerUnitsOf,
  hostPaths,
  MAX_LOGGED_EXITS,
  type NodePaths,
  type NodeSystemdUnit,
  nodeLayout,
  SYSTEM_USER,
  storageReaderUnits,
  WATCHDOG_SECONDS,
  unitWantsLinkOf,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { DRIVES_FILE_VARIABLE } from '../../../../../cluster-node/shared/contract/host/host-report.ts';
import { STORAGE_SOCKET_VARIABLE } from '../../../../../cluster-node/shared/contract/host/storage-tools.ts';
import type { HostResource } from './resources.ts';

export interface NodeUnitInput {
  readonly nodeId: string;
  readonly clusterName: string;
  readonly nodeName: string;
  readonly place: NodePaths;
  /** The data folder, if it is not in `place.dataDir`. */
  readonly dataDir: string;
  readonly peerPort: number;
  readonly clientPort: number;
}

export function nodeUnitText(node: NodeUnitInput): string {
  return node.place.unit.scope === 'system' ? systemUnit(node) : userUnit(node);
}

/** ProtectHome and PrivateTmp hide these folders from a node in `system` mode. */
export const SANDBOX_HIDDEN_FOLDERS = ['/home', '/root', '/run/user', '/tmp', '/var/tmp'];

const FIRST_UNPRIVILEGED_PORT = 1024;

/** Adds a line to the file `$0`, as the supervisor does (cluster-node/monitoring/recorder/exit-log.ts). */
const LOG_EXIT = `exec 2>/dev/null; { tail -n ${MAX_LOGGED_EXITS - 1} $0; echo "$(date +%s) $EXIT_STATUS"; } >$0.tmp && mv $0.tmp $0`;

/** The unit for a node that the host's systemd runs directly. */
function systemUnit(node: NodeUnitInput): string {
  const { place, dataDir } = node;
  const needsLowPort = Math.min(node.peerPort, node.clientPort) < FIRST_UNPRIVILEGED_PORT;
  const capabilities = needsLowPort ? 'CAP_NET_BIND_SERVICE' : '';
  const writable = dataDir.startsWith(`${place.stateDir}/`) ? [place.stateDir] : [place.stateDir, dataDir];
  return systemdUnitText({
    Unit: [
      ...heading(node),
      // The node opens ports at an address of this host, so that must exist first.
      ['Wants', 'network-online.target'],
      ['After', 'network-online.target'],
      ['RequiresMountsFor', [place.configDir, ...writable].map(quoted).join(' ')],
      // The node is restarted forever, because most causes are temporary. With RestartSec=1, this limit is never
      // reached. It only limits restarts by scripts and other units.
      ['StartLimitIntervalSec', '10'],
      ['StartLimitBurst', '20'],
    ],
    Service: [
      ['Type', 'notify'],
      // The node notifies systemd through a child process.
      ['NotifyAccess', 'all'],
      ['ExecStart', `${nodeProgramOf(place)} run --config ${quoteForSystemd(place.config)}`],
      [
        'ExecStopPost',
        `-/bin/sh -c ${quoteForSystemd(LOG_EXIT)} ${quoteForSystemd(`${place.stateDir}/${nodeLayout.exits}`)}`,
      ],
      // The flight recorder needs the boot id. In a container, /proc shows the outer machine's boot id instead.
      ['Environment', 'SYNOD_BOOT_ID=%b'],
      ['Environment', `${DRIVES_FILE_VARIABLE}=${smartTimerUnitsOf(node.nodeId).reading}`],
      ['Environment', `${BACKUP_SENDER_SOCKET_VARIABLE}=${backupSenderUnits(node.nodeId).address}`],
      ['Environment', `${STORAGE_SOCKET_VARIABLE}=${storageReaderUnits(node.nodeId).address}`],
      ['User', SYSTEM_USER],
      ['Group', SYSTEM_USER],
      ['UMask', '0077'],
      ['RuntimeDirectory', `synod/${node.nodeId}`],
      ['RuntimeDirectoryMode', '0700'],
      ['ProtectSystem', 'strict'],
      ['ReadWritePaths', writable.map(quoted).join(' ')],
      // All nodes of a host run as one user. This hides the keys and secrets of the others.
      ['TemporaryFileSystem', `${hostPaths('system').nodesDir}:ro`],
      ['BindReadOnlyPaths', place.configDir],
      ['RestrictAddressFamilies', 'AF_UNIX AF_INET AF_INET6'],
      ['Restart', 'always'],
      ['RestartSec', '1'], // The delay is fixed, because systemd would never reset a growing delay.
      ['RestartPreventExitStatus', [...noRestartExitCodes].join(' ')],
      // The node extends this time while it reads a long log.
      ['TimeoutStartSec', '60'],
      ['TimeoutStopSec', '10'],
      ['WatchdogSec', String(WATCHDOG_SECONDS)],
      // Only the node gets SIGTERM. The child process must live longer, to send the node's last notification.
      ['KillMode', 'mixed'],
      ['LimitNOFILE', '65536'],
      // A core dump would contain keys and all values.
      ['LimitCORE', '0'],
      ['TasksMax', '256'],
      ['OOMScoreAdjust', '-500'],
      ['LogRateLimitIntervalSec', '30'],
      ['LogRateLimitBurst', '2000'],
      ...unitHardeningSettings(capabilities),
    ],
    Install: [['WantedBy', 'multi-user.target']],
  });
}

/**
 * Some options cannot be used. MemoryDenyWriteExecute: V8 compiles to machine code at run time. PrivateUsers: removes
 * the capability for low ports. ProcSubset: hides the memory size in /proc/meminfo.
 */
export function unitHardeningSettings(capabilities: string): readonly SystemdUnitSetting[] {
  return [
    ['CapabilityBoundingSet', capabilities],
    ['AmbientCapabilities', capabilities],
    ['NoNewPrivileges', 'yes'],
    ['ProtectHome', 'yes'],
    ['PrivateTmp', 'yes'],
    ['PrivateDevices', 'yes'],
    ['ProtectClock', 'yes'],
    ['ProtectHostname', 'yes'],
    ['ProtectKernelLogs', 'yes'],
    ['ProtectKernelModules', 'yes'],
    ['ProtectKernelTunables', 'yes'],
    ['ProtectControlGroups', 'yes'],
    ['ProtectProc', 'invisible'],
    ['RestrictNamespaces', 'yes'],
    ['RestrictRealtime', 'yes'],
    ['RestrictSUIDSGID', 'yes'],
    ['LockPersonality', 'yes'],
    ['RemoveIPC', 'yes'],
    ['KeyringMode', 'private'],
    ['SystemCallArchitectures', 'native'],
    // System calls of normal network services, including threads, JIT and io_uring. Others return an error instead of
    // killing the process, because libuv tries newer calls first.
    ['SystemCallFilter', '@system-service'],
    ['SystemCallFilter', '~@privileged @resources'],
    ['SystemCallErrorNumber', 'EPERM'],
  ];
}

/** The unit for a supervisor in the login's systemd. The supervisor manages the node as it does without systemd. */
function userUnit(node: NodeUnitInput): string {
  const { place } = node;
  return systemdUnitText({
    Unit: heading(node),
    Service: [
      ['Type', 'exec'],
      ['ExecStart', `${nodeProgramOf(place)} supervise --node-dir ${quoteForSystemd(place.configDir)}`],
      ['UMask', '0077'],
      // The supervisor exits with 0 when it is stopped, and with 3 if another supervisor manages this node.
      ['Restart', 'on-failure'],
      ['RestartPreventExitStatus', '2 3'],
      ['RestartSec', '1'],
      ['TimeoutStopSec', '15'],
      // The node survives its supervisor, and the next supervisor finds it.
      ['KillMode', 'process'],
    ],
    Install: [['WantedBy', 'default.target']],
  });
}

function heading(node: NodeUnitInput): readonly SystemdUnitSetting[] {
  return [['Description', `Synod node ${node.nodeName} (${node.nodeId}) of the cluster ${node.clusterName}`]];
}

export function nodeProgramOf({ versionLinks }: NodePaths): string {
  const runtime = `${versionLinks.runtime}/node`;
  // systemd does not support quotes and variables in the program's path. So `env` gets it as an argument.
  const program = /['"$\\]/.test(runtime) ? `/usr/bin/env ${quoteForSystemd(runtime)}` : quoteForSystemd(runtime);
  return `${program} ${quoteForSystemd(`${versionLinks.release}/synod-node.cjs`)}`;
}

/** Additional unit files, keyed by path, and the symlink that starts `trigger` at boot. */
export function enabledUnitResources(
  trigger: NodeSystemdUnit,
  texts: Readonly<Record<string, string>>,
  digest: (text: string) => string,
): HostResource[] {
  const common = { phase: 'Configuration', needsNoRestart: true } as const;
  const file = {
    ...common,
    kind: 'file',
    access: { owner: 'root', group: 'root', mode: 0o644 },
    secret: false,
  } as const;
  return [
    ...Object.entries(texts).map(([path, content]) => ({ ...file, path, content, digest: digest(content) })),
    { ...common, kind: 'link', path: unitWantsLinkOf(trigger), to: trigger.path },
  ];
}

export function absentUnitResources(trigger: NodeSystemdUnit, service: NodeSystemdUnit): HostResource[] {
  return [unitWantsLinkOf(trigger), trigger.path, service.path]
    .flatMap((path) => [path, `${path}.synod-new`])
    .map((path) => ({ phase: 'Remove data', kind: 'noFile', path }));
}

export type SystemdUnitSetting = readonly [name: string, value: string];

export function systemdUnitText(
  sections: Partial<Record<'Unit' | 'Service' | 'Timer' | 'Socket' | 'Install', readonly SystemdUnitSetting[]>>,
): string {
  const texts = Object.entries(sections).map(
    ([name, settings]) => `[${name}]\n${settings.map(([key, value]) => `${key}=${value}\n`).join('')}`,
  );
  return `# Written by Synod; changes are overwritten.\n${texts.join('\n')}`;
}

/** Quotes a path as one word. Percent signs are escaped, because they start specifiers (systemd.unit(5)). */
function quoted(path: string): string {
  const plain = path.replaceAll('%', '%%');
  return /^[\w/.@:+%$-]+$/.test(plain) ? plain : `"${plain.replaceAll('\\', '\\\\').replaceAll('"', '\\"')}"`;
}

/** In commands, dollar signs must be escaped as well, because they start variables (systemd.service(5)). */
export function quoteForSystemd(path: string): string {
  return quoted(path).replaceAll('$', () => '$$');
}
