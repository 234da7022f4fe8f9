/**
 * Where Synod keeps its files on a host. There are two installation modes; nothing else on the host is written.
 *
 * `home`, below the login's home folder, with no rights beyond the login:
 *   ~/.synod/runtime/<version>/node                    the Node runtime, verified by digest
 *   ~/.synod/runtime/<version>/node.parts.so           the library that it loads
 *   ~/.synod/releases/<version>/synod-node.cjs         the bundled node, agent and supervisor in one file
 *   ~/.synod/nodes/<nodeId>/config.json  duties.json  audit.jsonl  born.json  tls/  data/  log/node.log  run/{admin,api,supervisor}.sock
 *   ~/.config/systemd/user/synod-<nodeId>.service      only where the login's systemd keeps the node
 *   ~/.synod/nodes/lingering                           only if Synod has made the login linger for that
 *   ~/.synod/nodes/<nodeId>/start-at-boot.sh           only where a line in the login's crontab starts the node
 *
 * `system`, for nodes that run as the user `synod` and are kept by the host's systemd; owned by root except for the state:
 *   /opt/synod/{runtime,releases}/<version>/…          as above
 *   /opt/synod/nodes/<nodeId>/{runtime,release}        links to the versions that this node runs
 *   /etc/synod/nodes/<nodeId>/config.json  duties.json  audit.jsonl  tls/
 *   /etc/synod/clusters/<clusterId>.json               the cluster's signed record
 *   /var/lib/synod/<nodeId>/born.json  data/           the state; data may be on another disk
 *   /var/lib/synod/locks/<clusterId>.json              who operates on the cluster at the moment
 *   /run/synod/<nodeId>/{admin,api}.sock               made by the unit
 *   /etc/systemd/system/synod-<nodeId>.service
 *   /etc/systemd/system/synod_drives-<nodeId>.{timer,service}
 *   /run/synod_drives-<nodeId>/reading.json            SMART, as that timer has read it
 *   /etc/systemd/system/synod_send-<nodeId>{.socket,@.service}
 *   /run/synod_send-<nodeId>.sock                      where the node has its backups sent to a folder
 *   /etc/systemd/system/synod_storage-<nodeId>{.socket,@.service}
 *   /run/synod_storage-<nodeId>.sock                   where the node asks for the state of mirrors and pools
 *   /etc/systemd/system/synod_firewall-<nodeId>{.socket,@.service}
 *   /run/synod_firewall-<nodeId>.sock                  where the node learns of changes to the firewall
 *   /run/synod_packets-<nodeId>/<faultId>.json         only during a fault in the kernel
 */
export const HOME_INSTALL_FOLDER = '.synod';

/**
 * The name of the library beside a runtime's executable. It replaces "libatomic.so.1" in the executable, so it must be no
 * longer than that. It starts with "node.part", so that every console deletes it with the runtime, also after a downgrade.
 */
export const RUNTIME_LIBRARY_FILE = 'node.parts.so';

/** Paths relative to the home folder, with `/` as separator; `version` names a folder and is [A-Za-z0-9._-]+. */
export const hostLayout = {
  runtime: (version: string) => `${HOME_INSTALL_FOLDER}/runtime/${version}/node`,
  release: (version: string) => `${HOME_INSTALL_FOLDER}/releases/${version}/synod-node.cjs`,
  nodes: `${HOME_INSTALL_FOLDER}/nodes`,
  nodeDir: (nodeId: string) => `${HOME_INSTALL_FOLDER}/nodes/${nodeId}`,
} as const;

/** The client API for consoles that come through SSH. It is beside the admin socket. */
export const CLIENT_API_SOCKET_FILE = 'api.sock';

