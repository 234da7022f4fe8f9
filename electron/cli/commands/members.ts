/** Changes the members of a cluster, after a preview. */
import { previewChange } from '../../contract/change-kinds.ts';
import type { FleetSnapshot } from '../../contract/fleet.ts';
import { type MembershipChange, warningsDuringChange } from '../../contract/changes/members.ts';
import type { ClusterView } from '../../contract/model/model.ts';
import { describeToleratedLosses } from '../../contract/model/survival.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { parseDataDirOption } from '../parsing/cluster-options.ts';
import { defineCommand, type CommandArgs, type OptionValues } from '../parsing/command.ts';
import { makeChange } from '../running/change.ts';
import { checkConfirmedName } from '../running/consent.ts';
import { UsageError } from '../printing/errors.ts';
import { findHost } from '../parsing/find.ts';
import { printOperationOutcome } from '../running/follow.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import {
  portOption,
  auditReasonOption,
  lockoutOption,
  nodeLossOption,
  outageOption,
  unsafeDiskOption,
  yesOption,
} from '../parsing/options.ts';
import { withdrawNotes } from '../printing/report.ts';
import { describeQuorum } from './plan-text.ts';

const notes = `
The command shows the steps and their effect on the quorum, then asks for confirmation.
--yes also agrees to delete a node's data. If the command is interrupted, run it again.
Exit codes: 1 the change was refused or failed; 2 you did not confirm, so nothing was changed.`;
const node = 'name, ID or host of the node';
const changeOptions = {
  ...yesOption,
  '--confirm <node>':
    'safety check: fail unless the node being removed, replaced or moved has this name (does not imply --yes)',
  ...outageOption,
  ...auditReasonOption,
};
const newNodeOptions = {
  '--data-dir <dir>':
    'data directory for the node (default: a directory under ~/.synod, or under /var/lib/synod if the cluster was created with --place system)',
  ...unsafeDiskOption,
  '--peer-port <port>': portOption('peer port of the new node (default: same as the other nodes)'),
  '--client-port <port>': portOption('client port of the new node (default: same as the other nodes)'),
  ...changeOptions,
};

export const memberCommands = [
  defineCommand('cluster add-node <cluster> <host>', {
    about: 'add a node, which becomes a voter once it has caught up',
    options: newNodeOptions,
    notes,
    run: (given, client) => changeMembers(given, client, (at) => ({ kind: 'add', ...newNode(at, given) })),
  }),
  defineCommand('cluster remove-node <cluster> <node>', {
    about: 'remove a node, then delete its data',
    args: { node },
    options: { ...changeOptions, ...nodeLossOption },
    notes,
    run: (given, client) => changeMembers(given, client, (at) => ({ kind: 'remove', ...oldNode(at, given.node) })),
  }),
  defineCommand('cluster replace-node <cluster> <node> <host>', {
    about: 'replace a node that is dead or has damaged data',
    args: {
      node,
      host: "host for the new node; if this is the old node's host, the new node reuses its ports and data directory by default",
    },
    options: {
      ...newNodeOptions,
      ...nodeLossOption,
      ...lockoutOption,
      '--standard-data-dir': {
        about:
          "store the new node's data under ~/.synod or /var/lib/synod (see --data-dir), even if the old node used a custom directory",
        conflicts: ['dataDir'],
      },
    },
    notes,
    run: (given, client) =>
      changeMembers(given, client, (at) => ({
        kind: 'replace',
        ...oldNode(at, given.node),
        ...newNode(at, given),
        keepsDisk: !given.standardDataDir,
      })),
  }),
  defineCommand('cluster move-node <cluster> <node>', {
    about: "move a node's data to another directory; the node is stopped during the move",
    args: { node },
    options: { '--data-dir <dir>': newNodeOptions['--data-dir <dir>'], ...unsafeDiskOption, ...changeOptions },
    notes,
    run: (given, client) =>
      changeMembers(given, client, (at) => ({ kind: 'move', ...oldNode(at, given.node), ...dataPlaceOf(given) })),
  }),
];

interface Named {
  readonly fleet: FleetSnapshot;
  readonly cluster: ClusterView;
}

const dataPlaceOf = ({ dataDir, allowUnsafeDisk }: OptionValues<typeof newNodeOptions>) => ({
  dataFolder: dataDir === undefined ? null : parseDataDirOption(dataDir),
  allowUnsafeDisk,
});

function newNode(
  { fleet, cluster: { clusterId } }: Named,
  given: OptionValues<typeof newNodeOptions> & { host: string },
) {
  const { host, peerPort = null, clientPort = null } = given;
  return { clusterId, hostId: findHost(fleet, host).hostId, ...dataPlaceOf(given), peerPort, clientPort };
}

/** Also finds removed nodes whose files are still on their host. */
function oldNode({ fleet, cluster }: Named, text: string) {
  const all = [...cluster.nodes, ...cluster.leaving];
  const hostId = fleet.hosts.find((host) => host.name === text || host.hostId === text)?.hostId;
  const found = all.find((node) => node.nodeId === text || node.name === text || node.hostId === hostId);
  if (found) return { clusterId: cluster.clusterId, nodeId: found.nodeId };
  const hostOf = (node: { hostId: string }) => fleet.hosts.find((host) => host.hostId === node.hostId)?.name;
  const known = all.map((node) => `${node.name} (${hostOf(node)})`).join(', ');
  throw new UsageError(`no node "${text}" in ${cluster.name}. Available nodes: ${known}.`);
}

async function changeMembers(
  given: CommandArgs<typeof changeOptions> & { cluster: string },
  client: EngineClient,
  changeOf: (at: Named) => MembershipChange,
): Promise<void> {
  const cluster = await awaitObservedCluster(client, given.cluster);
  const change = changeOf({ fleet: await client.fleet.get(), cluster });
  const changed = [...cluster.nodes, ...cluster.leaving].find(
    (one) => 'nodeId' in change && one.nodeId === change.nodeId,
  );
  if (changed !== undefined) checkConfirmedName(given, changed.name);
  else if (given.confirm !== undefined)
    throw new UsageError('--confirm names a node to delete, but add-node does not delete any node');
  const request = { kind: 'membersChange', change } as const;
  const preview = await previewChange(client, request);
  const after = describeToleratedLosses(preview).map((text) => `after  ${text}`);
  const previewLines = [...preview.quorums.map(describeQuorum), ...after];
  const { operation } = await makeChange(given, client, { request, preview, previewLines });
  withdrawNotes(warningsDuringChange(preview.quorums, changed?.name));
  printOperationOutcome(given, operation);
}
