/** Drills and faults stop nodes and move the leader without an operation of that kind. The rules need these acts too. */
import type { Facts } from '../../../contract/causes.ts';
import type { FaultView, OperationStep } from '../../../contract/model.ts';
import { describeFault } from '../../../../cluster-node/contract/fault-kinds.ts';
import { endingAt, overlap } from './periods.ts';

type Act = Facts['acts'][number];
type Step = Pick<OperationStep, 'step' | 'startedAtUnixMs' | 'endedAtUnixMs'>;

/** The key is the verb of a drill's step, as in "3. restart follower". */
const KIND_OF_STEP: Readonly<Record<string, string>> = { failover: 'failover', restart: 'nodeRestart' };
const KIND_OF_SIGNAL = { SIGTERM: 'nodeStop', SIGKILL: 'nodeKill' };

/** `steps`: those of the act's operation. `faults`: all of its cluster. */
export function actsWithin(act: Act, steps: readonly Step[], faults: readonly FaultView[]): Act[] {
  if (act.kind !== 'drillRun' && act.kind !== 'faultInject') return [];
  const ofSteps = steps.flatMap(({ step, startedAtUnixMs, endedAtUnixMs }) => {
    const kind = KIND_OF_STEP[/^\d+\. (\w+)/.exec(step)?.[1] ?? ''];
    if (kind === undefined || startedAtUnixMs === null) return [];
    return { ...act, kind, fromUnixMs: startedAtUnixMs, toUnixMs: endedAtUnixMs ?? act.toUnixMs };
  });
  const ofFaults = faults.flatMap(({ kind: faultKind, nodes, injectedAtUnixMs, endedAtUnixMs, healsAtUnixMs }) => {
    const { signal } = describeFault(faultKind);
    if (signal === undefined || !overlap(act, endingAt(injectedAtUnixMs, 0))) return [];
    const kind = KIND_OF_SIGNAL[signal];
    const held = { ...act, kind, fromUnixMs: injectedAtUnixMs, toUnixMs: endedAtUnixMs ?? healsAtUnixMs };
    return nodes.flatMap(({ nodeId, state }) => (state === 'failed' ? [] : { ...held, nodeId }));
  });
  return [...ofSteps, ...ofFaults];
}
