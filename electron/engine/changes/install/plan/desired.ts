/** Lists everything that a host needs for one node, from the first folder to the running service. */
import type { NodeAddresses } from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import {
  type MemberAddress,
  type NodeConfig,
  nodeConfigSchema,
} from '../../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { TRUST_STORE_FILE } from '../../../../../cluster-node/shared/contract/cluster/trust.ts';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import {
  dataDirUnder,
  firstStartPathOf,
  type HostPaths,
  lingerFileOf,
  lingerMarkerPath,
  needrestartOverrideOf,
  nodeLayout,
  RUNTIME_LIBRARY_FILE,
  SYSTEM_USER,
  unitWantsLinkOf,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { type Labelled, labelOf } from '../../../../contract/model/labels.ts';
import type { LoginLifetime } from '../../../hosts/registry/facts.ts';
import { migrateNodeFileText, recordsChanges } from '../../../migrations/host-files.ts';
import type { NodeTlsKeys } from '../../../state/certificates/node-keys.ts';
import type { GenerationStart, StoredCluster } from '../../../state/store/records.ts';
import { backupSenderResources } from './backup-sender.ts';
import { bootStartOf, cronStartOf } from './boot-start.ts';
import { smartTimerResources } from './drives-timer.ts';
import { firewallReaderResources } from './firewall-reader.ts';
import { parentPathOf } from './observed-host.ts';
import type { FileOwnerAndMode, FileResource, HostPhase, HostResource, UploadedResource } from './resources.ts';
import { storageReaderResources } from './storage-reader.ts';
import { nodeUnitText } from './unit.ts';

type ShippedFile = Pick<UploadedResource, 'digest' | 'bytes'>;

export interface DesiredStateInput {
  readonly place: HostPaths;
  readonly cluster: Pick<StoredCluster, 'clusterId' | 'name' | 'generation' | 'runtimeVersion' | 'releaseVersion'> &
    Pick<StoredCluster, 'heartbeatMs' | 'electionTimeoutMs' | 'settings'>;
  readonly host?: Labelled;
  readonly member: MemberAddress & NodeAddresses;
  /** The cluster's first voters. */
  readonly members: readonly MemberAddress[];
  /** For a node that was added later. null: a first member. */
  readonly joined: { readonly contacts: readonly MemberAddress[] } | null;
  /** Members whose address has changed since they joined, with the current address. */
  readonly moved: readonly MemberAddress[];
  /** The configuration file that the host has, and the cluster's present members. Missing: there is no file. */
  readonly onHost?: { readonly config: string; readonly nodeIds: readonly string[] } | undefined;
  /** The node is installed, and has no unit. */
  readonly runsWithoutUnit?: boolean;
  /** The node has run on this host, which has lost its configuration since. */
  readonly isReinstalled?: boolean;
  /** The chosen data folder. null: the installation mode's default. */
  readonly dataFolder: string | null;
  /** In `home` mode: the SSH user, and how its processes can outlive a reboot. */
  readonly login: { readonly user: string; readonly life: LoginLifetime };
  /** `library`: what the runtime loads from its own folder, if anything. */
  readonly shipped: { readonly runtime: ShippedFile; readonly library?: ShippedFile; readonly release: ShippedFile };
  /** Snapshot for a restored cluster. null: the cluster starts empty. */
  readonly seed: SeedFile | null;
  /** null: the keys are created when the plan is applied. */
  readonly keys: NodeTlsKeys | null;
  /** Text of the file of duties. Missing: the cluster has none. */
  readonly duties?: string | undefined;
  /** Do not start the node. */
  readonly staysStopped?: boolean;
  /** SHA-256 as lower-case hex. */
  readonly digest: (text: string) => string;
}

export type SeedFile = GenerationStart['seed'];

/** Folder of the node's data. */
export function dataDirOf(input: Pick<DesiredStateInput, 'place' | 'member' | 'dataFolder'>): string {
  const { place, member, dataFolder } = input;
  return dataFolder === null ? place.node(member.nodeId).dataDir : dataDirUnder(dataFolder, member.nodeId);
}

