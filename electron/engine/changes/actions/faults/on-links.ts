/** The action for a fault that impairs links without cutting them. The sender of each link applies the fault. */
import { pluralize, formatDuration } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type Fault,
  type FaultOf,
  faultName,
  faultSchema,
} from '../../../../../cluster-node/shared/contract/faults/fault.ts';
import type { LinkFaultDescription } from '../../../../../cluster-node/shared/contract/faults/fault-description.ts';
import {
  faultDescriptions,
  type FaultKindInLayer,
} from '../../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { FaultLocation } from '../../../monitoring/faults/ledger.ts';
import type { FaultTraits } from '../../../monitoring/faults/pure/fault-state.ts';
import { partitionTitle } from '../../../monitoring/faults/pure/fault-title.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { availabilityAt, connectivityNow } from '../../../monitoring/status/connectivity.ts';
import { type LinkImpairment, unreliableLinks } from '../../../monitoring/status/impairments.ts';
import type { ActionKind, ActionOf, FaultKind } from '../action-kind.ts';
import type { ConsequenceDraft } from '../draft.ts';
import { splitFaultTargets, whyCannotInject } from '../holders.ts';
import { describeFaultExpiry } from '../inject.ts';
import { estimatedElectionMs, refusedConsequence, hostCommandPreview } from '../on-node.ts';
import { faultActionDefaults, injectAndVerifyFault } from './verify-fault.ts';

type Kind = Exclude<Extract<Fault, { links: unknown }>['kind'], 'partition' | FaultKindInLayer<'kernel'>>;
type Order = ActionOf<Kind>;

function described({ kind }: FaultOf<Kind>): LinkFaultDescription {
  return faultDescriptions[kind];
}

function title(order: Order): string {
  return `${described(order).verb} ${pluralize(order.links.length, 'link')}`;
}

function impairmentOf(fault: FaultOf<Kind>): LinkImpairment {
  return { links: fault.links, ...described(fault).impairs(fault) };
}

export const linkFaultAction: ActionKind<Order> & FaultKind<Kind> = {
  ...faultActionDefaults,
  title: (_, order) => title(order),
  words: (_, order) => ({ title: `${title(order)} for ${formatDuration(order.ttlMs)}`, tone: 'fault' }),
  consequence,
  nature: (fault, { members }) => natureOf(fault, members),
  run: ({ nodes, faults }, run, order) => {
    const { clusterId, ttlMs } = order;
    const status = nodes.status(clusterId);
    const { holders } = sendersOf(status, order);
    const nature = natureOf(order, status.members);
    return injectAndVerifyFault(faults, run, {
      clusterId,
      fault: faultSchema.parse(order),
      nature,
      ttlMs,
      holders,
      step: 'Set the deadline and impair the links',
      proof: described(order).proof,
    });
  },
};

function sendersOf(status: ClusterStatus, { links }: Order) {
  return splitFaultTargets(
    status,
    status.members.filter(({ memberSlot }) => links.some(({ from }) => from === memberSlot)),
  );
}

function natureOf(fault: FaultOf<Kind>, members: FaultLocation['members']): FaultTraits {
  const title = `${partitionTitle(fault.links, members, false)} (${faultName(fault.kind)}, ${described(fault).figures(fault)})`;
  return { kind: fault.kind, links: [], pausesNodes: false, impairs: impairmentOf(fault), title };
}

/** null: the cluster has all these links. */
export function validateLinks({ members }: ClusterStatus, links: Order['links']): string | null {
  const strange = links
    .flatMap(({ from, to }) => [from, to])
    .find((slot) => !members.some((one) => one.memberSlot === slot));
  if (strange !== undefined) return `There is no member ${strange}.`;
  return links.some(({ from, to }) => from === to) ? 'A node has no link to itself.' : null;
}

function consequence(status: ClusterStatus, order: Order): ConsequenceDraft {
  const { links, ttlMs } = order;
  const { quorumSize, cluster } = status;
  const flaw = validateLinks(status, links);
  if (flaw !== null) return refusedConsequence(status, flaw);
  const { holders, idle } = sendersOf(status, order);
  const unheld = idle.map(
    (one) => `${one.name} ${whyCannotInject(status, one)} and cannot apply the fault to its outgoing messages.`,
  );
  if (holders.length === 0) return refusedConsequence(status, unheld.join(' '));
  const now = connectivityNow(status);
  const after = { ...now, impairments: [...now.impairments, impairmentOf(order)] };
  const unreliable = unreliableLinks(after.impairments, cluster);
  const leaderNeeds = (some: Order['links']) =>
    now.leader !== null &&
    !availabilityAt({ ...now, cut: [...now.cut, ...some] }, quorumSize).candidates.includes(now.leader);
  const mayLoseLeader = leaderNeeds(unreliable);
  const timeout = `the election timeout of ${cluster.electionTimeoutMs} ms`;
  return {
    refusals: [],
    warnings: [
      ...(leaderNeeds(links) ? ['The leader needs these links for its quorum, so writes take longer.'] : []),
      ...(unreliable.length > 0 ? [`Heartbeats may miss ${timeout}, so this estimate treats these links as cut.`] : []),
      ...unheld,
    ],
    runs: holders.map((member) =>
      hostCommandPreview(
        status,
        member,
        `${member.name} sets the fault to expire in ${formatDuration(ttlMs)}, then ${described(order).does} (${described(order).figures(order)})`,
      ),
    ),
    after: mayLoseLeader ? { ...after, leader: null } : after,
    interruptionMs: mayLoseLeader ? estimatedElectionMs(status) : 0,
    quorumBackMs: availabilityAt(now, quorumSize).candidates.length > 0 ? ttlMs + estimatedElectionMs(status) : null,
    undo: describeFaultExpiry(ttlMs),
    actsIn: 'node',
  };
}
