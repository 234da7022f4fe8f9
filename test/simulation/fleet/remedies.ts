/** Turns the remedies that the engine recommends into orders, as an operator who follows its hints does. */
import type { ClusterView, HostView } from '../../../electron/contract/model/model.ts';
import type { Remedy } from '../../../electron/contract/model/remedies.ts';
import { type Backup, recover, restore, restoreMoment, undoRestore } from './data-orders.ts';
import type { Order } from './order.ts';
import * as order from './orders.ts';
import { endMaintenance } from './setting-orders.ts';

export interface Situation {
  readonly cluster: ClusterView;
  readonly hosts: readonly HostView[];
  readonly backup: Backup;
}

/** Those that the cluster's status shows. */
export function remediesIn({ remedies, health, diagnoses, hasLostMajority }: ClusterView): Remedy[] {
  const shown = [{ remedies }, health, ...diagnoses].flatMap((one) => one.remedies ?? []);
  return hasLostMajority ? [...shown, { kind: 'recoverCluster' }] : shown;
}

/** null: it changes nothing, or simulated operators do not know it. */
export function orderFor(remedy: Remedy, { cluster, hosts, backup }: Situation): Order | null {
  const node = [...cluster.nodes, ...cluster.leaving].find(({ name }) => name === remedy.node);
  const host = remedy.host ?? hosts.find(({ hostId }) => hostId === node?.hostId)?.name;
  const { command } = remedy;
  const orders: Partial<Record<Remedy['kind'], Order | undefined | false>> = {
    applyPlan: order.apply,
    raiseQuota: order.setQuota(1024),
    showPlan: order.apply,
    abandonChange: order.abandon,
    destroyCluster: order.destroy,
    adoptCluster: order.adopt(remedy.authority),
    recoverCluster: recover(),
    restoreInPlace: restore(backup),
    undoRestore: undoRestore(remedy.generation ?? null),
    continueChange:
      command?.kind === 'recover'
        ? recover(command.without)
        : command?.kind === 'undoRestore'
          ? undoRestore(command.generation)
          : command?.revision === undefined
            ? restore(backup)
            : restoreMoment({ target: { kind: 'revision', revision: command.revision } }),
    rotateCertificates: order.rotate({}),
    replaceAuthority: order.rotate({ authority: true }),
    replaceLostAuthority: order.rotate({ authority: true }),
    continueAuthority: order.rotate({ authority: true }),
    finishAuthority: order.rotate({ finish: true }),
    startNode: node && order.onNode('nodeStart', node),
    restartNode: node && order.onNode('nodeRestart', node),
    restartCluster: order.restart,
    addNode: host !== undefined && order.addNode(host),
    endMaintenance: host !== undefined && endMaintenance(host),
    removeNode: node && order.removeNode(node),
    replaceNode: node && host !== undefined && order.replaceNode(node, host),
    moveNode: node && order.moveNode(node, remedy.folder ?? null),
  };
  return orders[remedy.kind] || null;
}
