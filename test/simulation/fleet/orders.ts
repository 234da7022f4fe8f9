/** The operator's commands, each as the command line gives it: the preview's calls, then the call that says yes. */
import { type ChangeOffer, type ChangeRequest, previewChange } from '../../../electron/contract/change-kinds.ts';
import type { CertificateRotationRequest } from '../../../electron/contract/model/certificates.ts';
import type { MembershipChange } from '../../../electron/contract/changes/members.ts';
import type { NodeView } from '../../../electron/contract/model/model.ts';
import type { AcceptedRisk } from './accepting.ts';
import {
  accepting,
  atCluster,
  differsBy,
  hostIdOf,
  type Order,
  type Preview,
  previewed,
  runAccepting,
  type Seat,
  type SeatAtCluster,
  unseen,
} from './order.ts';
import { CLUSTER } from './world.ts';

export type NamedNode = Pick<NodeView, 'nodeId' | 'name'>;

/** Slow heartbeats make idle time cheap. */
const TIMEOUTS = { heartbeatMs: 500, electionTimeoutMs: 1500 };

export function create(hosts: readonly string[]): Order {
  return {
    title: `create on ${hosts.join(', ')}`,
    hasEnded: worksOn(hosts),
    preview: (seat) =>
      seat.found === null
        ? unseen(seat.calls, { kind: 'clusterCreate', ...newCluster(seat, hosts) })
        : apply.preview(seat),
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
        : unseen(seat.calls, { kind: 'clusterRestoreAsNew', ...newCluster(seat, hosts), path }, CLUSTER);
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
  preview: atCluster(async ({ calls, clusterId, cluster }) => {
    const preview = await previewChange(calls, { kind: 'clusterApply', cluster: clusterId });
    return accepting(calls, { kind: 'clusterApply', cluster: cluster.name, plan: preview.hash }, preview);
  }),
};

/** Without a preview. The operator accepts an outage only if the status shows that the quorum needs every voter. */
function onStatus({ calls, cluster }: SeatAtCluster, request: ChangeRequest, others: AcceptedRisk[] = []): Preview {
  const { clusterId, generationNumber: generation, nodes, quorum } = cluster;
  const outage = quorum.voters - 1 < quorum.size;
  const members = nodes.map(({ nodeId }) => nodeId);
  const consent = generation === undefined ? undefined : { clusterId, generation, members, serving: [], outage };
  const stops: AcceptedRisk[] = outage ? [{ kind: 'interruption' }, { kind: 'outage' }] : [];
  const risks: AcceptedRisk[] = [{ kind: 'consequence' }, ...stops, ...others];
  return { outage, run: () => runAccepting(calls, request, { risks, consent }) };
}

export const upgrade: Order = { ...apply, title: 'upgrade', release: 2 };

/** A setting that restarts the nodes. */
export function configure(maxTxnOps: number): Order {
  return {
    title: `set max-txn-ops to ${maxTxnOps} and apply`,
    keepsWriting: true,
    hasEnded: (now, before) => differsBy({})(now, before) && now?.settings?.maxTxnOps === maxTxnOps,
    preview: atCluster((seat) => {
      // While no node answers, nobody can tell whether a lower limit refuses a client.
      const applying = onStatus(seat, { kind: 'clusterApply', cluster: seat.cluster.name }, [{ kind: 'lockout' }]);
      const run = async () => {
        await seat.calls.clusters.configure({ clusterId: seat.clusterId, ...TIMEOUTS, settings: { maxTxnOps } });
        return applying.run();
      };
      return { ...applying, run };
    }),
  };
}

/** If the apply is refused, the quota waits for the next one. */
export function setQuota(mebibytes: number): Order {
  return {
    title: `set the quota to ${mebibytes} MiB and apply`,
    savesSettings: true,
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
  preview: atCluster((seat) => onStatus(seat, { kind: 'clusterRestart', clusterId: seat.clusterId })),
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
      const isPaused = !order.finish && (order.authority || before?.keys?.replacement === 'paused');
      return (isPaused ? waitsForClients : differsBy({}))(now, before);
    },
    preview: atCluster((seat) =>
      onStatus(seat, { kind: 'certificatesRotate', clusterId: seat.clusterId, authority: false, ...order }, [
        { kind: 'deletion', subject: seat.cluster.name },
        ...(order.finish ? [{ kind: 'lockout' } as const] : []),
      ]),
    ),
  };
}