/** Paths relative to a node's folder in `home`. */
export const nodeLayout = {
  config: 'config.json',
  /** Next to `config` in both installation modes. It holds secrets. */
  duties: 'duties.json',
  /** Which runtime and release the supervisor starts: {"runtime": path, "release": path}, absolute. */
  launch: 'launch.json',
  bootScript: 'start-at-boot.sh',
  /** Written at the node's first start. After that, an empty data folder means lost data. */
  birth: 'born.json',
  /** Exists while a fault keeps the node down or crashing. Stored in `stateDir`. */
  downtime: 'downtime.json',
  /** The last runs that a failing disk ended. Stored in `stateDir`. */
  diskExits: 'disk-exits.json',
  /** The node's exits since it last served. Stored in `stateDir`. */
  exits: 'exits',
  /** The alerts that the node knows, and what was delivered to receivers. Stored in `stateDir`. */
  alerts: 'alerts.json',
  /** The maintenance lock that the node has granted. Stored in `stateDir`. */
  maintenance: 'maintenance.json',
  /** The operator's limits on clients. Stored in `stateDir`. */
  clientLimits: 'client-limits.json',
  /** The drives that the node knows, with their baselines. Stored in `stateDir`. */
  drives: 'drives.json',
  /** The storage devices and network cards at the last reading. Stored in `stateDir`. */
  devices: 'devices.json',
  /** The ages of revisions, for periodic compaction. Stored in `stateDir`. */
  compaction: 'compaction.json',
  /** Exists while authentication is on. Stored in `stateDir`. */
  authMarker: 'auth-enabled',
  /** The id of a recovered generation whose former majority has returned. Stored in `stateDir`. */
  formerQuorum: 'former-quorum.json',
  /** Exists while a console starts a node of a replaced cluster. Stored in `stateDir`. */
  replacement: 'replacement.json',
  /** The node's own copy of that note, until the log has the freeze. Stored in `stateDir`. */
  pendingFreeze: 'pending-freeze.json',
  /** What V8 compiled at an earlier start. Stored in `stateDir`. */
  compiled: 'compiled.cache',
  tlsDir: 'tls',
  dataDir: 'data',
  logFile: 'log/node.log',
  runDir: 'run',
  adminSocket: 'run/admin.sock',
  supervisorSocket: 'run/supervisor.sock',
  /** These files identify a process by its pid, start time and boot. */
  supervisorPid: 'run/supervisor.json',
  nodePid: 'run/node.json',
  supervisorLock: 'run/supervisor.lock',
  /** The process that holds the node paused, and its deadline. */
  pause: 'run/pause.json',
} as const;

/** Lines in `nodeLayout.exits`. */
export const MAX_LOGGED_EXITS = 1000;

export type InstallMode = 'home' | 'system';

/** The user and group of nodes in `system`. */
export const SYSTEM_USER = 'synod';

/** One node's paths, absolute. */
export interface NodePaths {
  /** Holds `config` and `tlsDir`. */
  readonly configDir: string;
  readonly config: string;
  readonly tlsDir: string;
  /** The node's writable, persistent state: the first-start file, and `dataDir` unless that is on another disk. */
  readonly stateDir: string;
  readonly birth: string;
  readonly dataDir: string;
  readonly runDir: string;
  readonly adminSocket: string;
  readonly apiSocket: string;
  /** null: the log is in the journal. */
  readonly logFile: string | null;
  /**
   * Links to `runtime/<version>` and `releases/<version>`: an upgrade is a changed link and a restart. A unit starts what they lead to
   * (`runtime`/node, `release`/synod-node.cjs).
   */
  readonly versionLinks: { readonly dir: string; readonly runtime: string; readonly release: string };
  /** In `home` the file exists only if systemd starts the node; otherwise the supervisor runs alone. */
  readonly unit: NodeSystemdUnit;
  /** Exists only if cron starts the node. */
  readonly bootScript: string;
}

/**
 * In `system`, systemd restarts a node that has sent no keep-alive for this long. The node sends three in that time.
 */
export const WATCHDOG_SECONDS = 30;

export interface NodeSystemdUnit {
  readonly scope: 'system' | 'user';
  /** With ".service". */
  readonly name: string;
  readonly path: string;
}

/** The absolute paths of one installation mode. */
export interface HostPaths {
  readonly name: InstallMode;
  /** Folders that belong to Synod alone. They are removed when nothing of Synod is left. */
  readonly roots: readonly string[];
  runtime(version: string): string;
  release(version: string): string;
  /** A folder for each node of this installation, by its id; each is the node's `configDir`. */
  readonly nodesDir: string;
  node(nodeId: string): NodePaths;
  clusterRecord(clusterId: string): string;
  operationLock(clusterId: string): string;
}

