/** All kinds of actions. To add one, write its schema in the contract, its file in this folder, and a line below. */

import type { Fault } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import {
  canActInLayer,
  faultDescriptionOf,
  type FaultKindName,
} from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { Action } from '../../../contract/changes/actions.ts';
import type { FaultLocation } from '../../monitoring/faults/ledger.ts';
import type { FaultTraits } from '../../monitoring/faults/pure/fault-state.ts';
import { abandonChangeAction } from './abandon.ts';
import type { ActionKind, ActionOf, FaultKind } from './action-kind.ts';
import { clientLimitAction, clientUnlimitAction } from './client-limit.ts';
import { alarmsDisarmAction } from './disarm.ts';
import { failoverAction } from './failover.ts';
import { clientFaultAction } from './faults/on-clients.ts';
import { linkFaultAction } from './faults/on-links.ts';
import { nodeFaultAction } from './faults/on-nodes.ts';
import { packetFaultAction } from './faults/on-packets.ts';
import { healAction, healAllAction } from './heal.ts';
import { nodeKillAction } from './node-kill.ts';
import { nodeStopAction } from './node-stop.ts';
import { partitionAction } from './partition.ts';
import { pauseAction } from './pause.ts';
import { nodeRestartAction } from './restart.ts';
import { nodeStartAction, nodesStartAction } from './start.ts';

/** The action kinds that have their own file. The action of every other fault is derived from its description. */
type OwnKind = Exclude<Action['kind'], FaultKindName> | 'partition' | 'pause';

/** In the order in which they are offered. */
export const actionKinds: {
  readonly [K in OwnKind]: ActionKind<ActionOf<K>> & (K extends Fault['kind'] ? FaultKind<K> : unknown);
} = {
  healAll: healAllAction,
  heal: healAction,
  nodesStart: nodesStartAction,
  alarmsDisarm: alarmsDisarmAction,
  clientLimit: clientLimitAction,
  clientUnlimit: clientUnlimitAction,
  failover: failoverAction,
  nodeStart: nodeStartAction,
  nodeRestart: nodeRestartAction,
  nodeStop: nodeStopAction,
  nodeKill: nodeKillAction,
  partition: partitionAction,
  pause: pauseAction,
  abandon: abandonChangeAction,
};

function hasOwnFile(kind: string): kind is OwnKind {
  return kind in actionKinds;
}

function named(kind: Action['kind']): unknown {
  if (hasOwnFile(kind)) return actionKinds[kind];
  const { on } = faultDescriptionOf(kind);
  if (on === 'links') return canActInLayer('kernel', kind) ? packetFaultAction : linkFaultAction;
  return on === 'clients' ? clientFaultAction : nodeFaultAction;
}

export function actionKindOf<A extends Action>(action: A): ActionKind<A> {
  return named(action.kind) as ActionKind<A>;
}

export function faultTraitsOf(fault: Fault, at: FaultLocation): FaultTraits {
  return (named(fault.kind) as FaultKind<Fault['kind']>).nature(fault, at);
}
