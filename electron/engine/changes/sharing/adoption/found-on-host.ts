/**
 * Reads everything about clusters from a host, for a console that knows none of them: records, nodes and their files.
 * Changes nothing. Private keys are only read when a cluster is adopted. All data comes through standard output,
 * which is never logged.
 */
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import type { DutiesFile } from '../../../../../cluster-node/shared/contract/services/duties.ts';
import { parseDuties } from '../../../../../cluster-node/shared/migrations/duties-file.ts';
import {
  type HostPaths,
  hostPaths,
  nodeLayout,
  type InstallMode,
} from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { nodeConfigSchema } from '../../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { loginForInstallMode } from '../../../hosts/port/host-port.ts';
import { hasFolderScript } from '../../../hosts/port/probes.ts';
import type { ReadOnlyShellScript } from '../../../hosts/port/script.ts';
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';
import type { StoredHost } from '../../../state/store/records.ts';
import type { ClusterContext } from '../../install/host/context.ts';

export interface ScannedNode {
  readonly nodeId: string;
  /** null: it cannot be read. */
  readonly config: ReturnType<typeof nodeConfigSchema.parse> | null;
  /** Keyed by file name in its `tls` folder. */
  readonly tls: ReadonlyMap<string, string>;
  /** Read only with the keys. */
  readonly duties?: DutiesFile | null;
  /** Name of the version's folder. null: unknown. */
  readonly runtimeVersion: string | null;
  readonly releaseVersion: string | null;
}

export interface HostScanResult {
  readonly host: StoredHost;
  /** Keyed by cluster id. */
  readonly records: ReadonlyMap<string, string>;
  readonly nodes: readonly ScannedNode[];
}

const certificateFiles = ['ca.pem', 'peer.pem', 'client.pem'];
const keyFiles = ['peer.key', 'client.key'];

export const findClusters: ReadOnlyShellScript<
  { place: HostPaths; withKeys: boolean },
  Pick<HostScanResult, 'records' | 'nodes'>
> = {
  name: 'findClusters',
  effect: 'reads',
  shell: ({ place, withKeys }) => findScript(place, withKeys),
  read: parseFound,
};

export interface HostScanOptions {
  readonly withKeys: boolean;
  readonly signal: AbortSignal;
  /** If omitted, both installation modes are scanned. */
  readonly place?: InstallMode;
}

/** Omits an installation mode that has no Synod files. Throws SshError, FailureError. */
export async function scanHost(
  { port }: ClusterContext,
  host: StoredHost,
  { withKeys, signal, place: only }: HostScanOptions,
) {
  const { hostId } = host;
  const facts = host.facts ?? (await port.gather(hostId, signal)).facts;
  const found: HostScanResult[] = [];
  const inspect = async (place: HostPaths) => {
    const login = loginForInstallMode({ place: place.name }, host);
    const one = { host, ...(await port.read(findClusters, { place, withKeys }, { login, signal })) };
    if (one.records.size > 0 || one.nodes.length > 0) found.push(one);
  };
  await inspect(hostPaths(only ?? 'home', facts.home));
  if (only !== undefined) return found;
  const system = hostPaths('system');
  if (await port.read(hasFolderScript, system.nodesDir, { login: { hostId, asRoot: false }, signal }))
    await inspect(system);
  return found;
}

function findScript(place: HostPaths, withKeys: boolean): string {
  const folder = place.clusterRecord('c').replace(/\/[^/]*$/, '');
  const links = place.node('n-example').versionLinks.dir.replace(/n-example$/, '');
  const files = [...certificateFiles, ...(withKeys ? keyFiles : [])];
  return `LC_ALL=C; export LC_ALL
exec 9<${place.name === 'home' ? '"$HOME"' : '/'}
! command -v flock >/dev/null 2>&1 || flock -s -w 20 9
text() { # key, name, path
  [ -f "$3" ] && [ ! -L "$3" ] || return 0
  printf '%s\\t%s\\t' "$1" "$2"; head -c 1048576 "$3" | base64 -w 0; echo
}
for file in ${shellQuote(folder)}/c-????????.json; do name=\${file##*/}; text record "\${name%.json}" "$file"; done
for dir in ${shellQuote(place.nodesDir)}/n-????????; do
  [ -d "$dir" ] || continue
  node=\${dir##*/}
  printf 'node\\t%s\\n' "$node"
  text config "$node" "$dir/config.json"
  text launch "$node" "$dir/launch.json"
  ${withKeys ? `text duties "$node" "$dir/${nodeLayout.duties}"` : ''}
  for link in runtime release; do
    [ ! -L ${shellQuote(links)}"$node/$link" ] || printf '%s\\t%s\\t%s\\n' "$link" "$node" "$(readlink ${shellQuote(links)}"$node/$link")"
  done
  for name in ${files.join(' ')}; do text "tls/$name" "$node" "$dir/tls/$name"; done
done
`;
}

function parseFound(stdout: string): Pick<HostScanResult, 'records' | 'nodes'> {
  const lines = stdout.split('\n').map((line) => line.split('\t'));
  const of = (key: string) => lines.filter((fields) => fields[0] === key);
  const texts = (key: string) => new Map(of(key).map(([, name = '', value = '']) => [name, decoded(value)]));
  const launches = texts('launch');
  const configs = texts('config');
  const links = (key: string) => new Map(of(key).map(([, node = '', target = '']) => [node, nameOf(target)]));
  const [runtimes, releases] = [links('runtime'), links('release')];
  const nodes = of('node').map(([, nodeId = '']): ScannedNode => {
    const launch = launchedFrom(launches.get(nodeId));
    return {
      nodeId,
      config: tryParseJson(nodeConfigSchema, configs.get(nodeId)),
      duties: parseDuties(texts('duties').get(nodeId) ?? ''),
      tls: new Map(
        [...certificateFiles, ...keyFiles].flatMap((name) => {
          const text = texts(`tls/${name}`).get(nodeId);
          return text === undefined ? [] : [[name, text]];
        }),
      ),
      runtimeVersion: runtimes.get(nodeId) ?? launch.runtime,
      releaseVersion: releases.get(nodeId) ?? launch.release,
    };
  });
  return { records: texts('record'), nodes };
}

function decoded(base64: string): string {
  return Buffer.from(base64, 'base64').toString('utf8');
}

/** The versions are the names of the folders that contain the two files. */
function launchedFrom(text: string | undefined): { runtime: string | null; release: string | null } {
  const folderOf = (name: string) => new RegExp(`"${name}": "[^"]*/([^"/]+)/[^"/]+"`).exec(text ?? '')?.[1] ?? null;
  return { runtime: folderOf('runtime'), release: folderOf('release') };
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
