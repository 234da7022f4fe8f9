/** The options that describe a cluster and its settings. For an existing cluster, they must match it. */
import { isDeepStrictEqual } from 'node:util';
import { InvalidArgumentError, Option } from 'commander';
import { formatList } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { NewClusterRequest } from '../../contract/changes/clusters.ts';
import type { FleetSnapshot } from '../../contract/fleet.ts';
import { type ClusterView, folderSchema, type HostView } from '../../contract/model/model.ts';
import {
  type ClusterSettings,
  applySettingsChange,
  newClusterSettings,
  parseSetting,
  type SettingFlag,
  type SettingName,
  type SettingsChange,
  settingNames,
  settingTexts,
} from '../../contract/model/settings.ts';
import { clientCasIn } from '../../engine/state/certificates/client-trust.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import type { OptionValues } from './command.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote } from '../printing/result.ts';
import { findHost, parseNewName } from './find.ts';
import { commaListOption, parseOrThrow, portOption, repeatedOption, unsafeDiskOption } from './options.ts';
import { readCertificateFiles } from './text-input.ts';

/** The option for a setting. Its parsed value is the requested change. */
function settingOption(name: SettingName) {
  const { meaning, forms, show, isList } = settingTexts[name];
  const parse = (text: string, before?: SettingsChange): SettingsChange => {
    // A list grows with each use of its option.
    const change = parseSetting(name, isList && before ? `${show(applySettingsChange({}, before))},${text}` : text);
    if (typeof change === 'string') throw new InvalidArgumentError(`${change}.`);
    return change;
  };
  return { about: `${meaning}: ${forms} (default for new clusters: ${show(newClusterSettings)})`, parse };
}

export const clusterSettingOptions = Object.fromEntries(
  settingNames.map((name) => [settingTexts[name].flag, settingOption(name)]),
) as Record<SettingFlag, ReturnType<typeof settingOption>>;
type SettingOptions = OptionValues<typeof clusterSettingOptions>;

export function settingsChangeOf(given: SettingOptions): SettingsChange {
  const keys = Object.values(settingTexts).map(({ flag }) => new Option(flag).attributeName() as keyof SettingOptions);
  return Object.assign({}, ...keys.map((key) => given[key]));
}

/** The settings that the options would change, written as options. `now` has the current values, `wanted` the given values. */
function otherSettings(settings: ClusterSettings = {}, given: SettingOptions): Record<'now' | 'wanted', string[]> {
  const wanted = applySettingsChange(settings, settingsChangeOf(given));
  const names = settingNames.filter((one) => !isDeepStrictEqual(wanted[one], settings[one]));
  const words = (values: ClusterSettings) =>
    names.flatMap((one) => [`--${new Option(settingTexts[one].flag).name()}`, settingTexts[one].show(values)]);
  return { now: words(settings), wanted: words(wanted) };
}

export const newClusterOptions = {
  '--hosts <hosts>': commaListOption('hosts that will run the nodes of a new cluster'),
  '--place <home|system>':
    "where to install the nodes: home is the SSH user's home directory, and system uses system directories and requires root (default: home, unless a node would stay down after a reboot)",
  '--data-dir <[host=]dir>': repeatedOption(
    'directory in which the nodes store their data; use HOST=DIR to set it for only one host',
  ),
  ...unsafeDiskOption,
  '--peer-port <port>': portOption('port for traffic between nodes'),
  '--client-port <port>': portOption('port for client connections'),
  '--ca <name>': 'intermediate CA (from "synod ca list") that signs the certificates that nodes present to clients',
  '--client-ca <file>': repeatedOption('also accept client certificates issued by this CA'),
  ...clusterSettingOptions,
};
export type NewClusterOptionValues = OptionValues<typeof newClusterOptions>;

type Fleet = Pick<FleetSnapshot, 'hosts'>;

/** The request for a new cluster. Throws UsageError. */
export async function loadClusterRequest(
  fleet: Fleet,
  name: string,
  given: NewClusterOptionValues,
): Promise<NewClusterRequest> {
  const request = clusterRequestOf(fleet, name, given);
  return given.clientCa ? { ...request, clientCas: await readCertificateFiles(given.clientCa) } : request;
}

/** Builds the request without reading the files that options name. Throws UsageError. */
export function clusterRequestOf(fleet: Fleet, name: string, given: NewClusterOptionValues): NewClusterRequest {
  if (given.hosts === undefined)
    throw new UsageError(`there is no cluster ${name} yet. Select its hosts with --hosts a,b,c`);
  const hosts = given.hosts.split(',').map((host) => findHost(fleet, host.trim()));
  if (new Set(hosts).size < hosts.length) throw new UsageError('--hosts contains a host twice');
  const { place, allowUnsafeDisk, peerPort = null, clientPort = null } = given;
  if (place !== undefined && place !== 'home' && place !== 'system')
    throw new UsageError(`--place must be home or system, not "${place}"`);
  const hostIds = hosts.map(({ hostId }) => hostId);
  const dataFolders = foldersOf(fleet, hosts, given.dataDir ?? []);
  const ca = given.ca !== undefined && { ca: parseNewName(given.ca) };
  const settings = settingsChangeOf(given);
  return { name, hostIds, peerPort, clientPort, place, allowUnsafeDisk, dataFolders, settings, ...ca };
}

