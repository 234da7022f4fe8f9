/** The operator's commands, each as the command line gives it: the preview's calls, then the call that says yes. */
import type { Action, AvailableAction } from '../../../electron/contract/changes/actions.ts';
import type { CertificateRotationRequest } from '../../../electron/contract/model/certificates.ts';
import { consentToRestarts } from '../../../electron/contract/changes/consent.ts';
import type { MembershipChange } from '../../../electron/contract/changes/members.ts';
import type { NodeView } from '../../../electron/contract/model/model.ts';
import { atCluster, differsBy, hostIdOf, type Order, type Preview, type Seat, type SeatAtCluster } from './order.ts';
import { CLUSTER } from './world.ts';

export type NamedNode = Pick<NodeView, 'nodeId' | 'name'>;

/** Slow heartbeats make idle time cheap. */
const TIMEOUTS = { heartbeatMs: 500, electionTimeoutMs: 1500 };
const why = null;

export function create(hosts: readonly string[]): Order {
  return {
    title: `create on ${hosts.join(', ')}`,
    hasEnded: worksOn(hosts),
    preview: (seat) =>
      seat.found === null ? { run: () => seat.calls.clusters.create(newCluster(seat, hosts)) } : apply.preview(seat),
  };
}

export function restoreAsNew(hosts: readonly string[], path: string): Order {
  let isComplete = false;
  return {
    title: `restore the backup as a new cluster on ${hosts.join(', ')}`,
    hasEnded: worksOn(hosts),
    preview(seat) {
      // From then on its name is taken.
      isComplete ||= seat.found?.lifecycle === 'provisioned';
      return isComplete
        ? apply.preview(seat)
        : { run: () => seat.calls.backups.restore({ ...newCluster(seat, hosts), path }) };
    },
  };
}

function newCluster(seat: Seat, hosts: readonly string[]) {
  const hostIds = hosts.map((name) => hostIdOf(seat, name));
  return { name: CLUSTER, hostIds, peerPort: null, clientPort: null, timeouts: TIMEOUTS };
}

function worksOn(hosts: readonly string[]): NonNullable<Order['hasEnded']> {
  return (now) => now?.unfinished.length === 0 && now.quorum.working === hosts.length;
}

export const apply: Order = {
  title: 'apply',
  keepsWriting: true,
  preview: atCluster(async ({ calls, cluster, clusterId }) => {
    const { refusals, remedies, hash: plan, stopsWrites } = await calls.clusters.plan({ clusterId });
    const consent = consentToRestarts(cluster, { stopsWrites });
    return {
      refusals,
      remedies,
      outage: consent?.outage,
      run: () => calls.clusters.apply({ name: CLUSTER, plan, why, consent }),
    };
  }),
};

export const upgrade: Order = { ...apply, title: 'upgrade', release: 2 };

/** A setting that restarts the nodes. */
export function configure(maxTxnOps: number): Order {
  return {
    title: `set max-txn-ops to ${maxTxnOps} and apply`,
    keepsWriting: true,
    hasEnded: (now, before) => differsBy({})(now, before) && now?.settings?.maxTxnOps === maxTxnOps,
    preview: atCluster(({ calls, cluster, clusterId }) => {
      const consent = consentToRestarts(cluster);
      const run = async () => {
        await calls.clusters.configure({ clusterId, ...TIMEOUTS, settings: { maxTxnOps } });
        return calls.clusters.apply({ name: CLUSTER, plan: null, why, consent });
      };
      return { outage: consent?.outage, run };
    }),
  };
}

/** If the apply is refused, the quota waits for the next one. */
export function setQuota(mebibytes: number): Order {
  return {
    title: `set the quota to ${mebibytes} MiB and apply`,
    preview: atCluster(async (seat) => {
      const settings = { quotaBytes: mebibytes << 20 };
      await seat.calls.clusters.configure({ clusterId: seat.clusterId, ...TIMEOUTS, settings });
      return apply.preview(seat);
    }),
  };
}

export const restart: Order = {
  title: 'restart',
  keepsWriting: true,
  preview: atCluster(({ calls, cluster, clusterId }) => {
    const consent = consentToRestarts(cluster);
    return { outage: consent?.outage, run: () => calls.clusters.restart({ clusterId, why, consent }) };
  }),
};

/** Two CAs are trusted until the operator finishes the replacement. */
const waitsForClients: NonNullable<Order['hasEnded']> = (now) =>
  now?.unfinished.length === 1 && now.quorum.working === now.quorum.voters;

export function rotate(order: Partial<CertificateRotationRequest>): Order {
  return {
    title: `rotate certificates ${Object.keys(order).join(', ')}`.trim(),
    renewsClients: true,
    keepsWriting: true,
    hasEnded(now, before) {
      const holds = order.hold || (order.authority && before?.keys?.authorityKey === 'missing');
      return (holds ? waitsForClients : differsBy({}))(now, before);
    },
    preview: atCluster(({ calls, cluster, clusterId }) => {
      const consent = consentToRestarts(cluster);
      const request = { clusterId, authority: false, hold: false, confirmName: CLUSTER, why, consent, ...order };
      return { outage: consent?.outage, run: () => calls.clusters.rotateCertificates(request) };
    }),
  };
}

