/** Selects links for a fault in a matrix. A graph and the consequences, which the engine computes, are shown while drawing. */
import { useQuery } from '@tanstack/react-query';
import { useMemo, useState } from 'react';
import { faultTtl } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { ClusterView, Link } from '../../../../electron/contract/model.ts';
import { ConsequenceView } from '../../../actions/consequence-view.tsx';
import { ask } from '../../../actions/requests.ts';
import { type Preview, usePreview } from '../../../actions/use-preview.ts';
import { isHolding } from '../../../live/fault-state.ts';
import { calls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { SelectField } from '../../../ui/field.tsx';
import { useLast } from '../../../ui/use-last.ts';
import { plural } from '../../../words/format.ts';
import { LazyCharts } from '../lazy-charts.tsx';
import { linkKey } from '../topology/links.ts';
import { TopologyCard } from '../topology/topology-card.tsx';
import { draftOf, emptyDraft, isSymmetric, linksOf } from './draft.ts';
import { actionOf, type FaultChoice, FaultChoiceFields } from './fault-choice.tsx';
import { FaultList } from './fault-list.tsx';
import { GeneratorBar } from './generator-bar.tsx';
import { LinkMatrix } from './link-matrix.tsx';
import { ClientFaults, NodeFaults } from './node-faults.tsx';

const ttls = [
  { value: '15000', label: '15 seconds' },
  { value: '30000', label: '30 seconds' },
  { value: '60000', label: '1 minute' },
  { value: '300000', label: '5 minutes' },
  { value: '900000', label: '15 minutes' },
  { value: '3600000', label: '1 hour' },
];
/** Waits while the operator draws several cells. */
const PREVIEW_DELAY_MS = 200;

export function FaultsTab({ cluster }: { cluster: ClusterView }) {
  const [draft, setDraft] = useState(emptyDraft);
  const [bothWays, setBothWays] = useState(true);
  const [ttl, setTtl] = useState(String(faultTtl.usual));
  const [choice, setChoice] = useState<FaultChoice>({ kind: 'partition', texts: {} });
  const { clusterId } = cluster;
  // The commands of other consoles' drills then arrive with the cluster's faults.
  useQuery(calls.drills.findCommands.queryOptions());
  const links = useMemo(() => linksOf(draft), [draft]);
  const holding = cluster.faults.filter(isHolding);
  const cutNow = new Set(holding.flatMap((fault) => fault.links.map(linkKey)));
  const action = useMemo(
    () => actionOf(choice, { clusterId, links, ttlMs: Number(ttl) }),
    [choice, links, clusterId, ttl],
  );
  const preview = usePreview(action, PREVIEW_DELAY_MS);
  const draw = (drawn: readonly Link[]) => {
    setDraft(draftOf(drawn));
    if (drawn.length > 0) setBothWays(isSymmetric(drawn));
  };
  const alike = holding.filter(({ kind }) => kind === choice.kind);
  const heldNow = new Set(alike.flatMap((fault) => (fault.impairs ?? fault).links.map(linkKey)));
  const injected = links.length > 0 && links.every((link) => heldNow.has(linkKey(link)));
  if (injected) setDraft(emptyDraft);
  return (
    <>
      <div className="grid grid-cols-[minmax(0,1fr)_minmax(340px,400px)] gap-3.5 max-[1099px]:grid-cols-[minmax(0,1fr)] min-[1700px]:grid-cols-[fit-content(580px)_minmax(0,1fr)_420px]">
        <Card
          title="Network partition and link faults"
          aside={
            links.length === 0
              ? 'click a cell to select that link'
              : `${plural(links.length, 'directed link')} selected`
          }
        >
          <GeneratorBar cluster={cluster} onDraw={draw} />
          <div className="mt-3 overflow-x-auto">
            <LinkMatrix nodes={cluster.nodes} draft={draft} cutNow={cutNow} bothWays={bothWays} onChange={setDraft} />
          </div>
          <div className="mt-3 flex flex-wrap items-start gap-4">
            <FaultChoiceFields choice={choice} onChange={setChoice} />
            <SelectField
              label={faultTtl.label}
              options={ttls}
              value={ttl}
              onChange={(event) => setTtl(event.target.value)}
              className="w-40"
            />
          </div>
          <div className="mt-3 flex flex-wrap items-end gap-4">
            <label className="flex h-8 items-center gap-2">
              <input
                type="checkbox"
                className="size-4 accent-accent"
                checked={bothWays}
                onChange={(event) => setBothWays(event.target.checked)}
              />
              Both directions
            </label>
            <Button
              needsEngine
              look="primary"
              className="ml-auto"
              data-testid="inject"
              disabled={action === null}
              onClick={() => action !== null && ask(action)}
            >
              Inject…
            </Button>
          </div>
        </Card>
        <div className="grid min-w-0 grid-rows-[1fr_auto_auto] gap-3.5 max-[1699px]:order-last max-[1699px]:col-span-full">
          <Availability cluster={cluster} preview={preview} drawn={action !== null} />
          <NodeFaults cluster={cluster} />
          <FaultList cluster={cluster} />
        </div>
        <TopologyCard
          cluster={cluster}
          drawn={choice.kind === 'partition' ? links : (preview.consequence?.cutLinks ?? [])}
        />
      </div>
      <ClientFaults cluster={cluster} />
      <LazyCharts cluster={cluster} only="service" />
    </>
  );
}

function Availability({ cluster, preview, drawn }: { cluster: ClusterView; preview: Preview; drawn: boolean }) {
  const consequence = useLast(preview.consequence);
  const waiting = preview.consequence === null && preview.failure === null;
  return (
    <Card
      title="Consequences"
      aside={drawn && waiting ? 'computing…' : 'for the current state of the cluster'}
      testId="draft-consequence"
    >
      {!drawn && (
        <p className="text-dim">
          Select links to see how a fault on them would affect the quorum, the leader and writes.
        </p>
      )}
      {drawn && preview.failure !== null && <FailureNote failure={preview.failure} />}
      {drawn && preview.failure === null && consequence !== null && (
        <div className={cn(waiting && 'opacity-50')}>
          <ConsequenceView consequence={consequence} cluster={cluster} compact />
        </div>
      )}
    </Card>
  );
}