/** Keyed by host id. A host's own folder overrides the folder for all hosts, whatever their order. */
function foldersOf(fleet: Fleet, hosts: readonly HostView[], texts: readonly string[]): Record<string, string> {
  const chosen = new Map<HostView | null, string>();
  for (const text of texts) {
    const at = text.indexOf('=');
    const folder = parseDataDirOption(text.slice(at + 1));
    const host = at === -1 ? null : findHost(fleet, text.slice(0, at));
    if (host !== null && !hosts.includes(host))
      throw new UsageError(`--data-dir ${text}: ${host.name} is not one of the cluster's hosts, ${namesOf(hosts)}`);
    if (chosen.has(host))
      printNote(`warning: --data-dir was given twice for ${host?.name ?? 'all hosts'}; using ${folder}`);
    chosen.set(host, folder);
  }
  return Object.fromEntries(
    hosts.flatMap((host) => {
      const folder = chosen.get(host) ?? chosen.get(null);
      return folder === undefined ? [] : [[host.hostId, folder]];
    }),
  );
}

export const parseDataDirOption = (text: string) =>
  parseOrThrow(folderSchema, text.replace(/\/+$/, ''), `--data-dir ${text}`);

type Existing = Pick<ClusterView, 'name' | 'place' | 'lifecycle' | 'settings'> & {
  readonly nodes: readonly Pick<
    ClusterView['nodes'][number],
    'name' | 'hostId' | 'peerPort' | 'clientPort' | 'dataFolder'
  >[];
};

/** Options that are not given match anything. Throws UsageError with each difference and the command that makes it. */
export function checkOptionsMatchCluster(fleet: Fleet, cluster: Existing, given: NewClusterOptionValues): void {
  const { name, nodes, place } = cluster;
  const hosts = nodes.map(({ hostId }) => findHost(fleet, hostId));
  const wanted = clusterRequestOf(fleet, name, { hosts: hosts.map((host) => host.name).join(), place, ...given });
  const run = (verb: string, ...words: string[]) => formatSynodCommand(['cluster', verb, name, ...words]);
  const added = wanted.hostIds.map((hostId) => findHost(fleet, hostId)).filter((host) => !hosts.includes(host));
  const differences = added.map(
    (host) => `The cluster has no node on ${host.name}. To add one: ${run('add-node', host.name)}`,
  );
  for (const node of nodes) {
    const host = findHost(fleet, node.hostId).name;
    const { peerPort, clientPort, dataFolder = null } = node;
    const [peer, client] = [wanted.peerPort ?? peerPort, wanted.clientPort ?? clientPort];
    const folder = wanted.dataFolders?.[node.hostId] ?? dataFolder;
    const dataDir = folder === null ? [] : ['--data-dir', folder];
    const ports = ['--peer-port', String(peer), '--client-port', String(client)];
    // A cluster's only node cannot be replaced on its own host.
    const replace = run('replace-node', node.name, nodes.length > 1 ? host : 'OTHER-HOST', ...ports, ...dataDir);
    if (!wanted.hostIds.includes(node.hostId))
      differences.push(
        `The cluster also has ${node.name} on ${host}. To remove the node: ${run('remove-node', node.name)}`,
      );
    else if (peer !== peerPort || client !== clientPort)
      differences.push(
        `${node.name} uses ports ${peerPort} (peers) and ${clientPort} (clients). To change them: ${replace}`,
      );
    else if (folder !== dataFolder)
      differences.push(
        `${node.name} stores its data in ${dataFolder ?? 'the default directory'}. To move it: ${run('move-node', node.name, ...dataDir)}`,
      );
  }
  if (wanted.place !== place)
    differences.push(
      `The installation mode is ${place} and cannot be changed. To restore the data into a new cluster, first take a backup: ${run('backup', '--to', 'FILE')}`,
    );
  if (differences.length > 0 && cluster.lifecycle === 'incomplete')
    differences.push(
      `If the cluster has never served clients, destroy it instead and create it again: ${run('destroy')}`,
    );
  const settings = otherSettings(cluster.settings, given);
  if (settings.now.length > 0)
    differences.push(
      `The cluster is configured with ${settings.now.join(' ')}. To change that: ${run('configure', ...settings.wanted)}`,
    );
  if (differences.length > 0)
    throw new UsageError(`the cluster "${name}" exists, and these options do not change it.`, differences);
}

const namesOf = (hosts: readonly HostView[]): string => formatList(hosts.map(({ name }) => name));

/** Like `checkOptionsMatchCluster`, for the options that name CAs. */
export async function checkCaOptionsMatchCluster(
  client: EngineClient,
  { name, clusterId }: Pick<ClusterView, 'name' | 'clusterId'>,
  given: NewClusterOptionValues,
): Promise<void> {
  if (given.ca === undefined && given.clientCa === undefined) return;
  const { ca, clientCas } = await client.cas.ofCluster({ clusterId });
  const differences: string[] = [];
  if (given.ca !== undefined && given.ca !== ca?.name) {
    const rotate = formatSynodCommand(['cluster', 'rotate-certificates', name, '--ca', given.ca]);
    differences.push(
      `The cluster's certificates are signed by ${ca?.subject ?? 'its own CA'}. To change that: ${rotate}`,
    );
  }
  for (const file of given.clientCa ?? []) {
    const wanted = await clientCasIn(await readCertificateFiles([file]), Date.now());
    if (wanted.every((one) => clientCas.some(({ certificate }) => certificate === one))) continue;
    const add = formatSynodCommand(['auth', 'client-ca', 'add', file, '--cluster', name]);
    differences.push(`The cluster does not trust the CA in ${file}. To change that: ${add}`);
  }
  if (differences.length > 0)
    throw new UsageError(`the cluster "${name}" exists, and these options do not change it.`, differences);
}
