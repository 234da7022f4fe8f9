/**
 * Freezes a former source that has returned where its successor cannot reach it. It acts only while it sees both sides
 * accept writes, so a console whose record is out of date never freezes the only side that serves.
 */
import { CONSOLE_FREEZE } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { replacementAtStart } from '../../monitoring/status/pair-status.ts';
import { acceptsWrites } from '../../monitoring/status/successor.ts';
import { pairRoleOf } from '../../state/store/pure/pairs.ts';
import { generationOf } from '../../state/store/records.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import { findConflictingOperation } from '../runner/conflicts.ts';
import { logFreeze } from './log-freeze.ts';

const AGAIN_AFTER_MS = 5000;

export function monitorFormerSources(deps: ProvisioningDeps): void {
  const { store, agents, background, clock } = deps;
  /** Keyed by cluster. */
  const notBeforeUnixMs = new Map<string, number>();
  const inspect = (clusterId: string) => {
    if (clock() < (notBeforeUnixMs.get(clusterId) ?? 0) || dueFreezeOf(deps, clusterId) === null) return;
    notBeforeUnixMs.set(clusterId, Infinity);
    background.start('freeze a former source', () =>
      freeze(deps, clusterId).finally(() => notBeforeUnixMs.set(clusterId, clock() + AGAIN_AFTER_MS)),
    );
  };
  const onSample = ({ hostId }: { readonly hostId: string }) => {
    for (const { clusterId } of store.listMembersOnHost(hostId)) inspect(clusterId);
  };
  background.onStop(agents.listen({ onSample }));
}

async function freeze(deps: ProvisioningDeps, clusterId: string): Promise<void> {
  // Another console may have thawed the cluster on purpose.
  await deps.followRecord(clusterId);
  const due = dueFreezeOf(deps, clusterId);
  if (due === null || !(await logFreeze(deps, { clusterId, nodes: due.nodes }, CONSOLE_FREEZE))) return;
  const text = `was frozen by this console, because it accepted writes after ${due.successor} had replaced it`;
  deps.store.appendEvent({ clusterId, hostId: null, nodeId: null, subject: due.name, level: 'bad', text });
  // A failed attempt is repeated, so only the success has an entry.
  const action = { kind: 'clusterFreeze', title: `Freeze ${due.name}`, cluster: due.name, isUnordered: true };
  await deps.audit.act(action, () => `${due.name} ${text}.`, String);
}

/** null: the cluster must be left as it is. */
function dueFreezeOf({ store, nodes, operations }: ProvisioningDeps, clusterId: string) {
  const cluster = store.getCluster(clusterId);
  if (cluster === null || pairRoleOf(cluster) !== 'frozen') return null;
  const status = nodes.status(clusterId);
  const { successor } = status;
  const replacement = replacementAtStart(status);
  // Detaching has ended the watch, and allows a thaw.
  if (replacement === undefined || replacement.isDetached || status.behind) return null;
  if (successor?.state !== 'serves' || successor.keepsFrozen || !acceptsWrites(status)) return null;
  if (findConflictingOperation(operations, { cluster })) return null;
  // A later generation may have taken the way back.
  const reporting = status.members.filter(({ sample }) => sample);
  if (reporting.some(({ sample }) => (sample?.generation ?? 1) > generationOf(cluster))) return null;
  return { name: cluster.name, successor: successor.name, nodes: reporting };
}
