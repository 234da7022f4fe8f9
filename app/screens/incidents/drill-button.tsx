/** Writes the drill that imitates the shown period, and asks the simulator what other settings would have changed. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { FlaskConical } from 'lucide-react';
import { useState } from 'react';
import { type ClusterPeriod, isExplainableIncident } from '../../../electron/contract/incidents/incidents.ts';
import { incidentDrillCaveats } from '../../../electron/contract/drills/what-if.ts';
import { openNewDrillDraft } from '../../dialogs/drills/drafts.ts';
import { dismissEndedDrillSeries } from '../../dialogs/drills/series.ts';
import { DrillWhatIfPanel } from '../../dialogs/drills/what-if.tsx';
import { incidentsStore } from '../../live/incidents/incidents.ts';
import { goToRoute } from '../../route/router.ts';
import { engineCalls } from '../../state/calls.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { Collapsible } from '../../ui/collapsible.tsx';
import { saveFile } from '../../ui/save-file.ts';
import { MissingBundleData } from './bundle-buttons.tsx';

/** The drill is named after the period's incident, if it has only one. */
function incidentIn({ clusterId, fromUnixMs, toUnixMs }: ClusterPeriod): number | null {
  const [only, other] = incidentsStore
    .get()
    .filter(
      (one) =>
        one.clusterId === clusterId &&
        isExplainableIncident(one) &&
        one.beganAtUnixMs >= fromUnixMs &&
        one.beganAtUnixMs <= toUnixMs,
    );
  return only && !other ? only.incidentId : null;
}

export function DrillFromIncidentButton({ period, timeZone }: { period: ClusterPeriod; timeZone: string }) {
  const { clusterId } = period;
  const [asked, setAsked] = useState<{ incidentId: number | null } | null>(null);
  const { data, error, isFetching } = useQuery(
    engineCalls.drills.imitate.queryOptions({
      input: asked ? { ...asked, period: { ...period, timeZone } } : skipToken,
    }),
  );
  const { name = '', text = null } = data ?? {};
  const edit = (written: string) => {
    openNewDrillDraft(written);
    dismissEndedDrillSeries(clusterId);
    goToRoute({ screen: 'cluster', clusterId, tab: 'drills' });
  };
  return (
    <>
      <Button needs="drills.imitate" onClick={() => setAsked({ incidentId: incidentIn(period) })}>
        <FlaskConical aria-hidden className="size-4" /> Create a drill
      </Button>
      <Dialog
        open={asked !== null}
        onClose={() => setAsked(null)}
        size="xl"
        title="Create a drill"
        description="The drill is a chaos test that imitates the failures found in this period. Here it is only simulated, so no host is affected. The table estimates the downtime with different cluster settings."
        buttons={[
          text !== null && {
            label: 'Save as a file',
            onClick: () => saveFile(`${name}.yaml`, text, 'application/yaml'),
          },
          text !== null && { label: 'Open in Drills', variant: 'primary', onClick: () => edit(text) },
        ]}
      >
        <div className="grid gap-3" data-testid="imitation">
          <FailureNote failure={error} />
          {isFetching && <BusyIndicator>Reading each node's event history…</BusyIndicator>}
          {data && (
            <>
              {text === null && (
                <p className="font-semibold">In this period, Synod found no failure that a drill can imitate.</p>
              )}
              <p>{data.sentence}</p>
              <MissingBundleData texts={incidentDrillCaveats(data)} />
            </>
          )}
          {data && text !== null && (
            <>
              <DrillWhatIfPanel
                given={{ clusterId, text, source: name, seed: 1, speed: data.speed }}
                stoppedMs={data.stoppedMs}
              />
              <Collapsible title={`The drill ${name}`} startsOpen>
                <pre className="rounded-md border border-edge bg-bg p-2.5 font-mono text-xs whitespace-pre-wrap [overflow-wrap:anywhere]">
                  {text}
                </pre>
              </Collapsible>
            </>
          )}
        </div>
      </Dialog>
    </>
  );
}