async function previewAction({ calls }: SeatAtCluster, action: Action): Promise<Preview> {
  const { refusals, remedies, consent } = await calls.actions.preview(action);
  return { refusals, remedies, outage: consent?.outage, run: () => calls.actions.run({ ...action, consent }) };
}

export function onNode(kind: 'nodeStart' | 'nodeStop' | 'nodeRestart' | 'nodeKill', node: NamedNode): Order {
  return {
    title: `${kind.slice('node'.length).toLowerCase()} ${node.name}`,
    keepsWriting: kind !== 'nodeKill',
    stops: kind === 'nodeStop' ? node.nodeId : undefined,
    hasEnded: differsBy({ down: Number(kind === 'nodeStop') }),
    preview: atCluster((seat) => previewAction(seat, { kind, clusterId: seat.clusterId, nodeId: node.nodeId })),
  };
}

export const startAll: Order = {
  title: 'start all nodes',
  preview: atCluster((seat) =>
    previewAction(seat, {
      kind: 'nodesStart',
      clusterId: seat.clusterId,
      nodeIds: seat.cluster.nodes.map(({ nodeId }) => nodeId),
    }),
  ),
};

export function failover({ name, nodeId: target }: NamedNode): Order {
  return {
    title: `move the leader to ${name}`,
    keepsWriting: true,
    preview: atCluster((seat) => previewAction(seat, { kind: 'failover', clusterId: seat.clusterId, target })),
  };
}

/** What the console offers needs no order of its own here. Only the action knows how it ends. */
export function offered({ title, action }: AvailableAction): Order {
  return {
    title,
    offered: action.kind,
    hasEnded: (now) => now?.unfinished.length === 0,
    preview: atCluster((seat) => previewAction(seat, action)),
  };
}

export const abandon: Order = {
  title: 'abandon',
  preview: atCluster((seat) => previewAction(seat, { kind: 'abandon', clusterId: seat.clusterId })),
};

export const destroy: Order = {
  title: 'destroy',
  hasEnded: (now) => now === null,
  preview: atCluster(async (seat) => {
    const action = { kind: 'clusterDestroy', clusterId: seat.clusterId, confirmName: CLUSTER } as const;
    return { ...(await previewAction(seat, action)), outage: true, loss: 'cluster' };
  }),
};

async function previewMembers({ calls }: SeatAtCluster, change: MembershipChange, confirmName: string | null) {
  const { refusals, remedies, consent, stopsWrites } = await calls.clusters.previewMembers(change);
  const run = () => calls.clusters.changeMembers({ change, confirmName, acceptOutage: stopsWrites, consent, why });
  return { refusals, remedies, outage: stopsWrites, run };
}

function newNode(seat: SeatAtCluster, host: string) {
  return {
    clusterId: seat.clusterId,
    hostId: hostIdOf(seat, host),
    dataFolder: null,
    peerPort: null,
    clientPort: null,
  };
}

export function addNode(host: string): Order {
  let hadNode: boolean | undefined;
  return {
    title: `add a node on ${host}`,
    keepsWriting: true,
    hasEnded: (now, before) => differsBy({ voters: hadNode ? 0 : 1 })(now, before),
    preview: atCluster((seat) => {
      hadNode ??= seat.cluster.nodes.some(({ hostId }) => hostId === hostIdOf(seat, host));
      return previewMembers(seat, { kind: 'add', ...newNode(seat, host) }, null);
    }),
  };
}

export function removeNode({ name, nodeId }: NamedNode): Order {
  return {
    title: `remove ${name}`,
    keepsWriting: true,
    hasEnded: differsBy({ voters: -1 }),
    preview: atCluster((seat) => previewMembers(seat, { kind: 'remove', clusterId: seat.clusterId, nodeId }, name)),
  };
}

export function replaceNode({ name, nodeId }: NamedNode, host: string): Order {
  return {
    title: `replace ${name} on ${host}`,
    keepsWriting: true,
    preview: atCluster((seat) => previewMembers(seat, { kind: 'replace', nodeId, ...newNode(seat, host) }, name)),
  };
}

export function moveNode({ name, nodeId }: NamedNode, dataFolder: string | null): Order {
  return {
    title: `move ${name} to ${dataFolder ?? 'its usual folder'}`,
    keepsWriting: true,
    preview: atCluster((seat) =>
      previewMembers(seat, { kind: 'move', clusterId: seat.clusterId, nodeId, dataFolder }, null),
    ),
  };
}

export const look: Order = {
  title: 'look',
  preview: atCluster(async ({ calls, clusterId }) => {
    await calls.clusters.shared({ clusterId });
    await calls.restores.setAside({ clusterId });
    await calls.clusters.plan({ clusterId });
    return { run: async () => null };
  }),
};

/** `authority`: the fingerprint of a new CA. */
export const adopt = (authority: string | null = null): Order => ({
  title: authority === null ? 'adopt' : `adopt with ${authority}`,
  preview: async ({ calls, hosts }) => {
    const request = { hostIds: hosts.map(({ hostId }) => hostId), cluster: CLUSTER, authority };
    const { digest } = await calls.clusters.previewAdoption(request);
    return { run: () => calls.clusters.adopt({ ...request, digest }).then(() => null) };
  },
});
