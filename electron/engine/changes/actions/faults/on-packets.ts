/** The action for a packet fault between nodes. The kernel at the receiving end of each link applies the fault. */
import { pluralize, formatDuration, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type FaultOf,
  faultSchema,
  type KernelFault,
  type Link,
} from '../../../../../cluster-node/shared/contract/faults/fault.ts';
import type { PacketMatch } from '../../../../../cluster-node/shared/contract/faults/fault-traffic.ts';
import type { FaultLocation } from '../../../monitoring/faults/ledger.ts';
import type { FaultTraits } from '../../../monitoring/faults/pure/fault-state.ts';
import { partitionTitle } from '../../../monitoring/faults/pure/fault-title.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { availabilityAt, connectivityNow } from '../../../monitoring/status/connectivity.ts';
import { unreliableLinks } from '../../../monitoring/status/impairments.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import type { ActionKind, ActionOf, ActionDeps, FaultKind } from '../action-kind.ts';
import type { ConsequenceDraft } from '../draft.ts';
import type { FaultAccess } from '../fault-port.ts';
import { describeFaultExpiry } from '../inject.ts';
import { estimatedElectionMs, refusedConsequence, hostCommandPreview } from '../on-node.ts';
import { validateLinks } from './on-links.ts';
import { faultActionDefaults, injectAndVerifyFault } from './verify-fault.ts';
import {
  trafficFaultDescription,
  isSystemInstall,
  faultLayerNotes,
  rootRequiredMessage,
  faultEffectChecks,
  sourceAddressesOf,
  sshPortOf,
  faultSummaryOf,
} from './traffic.ts';

type Kind = Extract<KernelFault, { links: unknown }>['kind'];
type Order = ActionOf<Kind>;

function title(order: Order): string {
  return `${trafficFaultDescription(order).verb} ${pluralize(order.links.length, 'link')}`;
}

export const packetFaultAction: ActionKind<Order> & FaultKind<Kind> = {
  ...faultActionDefaults,
  title: (_, order) => title(order),
  words: (_, order) => ({ title: `${title(order)} for ${formatDuration(order.ttlMs)}`, tone: 'fault' }),
  consequence,
  nature: (fault, { members }) => natureOf(fault, members),
  run: inject,
};

/** TCP needs its acknowledgements, so a cut in one direction stops the messages of both. */
function bothRoutes(links: readonly Link[]): Link[] {
  const back = links.map(({ from, to }) => ({ from: to, to: from }));
  return [...links, ...back.filter((one) => !links.some(({ from, to }) => from === one.from && to === one.to))];
}

function natureOf(fault: FaultOf<Kind>, members: FaultLocation['members']): FaultTraits {
  const { kind, links } = fault;
  const lost = trafficFaultDescription(fault).loses(fault);
  const effect =
    lost === 'all' ? { links: bothRoutes(links) } : { links: [], impairs: { links, delayMs: 0, lossRatio: lost } };
  const title = `${partitionTitle(links, members, false)} (${faultSummaryOf(fault, 'kernel')})`;
  return { kind, pausesNodes: false, title, actsIn: 'kernel', ...effect };
}

/**
 * The receiving hosts that apply the fault, whether or not their nodes run. `held`: the request without links to
 * unreachable hosts.
 */
function receiversOf({ members, hosts }: ClusterStatus, order: Order) {
  const receivers = members.filter(({ memberSlot }) => order.links.some(({ to }) => to === memberSlot));
  const holders = receivers.filter(({ hostId }) => hosts.get(hostId)?.agentConnected);
  const links = order.links.filter(({ to }) => holders.some(({ memberSlot }) => memberSlot === to));
  return { holders, idle: receivers.filter((one) => !holders.includes(one)), held: { ...order, links } };
}

function sendersTo(holder: MemberStatus, { members }: ClusterStatus, links: readonly Link[]): MemberStatus[] {
  return members.filter(({ memberSlot }) =>
    links.some(({ from, to }) => from === memberSlot && to === holder.memberSlot),
  );
}