export function desiredHostResources(input: DesiredStateInput): HostResource[] {
  return input.place.name === 'home' ? homeResources(input) : systemResources(input);
}

const login = (mode: number): FileOwnerAndMode => ({ owner: null, group: null, mode });
const root = (mode: number): FileOwnerAndMode => ({ owner: 'root', group: 'root', mode });
/** Readable by the node's user, writable only by root. */
const shared = (mode: number): FileOwnerAndMode => ({ owner: 'root', group: SYSTEM_USER, mode });
const own = (mode: number): FileOwnerAndMode => ({ owner: SYSTEM_USER, group: SYSTEM_USER, mode });

function homeResources(input: DesiredStateInput): HostResource[] {
  const { place, cluster, member } = input;
  const node = place.node(member.nodeId);
  const launch = { runtime: place.runtime(cluster.runtimeVersion), release: place.release(cluster.releaseVersion) };
  const configuration = (path: string, access: FileOwnerAndMode): HostResource => folder('Configuration', path, access);
  return [
    ...programResources(input),
    folder('Certificates', place.nodesDir, login(0o700)),
    folder('Certificates', node.configDir, login(0o700)),
    ...certificateResources(input),
    ...dutiesResources(input),
    ...dataFolders(input, login),
    configuration(`${node.configDir}/log`, login(0o700)),
    configuration(node.runDir, login(0o700)),
    ...seed(input, login(0o600)),
    ...setAside(input),
    file(input, { path: `${node.configDir}/${nodeLayout.launch}`, access: login(0o600), content: json(launch) }),
    ...bootResources(input, launch),
    // The configuration is written last, so a folder that has one is complete.
    file(input, { path: node.config, access: login(0o600), content: configTextOf(input) }),
    ...service(input),
  ];
}

function systemResources(input: DesiredStateInput): HostResource[] {
  const { place, member } = input;
  const node = place.node(member.nodeId);
  const [, etc = '', state = ''] = place.roots;
  return [
    { phase: 'System user', kind: 'user', name: SYSTEM_USER, home: state },
    ...programResources(input),
    folder('Certificates', etc, root(0o755)),
    folder('Certificates', place.nodesDir, root(0o755)),
    folder('Certificates', node.configDir, shared(0o750)),
    ...certificateResources(input),
    ...dutiesResources(input),
    folder('Configuration', state, root(0o755)),
    nodeFolder(input, node.stateDir, own(0o700)),
    ...dataFolders(input, own),
    ...seed(input, own(0o600)),
    ...setAside(input),
    folder('Configuration', parentPathOf(node.versionLinks.dir), root(0o755)),
    folder('Configuration', node.versionLinks.dir, root(0o755)),
    ...versionLinks(input),
    file(input, { path: node.config, access: shared(0o640), content: configTextOf(input) }),
    folder('Configuration', parentPathOf(unitWantsLinkOf(node.unit)), root(0o755)),
    ...unit(input, root(0o644)),
    ...backupSenderResources(member.nodeId, node, input.digest),
    ...storageReaderResources(member.nodeId, node, input.digest),
    ...(recordsChanges(input.cluster.releaseVersion) ? firewallReaderResources(member.nodeId, node, input.digest) : []),
    ...smartTimerResources(member.nodeId, node, input.digest),
    needrestartOverride(member.nodeId, input.digest),
    ...service(input),
  ];
}

function bootResources(input: DesiredStateInput, launch: { runtime: string; release: string }): HostResource[] {
  const { place, member } = input;
  const start = bootStartOf(input.login.life, input.runsWithoutUnit);
  if (start === 'none') return [];
  // Cron may have started the node so far.
  const noCron = { phase: 'Configuration', kind: 'cron', nodeId: member.nodeId, line: null } as const;
  if (start !== 'cron')
    return [
      ...(input.runsWithoutUnit && input.login.life.hasCron ? [noCron] : []),
      ...(start === 'linger' ? [linger(input)] : []),
      ...versionLinks(input),
      ...unit(input, login(0o644)),
    ];
  const { line, script } = cronStartOf(place, member.nodeId, launch);
  const path = place.node(member.nodeId).bootScript;
  // The line comes first: an agent reads the crontab as soon as it finds the script, and then rarely.
  return [
    { phase: 'Configuration', kind: 'cron', nodeId: member.nodeId, line },
    { ...file(input, { path, access: login(0o600), content: script }), needsNoRestart: true },
  ];
}