/** `home` is the absolute path of the login's home folder. */
export function hostPaths(name: 'system'): HostPaths;
export function hostPaths(name: InstallMode, home: string): HostPaths;
export function hostPaths(name: InstallMode, home = '/'): HostPaths {
  return name === 'system' ? systemPlace : homePlace(home);
}

/** The node's data folder when the operator chose `folder`, on another disk, for it. */
export function dataDirUnder(folder: string, nodeId: string): string {
  return `${folder === '/' ? '' : folder}/synod/${nodeId}/data`;
}

/** In the data folder: the disks of the members that the node has met. */
export const PEER_DISKS_FILE = 'peers.json';

/** The path of the node's first-start file for a generation of its cluster. */
export function firstStartPathOf(
  { birth, stateDir }: Pick<NodePaths, 'birth' | 'stateDir'>,
  generation: number,
): string {
  return generation === 1 ? birth : `${stateDir}/born-${generation}.json`;
}

/** Holds a folder for each set of values that a recovery has staged on the node's host, until the cluster serves again. */
export function stagedInputsFolder(stateDir: string): string {
  return `${stateDir}/recovery-inputs`;
}

/** The copy of the cluster's audit log that consoles keep with this node. */
export function auditLogPathOf({ configDir }: Pick<NodePaths, 'configDir'>): string {
  return `${configDir}/audit.jsonl`;
}

/** Path of the link that `systemctl enable` creates. */
export function unitWantsLinkOf({ scope, path, name }: NodeSystemdUnit): string {
  return `${path.slice(0, path.lastIndexOf('/'))}/${scope === 'system' ? 'multi-user' : 'default'}.target.wants/${name}`;
}

/**
 * Root's timer that reads SMART for a node in `system`. Its name must not match `synod-*`, the pattern by which scripts
 * find nodes. The reading is stored in memory, so it needs no working disk, and in a folder that the node cannot write
 * to.
 */
export function smartTimerUnitsOf(nodeId: string) {
  const name = `synod_drives-${nodeId}`;
  const folder = `/run/${name}`;
  const reading = `${folder}/reading.json`;
  return { name, timer: systemUnit(`${name}.timer`), service: systemUnit(`${name}.service`), folder, reading };
}

export interface SocketUnits {
  readonly socket: NodeSystemdUnit;
  readonly service: NodeSystemdUnit;
  readonly address: string;
}

/** The units that send the backups of a node in `system` to a folder. */
export const backupSenderUnits = (nodeId: string) => socketUnits(`synod_send-${nodeId}`);

/** The units that run contract/host/storage-tools.ts as root for a node in `system`. */
export const storageReaderUnits = (nodeId: string) => socketUnits(`synod_storage-${nodeId}`);

/** The units that run `nft monitor` as root for a node in `system`. */
export const firewallReaderUnits = (nodeId: string) => socketUnits(`synod_firewall-${nodeId}`);

function socketUnits(name: string): SocketUnits {
  return {
    socket: systemUnit(`${name}.socket`),
    service: systemUnit(`${name}@.service`),
    address: `/run/${name}.sock`,
  };
}

function systemUnit(name: string): NodeSystemdUnit {
  return { scope: 'system', name, path: `/etc/systemd/system/${name}` };
}

/**
 * A node's faults in the kernel: each has a file in `folder`, which only root can write, and a table of nftables whose
 * name ends with the fault's id.
 */
export function kernelFaultLocationsOf(nodeId: string) {
  return { folder: `/run/synod_packets-${nodeId}`, tablePrefix: `synod_${nodeId}_` };
}

/** Keeps needrestart from restarting a node in the `system` installation mode. */
export function needrestartOverrideOf(nodeId: string): string {
  return `/etc/needrestart/conf.d/synod-${nodeId}.conf`;
}

/** Identifies the node's line in the login's crontab, also after the home folder has moved. */
export function cronMarkOf(nodeId: string): string {
  return `${hostLayout.nodeDir(nodeId)}/${nodeLayout.bootScript}`;
}

