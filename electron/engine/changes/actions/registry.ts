/** All kinds of actions. To add one, write its schema in the contract, its file in this folder, and a line below. */

import type { Fault } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import {
  canActIn,
  describeFault,
  type FaultKindName,
} from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { Action } from '../../../contract/actions.ts';
import type { FoundAt } from '../../monitoring/faults/ledger.ts';
import type { FaultNature } from '../../monitoring/faults/pure/fault-state.ts';
import { abandon } from './abandon.ts';
import type { ActionKind, ActionOf, FaultKind } from './action-kind.ts';
import { clientLimit, clientUnlimit } from './client-limit.ts';
import { clusterDestroy } from './destroy.ts';
import { alarmsDisarm } from './disarm.ts';
import { failover } from './failover.ts';
import { faultOnClients } from './faults/on-clients.ts';
import { faultOnLinks } from './faults/on-links.ts';
import { faultOnNodes } from './faults/on-nodes.ts';
import { faultOnPackets } from './faults/on-packets.ts';
import { heal, healAll } from './heal.ts';
import { nodeKill } from './node-kill.ts';
import { nodeStop } from './node-stop.ts';
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { nodeRestart } from './restart.ts';
import { nodeStart, nodesStart } from './start.ts';

/** These have a file of their own. Every other fault gets its action from its description. */
type OwnKind = Exclude<Action['kind'], FaultKindName> | 'partition' | 'pause';

/** In the order in which they are offered. */
export const actionKinds: {
  readonly [K in OwnKind]: ActionKind<ActionOf<K>> & (K extends Fault['kind'] ? FaultKind<K> : unknown);
} = {
  healAll,
  heal,
  nodesStart,
  alarmsDisarm,
  clientLimit,
  clientUnlimit,
  failover,
  nodeStart,
  nodeRestart,
  nodeStop,
  nodeKill,
  partition,
  pause,
  abandon,
  clusterDestroy,
};

function hasOwnFile(kind: string): kind is OwnKind {
  return kind in actionKinds;
}

function named(kind: Action['kind']): unknown {
  if (hasOwnFile(kind)) return actionKinds[kind];
  const { on } = describeFault(kind);
  if (on === 'links') return canActIn('kernel', kind) ? faultOnPackets : faultOnLinks;
  return on === 'clients' ? faultOnClients : faultOnNodes;
}

export function kindOf<A extends Action>(action: A): ActionKind<A> {
  return named(action.kind) as ActionKind<A>;
}

export function natureOf(fault: Fault, at: FoundAt): FaultNature {
  return (named(fault.kind) as FaultKind<Fault['kind']>).nature(fault, at);
}