function linger({ place, login: { user, life } }: DesiredStateInput): HostResource {
  return {
    phase: 'Configuration',
    kind: 'linger',
    path: lingerFileOf(user),
    note: lingerMarkerPath(place),
    user,
    bySudo: life.lingering !== 'allowed',
    ...(life.lingering === 'byPassword' && { needsPassword: true }),
  };
}

function versionLinks({ place, cluster, member }: DesiredStateInput): HostResource[] {
  const { runtime, release } = place.node(member.nodeId).versionLinks;
  return [
    link(runtime, parentPathOf(place.runtime(cluster.runtimeVersion))),
    link(release, parentPathOf(place.release(cluster.releaseVersion))),
  ];
}

/** The unit, and the link that starts it with the host. */
function unit(input: DesiredStateInput, access: FileOwnerAndMode): HostResource[] {
  const { place, cluster, member } = input;
  const { nodeId, name: nodeName, peerPort, clientPort } = member;
  const node = place.node(nodeId);
  const names = { nodeId, nodeName, clusterName: cluster.name };
  const content = nodeUnitText({ ...names, place: node, dataDir: dataDirOf(input), peerPort, clientPort });
  return [file(input, { path: node.unit.path, access, content }), link(unitWantsLinkOf(node.unit), node.unit.path)];
}

/** The two large files, each in the folder of its version. */
export function programResources({
  place,
  cluster,
  shipped,
}: Pick<DesiredStateInput, 'place' | 'cluster' | 'shipped'>): HostResource[] {
  const access = place.name === 'home' ? login : root;
  const [top = ''] = place.roots;
  const mode = place.name === 'home' ? 0o700 : 0o755;
  const [runtime, release] = [place.runtime(cluster.runtimeVersion), place.release(cluster.releaseVersion)];
  const foldersOf = (phase: HostPhase, path: string): HostResource[] => [
    folder(phase, parentPathOf(parentPathOf(path)), access(mode)),
    folder(phase, parentPathOf(path), access(mode)),
  ];
  const upload = (phase: HostPhase, source: keyof typeof shipped, path: string, fileMode: number): HostResource[] => {
    const file = shipped[source];
    return file === undefined ? [] : [{ phase, kind: 'shipped', path, access: access(fileMode), source, ...file }];
  };
  return [
    folder('Runtime', top, access(mode)),
    ...foldersOf('Runtime', runtime),
    // The library comes first, because scripts start any runtime that they find.
    ...upload('Runtime', 'library', `${parentPathOf(runtime)}/${RUNTIME_LIBRARY_FILE}`, 0o644),
    ...upload('Runtime', 'runtime', runtime, 0o755),
    ...foldersOf('Node program', release),
    ...upload('Node program', 'release', release, 0o644),
  ];
}

/** The node's folder `tls` with its files. */
export function certificateResources(
  input: Pick<DesiredStateInput, 'place' | 'member' | 'keys' | 'digest'>,
): HostResource[] {
  const [ofFolder, access] =
    input.place.name === 'home' ? [login(0o700), login(0o600)] : [shared(0o750), shared(0o640)];
  const { tlsDir } = input.place.node(input.member.nodeId);
  const { keys } = input;
  const one = (name: string, content: string | null): FileResource => ({
    ...file(input, { path: `${tlsDir}/${name}`, access, content }),
    phase: 'Certificates',
    secret: true,
    needsNoRestart: true,
  });
  return [
    folder('Certificates', tlsDir, ofFolder),
    ...(keys?.trust === undefined ? [] : [one(TRUST_STORE_FILE, keys.trust)]),
    one('ca.pem', keys?.authority ?? null),
    one('peer.pem', keys?.peer.certificate ?? null),
    one('peer.key', keys?.peer.key ?? null),
    one('client.pem', keys?.client.certificate ?? null),
    one('client.key', keys?.client.key ?? null),
  ];
}

