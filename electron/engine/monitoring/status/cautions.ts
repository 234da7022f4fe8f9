/** Conditions that will cause problems later, although the nodes are healthy now. Pure. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { smartTimerUnitsOf } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { HealthCaution } from '../../../contract/model/diagnoses.ts';
import { type Advice, advice, remediesOf, adviceText } from '../../state/failures/pure/advice.ts';
import { type ClusterStatus, hostNameOf } from './cluster-status.ts';
import type { MemberStatus } from './member-status.ts';

type End = 'logout' | 'reboot';

const effects: Readonly<Record<End, readonly [one: string, many: string]>> = {
  logout: [
    "stops when its user's last login session closes, which may be this console's session",
    "stop when their users' last login sessions close, which may be this console's sessions",
  ],
  reboot: ['stays down after a reboot', 'stay down after a reboot'],
};

/** Nodes with the same risk and remedy share one caution. */
export function cautionsOf(status: ClusterStatus): HealthCaution[] {
  if (status.cluster.lifecycle === 'destroying') return [];
  return (['logout', 'reboot'] as const).flatMap((end) => {
    const ending = status.members.filter(({ observation }) => observation?.service.endsAt === end);
    const groups = Map.groupBy(ending, (member) => adviceText(remedyFor(status, member, end)));
    return [...groups].map(([nextStep, members]): HealthCaution => {
      const hosts = formatList([...new Set(members.map((member) => hostNameOf(status, member)))]);
      return {
        kind: end === 'logout' ? 'endsAtLogout' : 'downAfterReboot',
        nodeIds: members.map(({ nodeId }) => nodeId),
        cause: `${formatList(members.map(({ name }) => name))} on ${hosts} ${effects[end][members.length === 1 ? 0 : 1]}.`,
        nextStep,
        ...remediesOf(members.slice(0, 1).map((member) => remedyFor(status, member, end))),
      };
    });
  });
}

export function driveCautions({ cluster, members, hosts }: ClusterStatus): HealthCaution[] {
  return members
    .filter(({ sample }) => sample?.host.smart.isOverdue)
    .map(({ nodeId, hostId }) => ({
      kind: 'drivesUnread',
      nodeIds: [nodeId],
      cause: `The timer on ${hosts.get(hostId)?.name ?? hostId} no longer reads the drives, so a failing drive raises no alert.`,
      nextStep: `Apply the plan. If the plan is empty, see \`journalctl -u ${smartTimerUnitsOf(nodeId).name}\` on that host.`,
      remedies: [{ kind: 'applyPlan', cluster: cluster.name }],
    }));
}

function remedyFor({ cluster, hosts }: ClusterStatus, { hostId }: MemberStatus, end: End): Advice {
  const apply = { kind: 'applyPlan', cluster: cluster.name } as const;
  if (cluster.place === 'system') return advice('Apply the plan, which enables the unit again.', apply);
  const { user = 'USER', serviceManager } = hosts.get(hostId)?.facts ?? {};
  if (serviceManager === 'none') return advice('The host has no systemd. Install cron, then apply the plan.', apply);
  const linger = `lingering for the login user (\`loginctl enable-linger ${user}\` as root)`;
  const text =
    end === 'logout'
      ? `Enable ${linger}, then apply the plan. If the plan is empty, restart the node.`
      : `Apply the plan. If the plan is empty, first install cron, or enable ${linger}.`;
  return advice(text, apply);
}
