/** The options that describe a new cluster. For one that exists, they must describe it as it is. */
import type { Command } from 'commander';
import { listed } from '../../cluster-node/contract/wording.ts';
import type { ClusterRequest } from '../contract/clusters.ts';
import type { FleetSnapshot } from '../contract/fleet.ts';
import { type ClusterView, folderSchema, type HostView } from '../contract/model.ts';
import { newClusterSettings } from '../contract/settings.ts';
import { clientCasIn } from '../engine/certificates/client-trust.ts';
import type { EngineClient } from '../serve/engine-socket.ts';
import { commandLine } from './again.ts';
import { readCertificateFiles } from './certificate-file.ts';
import { wholeNumber } from './commands/lab.ts';
import { note, refuseEarlierEngine, UsageError } from './context.ts';
import { findHost, parseName } from './find.ts';
import { collect } from './options.ts';
import { addSettingOptions, otherSettings, type SettingOptions, settingsChangeOf } from './setting-options.ts';

export interface ClusterOptions extends SettingOptions {
  readonly hosts?: string;
  readonly place?: string;
  readonly dataDir?: string[];
  readonly peerPort?: number;
  readonly clientPort?: number;
  readonly ca?: string;
  readonly clientCa?: string[];
}

type Fleet = Pick<FleetSnapshot, 'hosts'>;

export function addClusterOptions(command: Command): Command {
  command
    .option(
      '--place <home|system>',
      "install in the login's home, or in system folders, which needs root (default: home)",
    )
    .option(
      '--data-dir <[host=]folder>',
      'folder for the data, for one host or for all others; can be repeated',
      collect,
    )
    .option('--peer-port <port>', 'port between nodes', wholeNumber(1, 65535))
    .option('--client-port <port>', 'port for clients', wholeNumber(1, 65535))
    .option('--ca <name>', 'the intermediate that signs the certificates that nodes show to clients; see "synod ca"')
    .option('--client-ca <file>', 'also admit the clients of this authority; can be repeated', collect);
  return addSettingOptions(command, newClusterSettings);
}

/** The request for a new cluster. Throws UsageError. */
export async function newCluster(fleet: Fleet, name: string, given: ClusterOptions): Promise<ClusterRequest> {
  const request = requestOf(fleet, name, given);
  return given.clientCa ? { ...request, clientCas: await readCertificateFiles(given.clientCa) } : request;
}

/** Without what is in files. Throws UsageError. */
export function requestOf(fleet: Fleet, name: string, given: ClusterOptions): ClusterRequest {
  if (given.hosts === undefined)
    throw new UsageError(`there is no cluster ${name} yet. Select its hosts with --hosts a,b,c`);
  const hosts = given.hosts.split(',').map((host) => findHost(fleet, host.trim()));
  if (new Set(hosts).size < hosts.length) throw new UsageError('--hosts contains a host twice');
  const { place = 'home', peerPort = null, clientPort = null } = given;
  if (place !== 'home' && place !== 'system') throw new UsageError(`--place must be home or system, not "${place}"`);
  const hostIds = hosts.map(({ hostId }) => hostId);
  const dataFolders = foldersOf(fleet, hosts, given.dataDir ?? []);
  const ca = given.ca !== undefined && { ca: parseName(given.ca) };
  return { name, hostIds, peerPort, clientPort, place, dataFolders, settings: settingsChangeOf(given), ...ca };
}

/** Keyed by host id. A host's own folder counts before the one for all, whatever their order. */
function foldersOf(fleet: Fleet, hosts: readonly HostView[], texts: readonly string[]): Record<string, string> {
  const chosen = new Map<HostView | null, string>();
  for (const text of texts) {
    const at = text.indexOf('=');
    const folder = parseFolder(text.slice(at + 1));
    const host = at === -1 ? null : findHost(fleet, text.slice(0, at));
    if (host !== null && !hosts.includes(host))
      throw new UsageError(`--data-dir ${text}: ${host.name} is not one of the cluster's hosts, ${namesOf(hosts)}`);
    if (chosen.has(host)) note(`warning: --data-dir was given twice for ${host?.name ?? 'all hosts'}; using ${folder}`);
    chosen.set(host, folder);
  }
  return Object.fromEntries(
    hosts.flatMap((host) => {
      const folder = chosen.get(host) ?? chosen.get(null);
      return folder === undefined ? [] : [[host.hostId, folder]];
    }),
  );
}

export function parseFolder(text: string): string {
  const parsed = folderSchema.safeParse(text.replace(/\/+$/, ''));
  if (!parsed.success) throw new UsageError(`--data-dir ${text}: ${parsed.error.issues[0]?.message}`);
  return parsed.data;
}