export function dutiesResources(
  input: Pick<DesiredStateInput, 'place' | 'member' | 'duties' | 'digest'>,
): HostResource[] {
  const { place, member, duties: content } = input;
  if (content === undefined) return [];
  const path = `${place.node(member.nodeId).configDir}/${nodeLayout.duties}`;
  const access = place.name === 'home' ? login(0o600) : shared(0o640);
  return [{ ...file(input, { path, access, content }), secret: true, needsNoRestart: true }];
}

/** Only needed until the node has run once. */
function seed({ place, member, seed: wanted, cluster }: DesiredStateInput, access: FileOwnerAndMode): HostResource[] {
  if (wanted === null || wanted.isPlanted) return [];
  const firstStart = firstStartPathOf(place.node(member.nodeId), cluster.generation?.number ?? 1);
  const { sha256: digest, bytes } = wanted;
  const path = seedPath(place, member.nodeId);
  return [{ phase: 'Configuration', kind: 'shipped', path, access, source: 'seed', digest, bytes, until: firstStart }];
}

/** Runs after the seed and before the configuration, so a node always has either its old data or a complete seed. */
function setAside(input: DesiredStateInput): HostResource[] {
  const { place, member, joined, cluster } = input;
  if (cluster.generation === undefined || joined !== null) return [];
  const node = place.node(member.nodeId);
  return [
    { phase: 'Configuration', kind: 'setAside', path: dataDirOf(input), node, generation: cluster.generation.number },
  ];
}

export function seedPath(place: HostPaths, nodeId: string): string {
  return `${place.node(nodeId).stateDir}/seed.snapshot`;
}

function dataFolders(input: DesiredStateInput, access: (mode: number) => FileOwnerAndMode): HostResource[] {
  const { dataFolder, member, place } = input;
  if (dataFolder === null) return [folder('Configuration', place.node(member.nodeId).dataDir, access(0o700))];
  const dataDir = dataDirUnder(dataFolder, member.nodeId);
  const shell = place.name === 'home' ? login(0o700) : root(0o755);
  return [
    folder('Configuration', parentPathOf(parentPathOf(dataDir)), shell),
    nodeFolder(input, parentPathOf(dataDir), access(0o700)),
    folder('Configuration', dataDir, access(0o700)),
  ];
}

/**
 * On a reinstalled host, also changes the owner of the folder's files. Only root can do that, and it does so only
 * before it writes the configuration, which the node cannot delete.
 */
function nodeFolder({ place, isReinstalled }: DesiredStateInput, path: string, access: FileOwnerAndMode): HostResource {
  const withFiles = isReinstalled === true && place.name === 'system';
  return { phase: 'Configuration', kind: 'folder', path, access, ...(withFiles && { withFiles }) };
}

function configTextOf(input: DesiredStateInput): string {
  const config = nodeConfigOf(input);
  if (input.onHost === undefined) return json(config);
  const { nodeIds } = input.onHost;
  const text = migrateNodeFileText(input.onHost.config);
  const contacts = equivalentContacts(text, { wanted: config.contacts, nodeIds });
  return contacts !== null && json({ ...config, contacts }) === text ? text : json(config);
}

