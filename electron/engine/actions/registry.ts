/** All kinds of actions. To add one, write its schema in the contract, its file in this folder, and a line below. */

import type { Fault } from '../../../cluster-node/contract/fault.ts';
import type { Action } from '../../contract/actions.ts';
import type { FoundAt } from '../faults/ledger.ts';
import type { FaultNature } from '../faults/pure/fault-state.ts';
import type { ActionKind, ActionOf, FaultKind } from './action-kind.ts';
import { clusterDestroy } from './destroy.ts';
import { failover } from './failover.ts';
import { crashLoop } from './faults/crash-loop.ts';
import { failingDisk } from './faults/failing-disk.ts';
import { fullDisk } from './faults/full-disk.ts';
import { kill } from './faults/kill.ts';
import { lossyLinks } from './faults/lossy-links.ts';
import { powerCut } from './faults/power-cut.ts';
import { slowDisk } from './faults/slow-disk.ts';
import { slowLinks } from './faults/slow-links.ts';
import { stalledDisk } from './faults/stalled-disk.ts';
import { starvedCpu } from './faults/starved-cpu.ts';
import { stop } from './faults/stop.ts';
import { heal, healAll } from './heal.ts';
import { nodeKill } from './node-kill.ts';
import { nodeStop } from './node-stop.ts';
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { nodeRestart } from './restart.ts';
import { nodeStart, nodesStart } from './start.ts';

/** In the order in which they are offered. */
export const actionKinds: {
  readonly [K in Action['kind']]: ActionKind<ActionOf<K>> & (K extends Fault['kind'] ? FaultKind<K> : unknown);
} = {
  healAll,
  heal,
  nodesStart,
  failover,
  nodeStart,
  nodeRestart,
  nodeStop,
  nodeKill,
  partition,
  pause,
  slowLinks,
  lossyLinks,
  slowDisk,
  stalledDisk,
  fullDisk,
  failingDisk,
  starvedCpu,
  stop,
  kill,
  crashLoop,
  powerCut,
  clusterDestroy,
};

export function kindOf<A extends Action>(action: A): ActionKind<A> {
  return actionKinds[action.kind] as unknown as ActionKind<A>;
}

export function natureOf(fault: Fault, at: FoundAt): FaultNature {
  return (actionKinds[fault.kind] as FaultKind<Fault['kind']>).nature(fault, at);
}
