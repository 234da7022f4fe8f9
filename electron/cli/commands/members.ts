/** `synod cluster add-node|remove-node|replace-node|move-node`: changes the members of a cluster, after a preview. */
import { type Command, Option } from 'commander';
import type { FleetSnapshot } from '../../contract/fleet.ts';
import type { MembersChange } from '../../contract/members.ts';
import type { ClusterView } from '../../contract/model.ts';
import { survived } from '../../contract/survival.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { parseFolder } from '../cluster-options.ts';
import { refuseOtherName } from '../consent.ts';
import { type GlobalOptions, printResult, UsageError, withEngine } from '../context.ts';
import { findHost } from '../find.ts';
import { describeOutcome, follow } from '../follow.ts';
import { observedCluster } from '../observed.ts';
import { resolveStateDir } from '../state-dir.ts';
import { confirmName } from '../terminal.ts';
import { tellFirst } from '../told-first.ts';
import { wholeNumber } from './lab.ts';
import { describeQuorum } from './plan-text.ts';

const HOW = `
Shows the steps and the effect on the quorum, then asks. In a script, it changes
nothing without --yes. After an interruption, the same command continues.
Exit codes: 0 done, 1 refused or failed, 2 only shown.`;

interface ChangeOptions {
  readonly yes?: boolean;
  readonly confirm?: string;
  readonly acceptOutage?: boolean;
  readonly why?: string;
}

interface NewNodeOptions extends ChangeOptions {
  readonly dataDir?: string;
  readonly peerPort?: number;
  readonly clientPort?: number;
}

export function addMemberCommands(program: Command, cluster: Command): void {
  const change = async (name: string, given: ChangeOptions, changeOf: (at: Named) => MembersChange) => {
    const options = program.opts<GlobalOptions>();
    await withEngine(resolveStateDir(options.state), async (client) => {
      const found = await observedCluster(client, name);
      await carryOut(client, changeOf({ fleet: await client.fleet.get(), cluster: found }), {
        options,
        given,
        cluster: found,
      });
    });
  };

  newNodeOptions(
    cluster
      .command('add-node')
      .argument('<cluster>')
      .argument('<host>')
      .description('add a node on another host; it votes once it has caught up'),
  ).action((name: string, host: string, given: NewNodeOptions) =>
    change(name, given, (at) => ({ kind: 'add', clusterId: at.cluster.clusterId, ...newNode(at.fleet, host, given) })),
  );

  changeOptions(
    cluster
      .command('remove-node')
      .argument('<cluster>')
      .argument('<node>', 'name or id of the node, or its host')
      .description('remove a node from the cluster, then delete its data'),
  ).action((name: string, node: string, given: ChangeOptions) =>
    change(name, given, (at) => ({ kind: 'remove', clusterId: at.cluster.clusterId, nodeId: nodeIdOf(at, node) })),
  );

  newNodeOptions(
    cluster
      .command('replace-node')
      .argument('<cluster>')
      .argument('<node>', 'name or id of the node, or its host, which may be dead')
      .argument('<host>', 'host for the new node; can be the same one if only the data is lost')
      .description('replace a node that is dead or has damaged data with a new one'),
    'on the same host that of the old node, otherwise the standard folder',
  )
    .addOption(new Option('--standard-data-dir', 'use the standard folder also on the same host').conflicts('dataDir'))
    .action((name: string, node: string, host: string, given: NewNodeOptions & { standardDataDir?: boolean }) =>
      change(name, given, (at) => ({
        kind: 'replace',
        clusterId: at.cluster.clusterId,
        nodeId: nodeIdOf(at, node),
        ...newNode(at.fleet, host, given),
        keepsDisk: given.standardDataDir !== true,
      })),
    );

  changeOptions(
    cluster
      .command('move-node')
      .argument('<cluster>')
      .argument('<node>', 'name or id of the node, or its host')
      .option('--data-dir <folder>', 'new data folder, for example on another disk (default: the standard folder)')
      .description("move a node's data to another folder; the node is stopped meanwhile"),
  ).action((name: string, node: string, given: ChangeOptions & { dataDir?: string }) =>
    change(name, given, (at) => ({
      kind: 'move',
      clusterId: at.cluster.clusterId,
      nodeId: nodeIdOf(at, node),
      dataFolder: folderOf(given.dataDir),
    })),
  );
}