function nodeConfigOf(input: DesiredStateInput): NodeConfig {
  const { place, cluster, member, members, joined, moved } = input;
  const hasMoved = ({ nodeId }: MemberAddress) => moved.some((one) => one.nodeId === nodeId);
  const contacts = [...(joined?.contacts ?? []).filter((one) => !hasMoved(one)), ...moved];
  const node = place.node(member.nodeId);
  const below = (path: string) =>
    path.startsWith(`${node.configDir}/`) ? path.slice(node.configDir.length + 1) : path;
  const tls = (name: string) => below(`${node.tlsDir}/${name}`);
  const site = labelOf(input.host ?? {}, 'site');
  return nodeConfigSchema.parse({
    formatVersion: 1,
    clusterId: cluster.clusterId,
    clusterName: cluster.name,
    ...(cluster.generation && { generation: cluster.generation }),
    nodeId: member.nodeId,
    members,
    ...(joined && { joining: member }),
    contacts,
    listenPeer: member.listenPeer,
    listenClient: member.listenClient,
    dataDir: below(dataDirOf(input)),
    birthFile: below(firstStartPathOf(node, cluster.generation?.number ?? 1)),
    adminSocket: below(node.adminSocket),
    ...(input.seed && {
      seed: {
        file: below(seedPath(place, member.nodeId)),
        slot: input.seed.slot,
        sha256: input.seed.sha256,
        ...(input.seed.revisionBump > 0 && { revisionBump: input.seed.revisionBump }),
        ...(input.seed.isStandby && { isStandby: true }),
        ...(input.seed.role && { role: input.seed.role }),
      },
    }),
    tls: {
      ca: tls('ca.pem'),
      peerCert: tls('peer.pem'),
      peerKey: tls('peer.key'),
      client: { ca: tls('ca.pem'), cert: tls('client.pem'), key: tls('client.key') },
    },
    heartbeatMs: cluster.heartbeatMs,
    electionTimeoutMs: cluster.electionTimeoutMs,
    ...cluster.settings,
    ...(site !== undefined && site === cluster.settings?.leaderSite && { isInLeaderSite: true }),
  });
}

function file(
  { digest }: Pick<DesiredStateInput, 'digest'>,
  { path, access, content }: { path: string; access: FileOwnerAndMode; content: string | null },
): FileResource {
  const known = content === null ? null : digest(content);
  return { phase: 'Configuration', kind: 'file', path, access, content, digest: known, secret: false };
}

function folder(phase: HostPhase, path: string, access: FileOwnerAndMode): HostResource {
  return { phase, kind: 'folder', path, access };
}

function link(path: string, to: string): HostResource {
  return { phase: 'Configuration', kind: 'link', path, to };
}

function service({ member: { nodeId, name }, staysStopped }: DesiredStateInput): HostResource[] {
  return staysStopped ? [] : [{ phase: 'Start node', kind: 'service', nodeId, name }];
}

function json(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}

/**
 * Returns the contacts in the configuration file `text` if they differ from `wanted` only in removed members, and
 * otherwise null. A removed member's address does no harm, and rewriting the file would restart the node, so the entry
 * stays until the file changes for another reason.
 */
function equivalentContacts(
  text: string,
  { wanted, nodeIds }: { wanted: NodeConfig['contacts']; nodeIds: readonly string[] },
): NodeConfig['contacts'] | null {
  // A damaged file is rewritten anyway.
  const found = tryParseJson(nodeConfigSchema, text)?.contacts ?? null;
  const ofMembers = (contacts: readonly MemberAddress[]) =>
    JSON.stringify(contacts.filter(({ nodeId }) => nodeIds.includes(nodeId)));
  return found !== null && ofMembers(found) === ofMembers(wanted) ? found : null;
}

/**
 * Keeps needrestart from restarting the node after a library upgrade. Ubuntu runs it after unattended upgrades, on all
 * hosts at about the same time and without the maintenance lock. It still lists the node's units as outdated. User
 * services need no override, because needrestart ignores them.
 */
function needrestartOverride(nodeId: string, digest: (text: string) => string): FileResource {
  const path = needrestartOverrideOf(nodeId);
  const content = `# Written by Synod; changes are overwritten.
# Restarting several nodes at once can stop their cluster, so restart them with Synod.
$nrconf{override_rc}{qr(^synod\\w*-${nodeId}\\b)} = 0;
`;
  return {
    phase: 'Configuration',
    kind: 'file',
    path,
    onlyWith: parentPathOf(path),
    access: { owner: 'root', group: 'root', mode: 0o644 },
    content,
    digest: digest(content),
    secret: false,
    needsNoRestart: true,
  };
}
