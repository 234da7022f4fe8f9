/** Faults of processes, disks and clients: choose the kind, then click the nodes that get it. */
import { type ReactNode, useState } from 'react';
import { faultTitle, USUAL_PAUSE_MS } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { layerWords } from '../../../../cluster-node/shared/contract/faults/fault-description.ts';
import {
  aboutFault,
  describeFault,
  faultTtl,
  layersOf,
} from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { readClients } from '../../../../electron/contract/fault-forms.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { findTargetsIn, labelTargets } from '../../../../electron/contract/targets.ts';
import { ask } from '../../../actions/requests.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { SelectField, TextField } from '../../../ui/field.tsx';
import { actionOf, type FaultChoice, FaultChoiceFields } from './fault-choice.tsx';

const durations = [
  { value: '5000', label: '5 seconds' },
  { value: '10000', label: '10 seconds' },
  { value: '15000', label: '15 seconds' },
  { value: '60000', label: '1 minute' },
  { value: '300000', label: '5 minutes' },
];

export function NodeFaults({ cluster }: { cluster: ClusterView }) {
  const [choice, setChoice] = useState<FaultChoice>({ kind: 'pause', texts: {} });
  return <FaultForm title="Node faults" testId="node-faults" {...{ cluster, choice, setChoice }} />;
}

export function ClientFaults({ cluster }: { cluster: ClusterView }) {
  const [choice, setChoice] = useState<FaultChoice>({ kind: 'cutClients', texts: {} });
  const [from, setFrom] = useState('');
  const [layer, setLayer] = useState('');
  const clients = from.trim() === '' ? [] : readClients(from);
  const layers = cluster.place === 'system' ? layersOf(choice.kind) : [];
  const fields = { clients, actsIn: layers.find((one) => one === layer) };
  return (
    <FaultForm title="Client faults" testId="client-faults" {...{ cluster, choice, setChoice, fields }}>
      <TextField
        label="Only from addresses, networks or hosts"
        placeholder="all clients"
        value={from}
        problem={Array.isArray(clients) ? null : clients.message}
        onChange={(event) => setFrom(event.target.value)}
        className="w-60"
      />
      {layers.length > 1 && (
        <SelectField
          label="Applied"
          options={layers.map((value) => ({ value, label: layerWords[value] }))}
          value={fields.actsIn ?? layers[0]}
          onChange={(event) => setLayer(event.target.value)}
          className="w-40"
        />
      )}
    </FaultForm>
  );
}

interface FormProps {
  readonly cluster: ClusterView;
  readonly title: string;
  readonly testId: string;
  readonly choice: FaultChoice;
  readonly setChoice: (choice: FaultChoice) => void;
  /** What the inputs among the children add to the action. */
  readonly fields?: object;
  readonly children?: ReactNode;
}

function FaultForm({ cluster, title, testId, choice, setChoice, fields, children }: FormProps) {
  const [duration, setDuration] = useState(String(USUAL_PAUSE_MS));
  const { on } = describeFault(choice.kind);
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
    return actionOf(choice, {
      ...fields,
      clusterId: cluster.clusterId,
      ttlMs: Number(duration),
      nodeIds,
      nodeId: nodeIds[0],
    });
  };
  return (
    <Card title={title} aside={aboutFault(choice.kind)} testId={testId}>
      <div className="flex flex-wrap items-start gap-4">
        <FaultChoiceFields choice={choice} onChange={setChoice} />
        {children}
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
