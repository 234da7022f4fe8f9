/** Faults of processes and disks: choose the kind, then click the nodes that get it. */
import { useState } from 'react';
import { faultTitle, USUAL_PAUSE_MS } from '../../../../cluster-node/contract/fault.ts';
import { describeFault, faultTtl } from '../../../../cluster-node/contract/fault-kinds.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { findTargetsIn, labelTargets } from '../../../../electron/contract/targets.ts';
import { ask } from '../../../actions/requests.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { SelectField } from '../../../ui/field.tsx';
import { actionOf, type FaultChoice, FaultChoiceFields } from './fault-choice.tsx';

const durations = [
  { value: '5000', label: '5 seconds' },
  { value: '10000', label: '10 seconds' },
  { value: '15000', label: '15 seconds' },
  { value: '60000', label: '1 minute' },
  { value: '300000', label: '5 minutes' },
];

export function NodeFaults({ cluster }: { cluster: ClusterView }) {
  const [duration, setDuration] = useState(String(USUAL_PAUSE_MS));
  const [choice, setChoice] = useState<FaultChoice>({ kind: 'pause', texts: {} });
  const { on, about } = describeFault(choice.kind);
  const names = cluster.nodes.map(({ name }) => name);
  const targets =
    on === 'cluster'
      ? ['all']
      : on === 'node'
        ? names
        : [...names, ...labelTargets(cluster.nodes), 'minority', 'majority', 'all'];
  const actionOn = (target: string) => {
    const found = findTargetsIn(cluster, target);
    if (typeof found === 'string') return null;
    const nodeIds = found.map(({ nodeId }) => nodeId);
    return actionOf(choice, { clusterId: cluster.clusterId, ttlMs: Number(duration), nodeIds, nodeId: nodeIds[0] });
  };
  return (
    <Card title="Disturb nodes" aside={about} testId="node-faults">
      <div className="flex flex-wrap items-start gap-4">
        <FaultChoiceFields choice={choice} onChange={setChoice} />
        <SelectField
          label={faultTtl.label}
          options={durations}
          value={duration}
          onChange={(event) => setDuration(event.target.value)}
          className="w-40"
        />
        <fieldset className="flex flex-wrap gap-1.5">
          <legend className="mb-1 text-xs font-medium text-dim">Inject into</legend>
          {targets.map((target) => {
            const action = actionOn(target);
            return (
              <Button
                key={target}
                needsEngine
                aria-label={`${faultTitle(choice.kind)} ${target}…`}
                disabled={action === null}
                onClick={() => action !== null && ask(action)}
              >
                {target}…
              </Button>
            );
          })}
        </fieldset>
      </div>
    </Card>
  );
}