function consequence(status: ClusterStatus, order: Order): ConsequenceDraft {
  const flaw = isSystemInstall(status)
    ? validateLinks(status, order.links)
    : rootRequiredMessage(status, 'partitions and slow or lossy links can be injected');
  if (flaw !== null) return refusedConsequence(status, flaw);
  const { holders, idle, held } = receiversOf(status, order);
  const unheld = idle.map(({ name }) => `The host of ${name} cannot be reached, so packets to it are not affected.`);
  if (holders.length === 0) return refusedConsequence(status, unheld.join(' '));
  const { links: cut, impairs } = natureOf(held, status.members);
  const now = connectivityNow(status);
  const after = { ...now, cut: [...now.cut, ...cut], impairments: now.impairments.concat(impairs ?? []) };
  const unreliable = unreliableLinks(after.impairments, status.cluster);
  const { candidates } = availabilityAt({ ...now, cut: [...after.cut, ...unreliable] }, status.quorumSize);
  const mayLoseLeader = now.leader !== null && !candidates.includes(now.leader);
  return {
    refusals: [],
    warnings: [
      faultLayerNotes.kernel,
      ...(cut.length > held.links.length ? ['TCP needs both directions, so messages stop both ways.'] : []),
      ...(unreliable.length > 0
        ? ['Heartbeats may be delayed by lost packets, so this estimate treats these links as cut.']
        : []),
      ...(mayLoseLeader ? ['The leader needs these links for its quorum.'] : []),
      ...unheld,
    ],
    runs: holders.map((holder) => {
      const senders = formatList(sendersTo(holder, status, held.links).map(({ name }) => name));
      const rules = `rules that expire in ${formatDuration(order.ttlMs)}, for packets from ${senders}`;
      return hostCommandPreview(status, holder, `nft loads ${rules}: ${faultSummaryOf(order, 'kernel')}`);
    }),
    after: mayLoseLeader ? { ...after, leader: null } : after,
    interruptionMs: mayLoseLeader ? estimatedElectionMs(status) : 0,
    quorumBackMs:
      availabilityAt(now, status.quorumSize).candidates.length > 0 ? order.ttlMs + estimatedElectionMs(status) : null,
    undo: describeFaultExpiry(order.ttlMs),
    cutLinks: cut,
    actsIn: 'kernel',
  };
}

/** Throws FailureError if the rules would also match the packets of another link. */
async function aimAt(
  port: FaultAccess,
  holder: MemberStatus,
  { status, links }: { status: ClusterStatus; links: readonly Link[] },
): Promise<PacketMatch> {
  const seen = await Promise.all(
    status.members.map(async (member) => ({
      member,
      sources: [member.address, ...(await sourceAddressesOf(port, member.hostId, holder.address))],
    })),
  );
  const senders = sendersTo(holder, status, links);
  for (const { member, sources } of seen.filter((one) => one.member === holder || senders.includes(one.member))) {
    const twin = seen.find((other) => other.member !== member && other.sources.some((one) => sources.includes(one)));
    if (twin)
      throw new FailureError({
        kind: 'notInjected',
        message: `${member.name} and ${twin.member.name} send from the same address, so the kernel cannot tell their links apart.`,
        nextStep: 'Use a partition, or slow or lossy links, which are injected inside the node.',
      });
  }
  return {
    sshPort: sshPortOf(status, holder),
    senders: seen
      .filter(({ member }) => senders.includes(member))
      .map(({ member: { address, peerPort }, sources }) => ({ address, peerPort, sources })),
  };
}

async function inject({ nodes, faults }: ActionDeps, run: OperationRun, order: Order) {
  const { clusterId, ttlMs } = order;
  const status = nodes.status(clusterId);
  const { holders, held } = receiversOf(status, order);
  const nature = natureOf(held, status.members);
  const ownOf = async (holder: MemberStatus) =>
    [holder.nodeId, { aim: await aimAt(faults, holder, { status, links: held.links }) }] as const;
  return injectAndVerifyFault(faults, run, {
    clusterId,
    fault: faultSchema.parse(held),
    nature,
    ttlMs,
    holders,
    own: new Map(await Promise.all(holders.map(ownOf))),
    step: 'Load the rules with their deadline',
    proof: faultEffectChecks.kernel,
  });
}