export function onNode(kind: 'nodeStart' | 'nodeStop' | 'nodeRestart' | 'nodeKill', node: NamedNode): Order {
  return {
    title: `${kind.slice('node'.length).toLowerCase()} ${node.name}`,
    keepsWriting: kind !== 'nodeKill',
    stops: kind === 'nodeStop' ? node.nodeId : undefined,
    hasEnded: differsBy({ down: Number(kind === 'nodeStop') }),
    preview: atCluster((seat) => previewed(seat.calls, { kind, clusterId: seat.clusterId, nodeId: node.nodeId })),
  };
}

export const startAll: Order = {
  title: 'start all nodes',
  preview: atCluster((seat) =>
    previewed(seat.calls, {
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
    preview: atCluster((seat) => previewed(seat.calls, { kind: 'failover', clusterId: seat.clusterId, target })),
  };
}

/** What the console offers needs no order of its own here. Only the action knows how it ends. */
export function offered({ title, request }: ChangeOffer): Order {
  return {
    title,
    offered: request.kind,
    hasEnded: (now) => now?.unfinished.length === 0,
    preview: atCluster(({ calls }) => previewed(calls, request)),
  };
}

export const abandon: Order = {
  title: 'abandon',
  preview: atCluster((seat) => previewed(seat.calls, { kind: 'abandon', clusterId: seat.clusterId })),
};

export const destroy: Order = {
  title: 'destroy',
  hasEnded: (now) => now === null,
  preview: atCluster(async (seat) => {
    return {
      ...(await previewed(seat.calls, { kind: 'clusterDestroy', clusterId: seat.clusterId })),
      outage: true,
      loss: 'cluster',
    };
  }),
};

/** The operator gives up data that was set aside on a node that leaves. */
async function previewMembers({ calls }: SeatAtCluster, change: MembershipChange) {
  const request = { kind: 'membersChange', change } as const;
  return accepting(calls, request, await previewChange(calls, request), ['downgrade']);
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
      return previewMembers(seat, { kind: 'add', ...newNode(seat, host) });
    }),
  };
}

export function removeNode({ name, nodeId }: NamedNode): Order {
  return {
    title: `remove ${name}`,
    keepsWriting: true,
    hasEnded: differsBy({ voters: -1 }),
    preview: atCluster((seat) => previewMembers(seat, { kind: 'remove', clusterId: seat.clusterId, nodeId })),
  };
}

export function replaceNode({ name, nodeId }: NamedNode, host: string): Order {
  return {
    title: `replace ${name} on ${host}`,
    keepsWriting: true,
    preview: atCluster((seat) => previewMembers(seat, { kind: 'replace', nodeId, ...newNode(seat, host) })),
  };
}

export function moveNode({ name, nodeId }: NamedNode, dataFolder: string | null): Order {
  return {
    title: `move ${name} to ${dataFolder ?? 'its usual folder'}`,
    keepsWriting: true,
    preview: atCluster((seat) => previewMembers(seat, { kind: 'move', clusterId: seat.clusterId, nodeId, dataFolder })),
  };
}

export const look: Order = {
  title: 'look',
  preview: atCluster(async ({ calls, clusterId }) => {
    await calls.clusters.shared({ clusterId });
    await calls.restores.setAside({ clusterId });
    await previewChange(calls, { kind: 'clusterApply', cluster: clusterId });
    return { run: async () => null };
  }),
};

/** `authority`: the fingerprint of a new CA. */
export const adopt = (authority: string | null = null, cluster = CLUSTER): Order => ({
  title: authority === null ? 'adopt' : `adopt with ${authority}`,
  preview: async ({ calls, hosts }) => {
    const request = { hostIds: hosts.map(({ hostId }) => hostId), cluster, authority };
    const { digest } = await calls.clusters.previewAdoption(request);
    return { run: () => calls.clusters.adopt({ ...request, digest }).then(() => null) };
  },
});
