/** Writes a cluster's desired state as a file, from which a console without its hosts can create it again. */
import { normalize, sep } from 'node:path';
import { Document } from 'yaml';
import type * as z from 'zod';
import {
  type clusterFileSchema,
  type ClusterFileHostEntry,
  clusterFileNetworkKeys,
  clusterFileSettingsOf,
} from '../../../contract/changes/cluster-file-format.ts';
import { hostNetworkFields } from '../../../contract/model/host-network.ts';
import { hostKeyFingerprint, type KnownHostLine } from '../../hosts/ssh/basics/known-hosts.ts';
import type { StoredHost, StoredMember } from '../../state/store/records.ts';
import { clusterFileAlertsOf } from './alert-steps.ts';
import { clusterFileBackupsOf } from './backup-steps.ts';
import { withNodeAddress } from './file-hosts.ts';
import type { ClusterFilePlanContext } from './parts.ts';

type NodeEntries = Pick<ClusterFileHostEntry, 'peer-port' | 'client-port' | 'data-dir'>;

/** Throws FailureError `notFound`. */
export async function exportClusterFile(deps: ClusterFilePlanContext, clusterId: string): Promise<string> {
  const cluster = deps.store.cluster(clusterId);
  // While a node is replaced on its own host, the newer node counts.
  const members = [...new Map(deps.store.listMembers(clusterId).map((member) => [member.hostId, member])).values()];
  const nodes = members.map(nodeEntries);
  const isShared = ([key, value]: [string, unknown]) =>
    nodes.every((node) => Object.entries(node).some((entry) => entry[0] === key && entry[1] === value));
  const those = (node: NodeEntries, shared: boolean): NodeEntries =>
    Object.fromEntries(Object.entries(node).filter((entry) => isShared(entry) === shared));
  const hosts = members.map(async (member) => ({
    ...(await hostEntry(deps, withNodeAddress(deps, deps.hosts.get(member.hostId)))),
    ...those(nodeEntries(member), false),
  }));
  const entries = clusterFileSettingsOf(cluster);
  // A file that leaves this setting out keeps certificates required, so only the exception is written.
  if (cluster.settings?.clientCertificates === undefined) entries.delete('client-certificates');
  const settings = [...entries].map(([name, text]) => [name, /^\d+$/.test(text) ? Number(text) : text]);
  const { ca, clientCas } = await deps.calls.cas.ofCluster({ clusterId });
  const file: z.input<typeof clusterFileSchema> = {
    name: cluster.name,
    place: cluster.place,
    ...those(nodes[0] ?? {}, true),
    ...(ca?.name && { ca: ca.name }),
    ...(clientCas.length > 0 && { 'client-cas': clientCas.map(({ certificate }) => `${certificate.trim()}\n`) }),
    hosts: await Promise.all(hosts),
    settings: Object.fromEntries(settings),
    ...(cluster.duties?.proxy && { proxy: cluster.duties.proxy }),
    ...(await clusterFileAlertsOf(deps, clusterId)),
    ...(cluster.duties?.backups && { backups: clusterFileBackupsOf(cluster.duties.backups) }),
  };
  // Tools that read YAML 1.1 take an unquoted "off" for false.
  const document = new Document(file, { compat: 'yaml-1.1', aliasDuplicateObjects: false });
  document.commentBefore = ` The Synod cluster ${cluster.name}. This file holds no secrets.`;
  return document.toString({ lineWidth: 0 });
}

function nodeEntries({ peerPort, clientPort, dataFolder, moving }: StoredMember): NodeEntries {
  const folder = moving === null ? dataFolder : moving.to;
  return { 'peer-port': peerPort, 'client-port': clientPort, ...(folder !== null && { 'data-dir': folder }) };
}

/**
 * Writes the path with `~` and forward slashes, so that it also works on a colleague's computer with another operating
 * system.
 */
function fromHome(path: string, home: string): string {
  const whole = normalize(path);
  return whole.startsWith(`${home}${sep}`) ? `~${whole.slice(home.length).replaceAll(sep, '/')}` : path;
}

async function hostEntry({ hosts, world }: ClusterFilePlanContext, host: StoredHost): Promise<ClusterFileHostEntry> {
  const { name, address, port, user, auth, alias, via, transport } = host;
  const [fingerprint] = fingerprintsOf((await hosts.targets.knownKeys(host)).lines);
  // The file is still useful without the jump hosts' keys.
  const jumps = (await hosts.targets.knownJumpKeys(host).catch(() => [])).map(fingerprintsOf);
  return {
    name,
    address,
    port,
    user,
    ...(auth.kind === 'key'
      ? { key: fromHome(auth.path, world.home) }
      : auth.kind !== 'default' && { login: auth.kind }),
    ...(alias !== null && { alias }),
    ...(via !== null && { via }),
    ...(transport !== 'builtin' && { transport }),
    ...(fingerprint !== undefined && { fingerprint }),
    ...(jumps.length > 0 && jumps.every((keys) => keys.length > 0) && { 'via-fingerprints': jumps.flat() }),
    ...Object.fromEntries(
      hostNetworkFields.flatMap((field) => (host[field] ? [[clusterFileNetworkKeys[field], host[field]]] : [])),
    ),
    ...(host.labels && { labels: host.labels }),
  };
}

/** Sorts Ed25519 first, because a host offers that key first to a console that knows none of its keys. */
function fingerprintsOf(lines: readonly KnownHostLine[]): string[] {
  const sorted = lines.toSorted((a, b) => Number(b.keyType === 'ssh-ed25519') - Number(a.keyType === 'ssh-ed25519'));
  return [...new Set(sorted.map(({ publicKey }) => hostKeyFingerprint(Buffer.from(publicKey, 'base64'))))];
}