/** logind keeps this file while the user lingers. */
export function lingerFileOf(user: string): string {
  return `/var/lib/systemd/linger/${user.replaceAll('\\', '\\\\')}`;
}

/** Exists if Synod has turned lingering on. It is not directly in ~/.synod, where consoles refuse unknown files. */
export function lingerMarkerPath(place: HostPaths): string {
  return `${place.nodesDir}/lingering`;
}

export const OLD_GENERATION_PREFIX = 'generation-';

/** The data of an earlier generation, laid out like a data folder. It is inside the data folder, so it moves with it. */
export function oldGenerationFolder(dataDir: string, generation: number): string {
  return `${dataDir}/${OLD_GENERATION_PREFIX}${generation}`;
}

function homePlace(home: string): HostPaths {
  const root = `${home}/${HOME_INSTALL_FOLDER}`;
  return {
    name: 'home',
    roots: [root],
    runtime: (version) => `${home}/${hostLayout.runtime(version)}`,
    release: (version) => `${home}/${hostLayout.release(version)}`,
    nodesDir: `${home}/${hostLayout.nodes}`,
    node: (nodeId) => {
      const dir = `${home}/${hostLayout.nodeDir(nodeId)}`;
      return {
        configDir: dir,
        config: `${dir}/${nodeLayout.config}`,
        tlsDir: `${dir}/${nodeLayout.tlsDir}`,
        stateDir: dir,
        birth: `${dir}/${nodeLayout.birth}`,
        dataDir: `${dir}/${nodeLayout.dataDir}`,
        runDir: `${dir}/${nodeLayout.runDir}`,
        adminSocket: `${dir}/${nodeLayout.adminSocket}`,
        apiSocket: `${dir}/${nodeLayout.runDir}/${CLIENT_API_SOCKET_FILE}`,
        logFile: `${dir}/${nodeLayout.logFile}`,
        versionLinks: versionLinks(dir),
        unit: { scope: 'user', ...unitIn(`${home}/.config/systemd/user`, nodeId) },
        bootScript: `${dir}/${nodeLayout.bootScript}`,
      };
    },
    clusterRecord: (clusterId) => `${root}/clusters/${clusterId}.json`,
    operationLock: (clusterId) => `${root}/locks/${clusterId}.json`,
  };
}

const systemPlace: HostPaths = {
  name: 'system',
  roots: ['/opt/synod', '/etc/synod', '/var/lib/synod', '/run/synod'],
  runtime: (version) => `/opt/synod/runtime/${version}/node`,
  release: (version) => `/opt/synod/releases/${version}/synod-node.cjs`,
  nodesDir: '/etc/synod/nodes',
  node: (nodeId) => {
    const configDir = `/etc/synod/nodes/${nodeId}`;
    const stateDir = `/var/lib/synod/${nodeId}`;
    const runDir = `/run/synod/${nodeId}`;
    return {
      configDir,
      config: `${configDir}/config.json`,
      tlsDir: `${configDir}/tls`,
      stateDir,
      birth: `${stateDir}/born.json`,
      dataDir: `${stateDir}/data`,
      runDir,
      adminSocket: `${runDir}/admin.sock`,
      apiSocket: `${runDir}/${CLIENT_API_SOCKET_FILE}`,
      logFile: null,
      versionLinks: versionLinks(`/opt/synod/nodes/${nodeId}`),
      unit: { scope: 'system', ...unitIn('/etc/systemd/system', nodeId) },
      bootScript: `${configDir}/${nodeLayout.bootScript}`,
    };
  },
  clusterRecord: (clusterId) => `/etc/synod/clusters/${clusterId}.json`,
  operationLock: (clusterId) => `/var/lib/synod/locks/${clusterId}.json`,
};

function versionLinks(dir: string): NodePaths['versionLinks'] {
  return { dir, runtime: `${dir}/runtime`, release: `${dir}/release` };
}

function unitIn(folder: string, nodeId: string): { name: string; path: string } {
  const name = `synod-${nodeId}.service`;
  return { name, path: `${folder}/${name}` };
}

/** Environment variable of all processes on a lab's hosts. They inherit it, so they can be found. */
export const LAB_ROOT_VARIABLE = 'SYNOD_LAB_ROOT';