interface Named {
  readonly fleet: FleetSnapshot;
  readonly cluster: ClusterView;
}

function changeOptions(command: Command): Command {
  return command
    .option('--yes', 'run without asking, even if writes stop or data is deleted')
    .option('--confirm <node>', 'with --yes: only if this is the node whose data is deleted')
    .addOption(new Option('--accept-outage', 'included in --yes').hideHelp())
    .option('--why <text>', 'the reason, for the audit')
    .addHelpText('after', HOW);
}

const USUAL_PORT =
  'default: the port of the old node if that is replaced on the same host, otherwise the port that all nodes share';

function newNodeOptions(command: Command, usualFolder = 'the standard folder'): Command {
  return changeOptions(command)
    .option('--data-dir <folder>', `folder for the data (default: ${usualFolder})`)
    .option('--peer-port <port>', USUAL_PORT, wholeNumber(1, 65535))
    .option('--client-port <port>', USUAL_PORT, wholeNumber(1, 65535));
}

function newNode(fleet: FleetSnapshot, host: string, given: NewNodeOptions) {
  return {
    hostId: findHost(fleet, host).hostId,
    dataFolder: folderOf(given.dataDir),
    peerPort: given.peerPort ?? null,
    clientPort: given.clientPort ?? null,
  };
}

function folderOf(text: string | undefined): string | null {
  return text === undefined ? null : parseFolder(text);
}

/** Also finds removed nodes whose files are still on their host. */
function nodeIdOf({ fleet, cluster }: Named, text: string): string {
  const all = [...cluster.nodes, ...cluster.leaving];
  const hostId = fleet.hosts.find((host) => host.name === text || host.hostId === text)?.hostId;
  const found = all.find((node) => node.nodeId === text || node.name === text || node.hostId === hostId);
  if (found) return found.nodeId;
  const hostOf = (node: { hostId: string }) => fleet.hosts.find((host) => host.hostId === node.hostId)?.name;
  const known = all.map((node) => `${node.name} (${hostOf(node)})`).join(', ');
  throw new UsageError(`no node "${text}" in ${cluster.name}. There are: ${known}.`);
}

async function carryOut(
  client: EngineClient,
  change: MembersChange,
  { options, given, cluster }: { options: GlobalOptions; given: ChangeOptions; cluster: ClusterView },
): Promise<void> {
  const changed =
    change.kind === 'add'
      ? undefined
      : [...cluster.nodes, ...cluster.leaving].find(({ nodeId }) => nodeId === change.nodeId);
  if (changed !== undefined) refuseOtherName(given, changed.name);
  else if (given.confirm !== undefined)
    throw new UsageError('--confirm names a node to delete, and add-node deletes none');
  const preview = await client.clusters.previewMembers(change);
  const deleted = change.kind === 'move' ? undefined : changed;
  const told = {
    options,
    isAgreed: given.yes === true,
    more: [...preview.quorums.map(describeQuorum), ...survived(preview).map((text) => `after  ${text}`)],
    ...(deleted && { ask: () => confirmName(`This deletes ${deleted.name} and its data.`, deleted.name) }),
  };
  if (!(await tellFirst(preview, told))) return;
  const { operationId } = await client.clusters.changeMembers({
    change,
    // The preview has shown both, so one confirmation covers them.
    confirmName: deleted?.name ?? null,
    acceptOutage: preview.stopsWrites,
    consent: preview.consent,
    why: given.why ?? null,
  });
  const operation = await follow(client, operationId);
  printResult(options, { ok: true, operation }, () => describeOutcome(operation));
}