type Existing = Pick<ClusterView, 'name' | 'place' | 'lifecycle' | 'settings'> & {
  readonly nodes: readonly Pick<
    ClusterView['nodes'][number],
    'name' | 'hostId' | 'peerPort' | 'clientPort' | 'dataFolder'
  >[];
};

/** Options that are not given match anything. Throws UsageError with each difference and the command that makes it. */
export function refuseDifferences(fleet: Fleet, cluster: Existing, given: ClusterOptions): void {
  const { name, nodes, place } = cluster;
  const hosts = nodes.map(({ hostId }) => findHost(fleet, hostId));
  const wanted = requestOf(fleet, name, { hosts: hosts.map((host) => host.name).join(), place, ...given });
  const run = (verb: string, ...words: string[]) => commandLine(['cluster', verb, name, ...words]);
  const added = wanted.hostIds.map((hostId) => findHost(fleet, hostId)).filter((host) => !hosts.includes(host));
  const differences = added.map((host) => `It has no node on ${host.name}. To add one: ${run('add-node', host.name)}`);
  for (const node of nodes) {
    const host = findHost(fleet, node.hostId).name;
    const { peerPort, clientPort, dataFolder = null } = node;
    const [peer, client] = [wanted.peerPort ?? peerPort, wanted.clientPort ?? clientPort];
    const folder = wanted.dataFolders?.[node.hostId] ?? dataFolder;
    const dataDir = folder === null ? [] : ['--data-dir', folder];
    const ports = ['--peer-port', String(peer), '--client-port', String(client)];
    // The only node cannot be replaced on its own host.
    const replace = run('replace-node', node.name, nodes.length > 1 ? host : 'OTHER-HOST', ...ports, ...dataDir);
    if (!wanted.hostIds.includes(node.hostId))
      differences.push(`It also has ${node.name} on ${host}. To remove it: ${run('remove-node', node.name)}`);
    else if (peer !== peerPort || client !== clientPort)
      differences.push(
        `${node.name} has the ports ${peerPort} (peers) and ${clientPort} (clients). To change them: ${replace}`,
      );
    else if (folder !== dataFolder)
      differences.push(
        `${node.name} has its data in ${dataFolder ?? 'the standard folder'}. To move it: ${run('move-node', node.name, ...dataDir)}`,
      );
  }
  if (wanted.place !== place)
    differences.push(
      `Its place is ${place}, which cannot change. To restore a backup as a new cluster, first take one: ${run('backup', '--to', 'FILE')}`,
    );
  if (differences.length > 0 && cluster.lifecycle === 'incomplete')
    differences.push(`If it has never served, destroy it instead and create it again: ${run('destroy')}`);
  const settings = otherSettings(cluster.settings, given);
  if (settings.now.length > 0)
    differences.push(`It has ${settings.now.join(' ')}. To change that: ${run('configure', ...settings.wanted)}`);
  if (differences.length > 0)
    throw new UsageError(`the cluster "${name}" exists, and these options do not change it.`, differences);
}

const namesOf = (hosts: readonly HostView[]): string => listed(hosts.map(({ name }) => name));

/** An engine of an earlier release would create the cluster without them. Throws UsageError. */
export function refuseIgnoredCas(client: EngineClient, given: ClusterOptions): void {
  refuseEarlierEngine(client, { '--ca': given.ca, '--client-ca': given.clientCa });
}

/** Like `refuseDifferences`, for the options that name authorities. */
export async function refuseOtherCas(
  client: EngineClient,
  { name, clusterId }: Pick<ClusterView, 'name' | 'clusterId'>,
  given: ClusterOptions,
): Promise<void> {
  if (given.ca === undefined && given.clientCa === undefined) return;
  const { ca, clientCas } = await client.cas.ofCluster({ clusterId });
  const differences: string[] = [];
  if (given.ca !== undefined && given.ca !== ca?.name) {
    const rotate = commandLine(['cluster', 'rotate-certificates', name, '--ca', given.ca]);
    differences.push(`It is under ${ca?.subject ?? 'its own authority'}. To change that: ${rotate}`);
  }
  for (const file of given.clientCa ?? []) {
    const wanted = await clientCasIn(await readCertificateFiles([file]), Date.now());
    if (wanted.every((one) => clientCas.some(({ certificate }) => certificate === one))) continue;
    const add = commandLine(['auth', 'client-ca', 'add', file, '--cluster', name]);
    differences.push(`It does not trust the authority in ${file}. To change that: ${add}`);
  }
  if (differences.length > 0)
    throw new UsageError(`the cluster "${name}" exists, and these options do not change it.`, differences);
}
