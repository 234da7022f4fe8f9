/** Reads a node's configuration and inspects its data folder, over SSH alone: the node need not run. */

import { nodeExitCodes } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import { dataDirOn, hostPlace } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { Hosts } from '../../hosts/registry/hosts.ts';
import type { Privileges } from '../../hosts/registry/privileges.ts';
import { sh } from '../../hosts/ssh/basics/shell-command.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';

/** `inspect` reports a damaged folder with these exit codes, too. */
const INSPECTED = [0, 1, nodeExitCodes.dataRefused];

/** Each function resolves with JSON, or rejects with the reason why it could not be read. */
export function nodeFiles(
  { hosts, privileges }: { readonly hosts: Hosts; readonly privileges: Privileges },
  cluster: StoredCluster,
  { hostId, nodeId, dataFolder }: StoredMember,
) {
  const place = hostPlace(cluster.place, '.');
  const node = place.node(nodeId);
  const run = async (words: readonly string[], expectedExitCodes: readonly number[]): Promise<unknown> => {
    const isSystem = cluster.place === 'system';
    const executor = await (isSystem ? privileges.root(hostId) : hosts.connection(hostId));
    const command = isSystem ? sh`${words}` : sh`cd "$HOME" && ${words}`;
    const { stdout, stderr } = await executor.exec(command, { expectedExitCodes });
    try {
      return JSON.parse(stdout);
    } catch (cause) {
      throw new Error(`\`${words.join(' ')}\` printed no JSON. ${stderr.slice(-300)}`.trim(), { cause });
    }
  };
  const program = [place.runtime(cluster.runtimeVersion), place.release(cluster.releaseVersion)];
  const data = dataFolder === null ? node.dataDir : dataDirOn(dataFolder, nodeId);
  return {
    configuration: () => run(['cat', node.config], [0]),
    inspection: () => run(['nice', ...program, 'inspect', '--data', data, '--json'], INSPECTED),
  };
}
