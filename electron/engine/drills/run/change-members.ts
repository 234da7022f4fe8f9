/**
 * A step that changes members. The change is an operation of its own, with the usual lock and audit entry. If the drill
 * ends early the change continues, because stopping halfway would leave the cluster a node short.
 */
import type { MembershipChange } from '../../../contract/changes/members.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { DrillActionOf } from '../file/actions.ts';
import { Ended } from '../file/verdict.ts';
import { type RunningDrill, waitUntil } from './running.ts';

/** Returns an error message if the host is not known. */
export function membersChangeOf(
  store: FleetStore,
  clusterId: string,
  { leaves, comesOn }: DrillActionOf<'members'>,
): MembershipChange | string {
  if (leaves !== null && comesOn === null) return { kind: 'remove', clusterId, nodeId: leaves.nodeId };
  const host = store.listHosts().find(({ name, hostId }) => name === comesOn || hostId === comesOn);
  if (host === undefined) return `there is no host "${comesOn}"; add it to the fleet first`;
  const coming = { clusterId, hostId: host.hostId, dataFolder: null, peerPort: null, clientPort: null };
  if (leaves === null) return { kind: 'add', ...coming };
  return { kind: 'replace', ...coming, nodeId: leaves.nodeId, keepsDisk: true };
}

export async function runDrillMembersChange(
  running: RunningDrill,
  move: DrillActionOf<'members'>,
  signal: AbortSignal,
): Promise<string> {
  const { port, order, drill, probe, watch } = running;
  const { leaves } = move;
  const change = membersChangeOf(port.store, order.clusterId, move);
  if (typeof change === 'string') throw new Ended('notInjected', change);
  watch.noteLeader();
  // A change of members may restart any node.
  running.foreignHeals.release();
  const why = `drill ${drill.name} (${running.operationId})`;
  const deletion = leaves ? [{ kind: 'deletion', subject: leaves.name } as const] : [];
  const risks = [...deletion, { kind: 'consequence' } as const];
  const { operationId } = await port.changeMembers({ order: change, risks, why, askedBy: running.operationId });
  await waitUntil(() => port.operations.get(operationId).endedAtUnixMs !== null, signal);
  probe.useNodes(await port.probedNodes(order.clusterId));
  const { failure, outcome } = port.operations.get(operationId);
  if (failure !== null) throw new FailureError({ ...failure, kind: 'membersNotChanged' });
  return outcome ?? '';
}
