/** Derives operator actions from drills and faults, which stop nodes and move the leader without a separate operation. */
import { faultDescriptionOf } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { IncidentFacts } from '../../../contract/incidents/causes.ts';
import type { FaultView } from '../../../contract/model/model.ts';
import { periodEndingAt, periodsOverlap } from '../../../shared/periods.ts';
import type { AuditedOperation } from '../../state/audit/pure/shared-entry.ts';

type Act = IncidentFacts['acts'][number];

/** Keyed by the verb of a drill's step. */
const KIND_OF_STEP = { failover: 'failover', restart: 'nodeRestart' };
const KIND_OF_SIGNAL = { SIGTERM: 'nodeStop', SIGKILL: 'nodeKill' };

/** `moves`: the steps of the action's operation. `faults`: all faults of its cluster. */
export function subActionsOf(act: Act, moves: AuditedOperation['moves'], faults: readonly FaultView[]): Act[] {
  if (act.kind !== 'drillRun' && act.kind !== 'faultInject') return [];
  const ofSteps = moves.map(({ verb, startedAtUnixMs, endedAtUnixMs }) => ({
    ...act,
    kind: KIND_OF_STEP[verb],
    fromUnixMs: startedAtUnixMs,
    toUnixMs: endedAtUnixMs ?? act.toUnixMs,
  }));
  const ofFaults = faults.flatMap(({ kind: faultKind, nodes, injectedAtUnixMs, endedAtUnixMs, healsAtUnixMs }) => {
    if (faultKind === 'command') return [];
    const { signal } = faultDescriptionOf(faultKind);
    if (signal === undefined || !periodsOverlap(act, periodEndingAt(injectedAtUnixMs, 0))) return [];
    const kind = KIND_OF_SIGNAL[signal];
    const held = { ...act, kind, fromUnixMs: injectedAtUnixMs, toUnixMs: endedAtUnixMs ?? healsAtUnixMs };
    return nodes.flatMap(({ nodeId, state }) => (state === 'failed' ? [] : { ...held, nodeId }));
  });
  return [...ofSteps, ...ofFaults];
}
