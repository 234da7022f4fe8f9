/** What to try first on the trial cluster, and the switch for its load. */
import { useReducer } from 'react';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { trialClusterStore } from '../../../live/trial.ts';
import { clusterUrl } from '../../../route/route.ts';
import { useStore } from '../../../state/store.ts';
import { CheckboxField } from '../../../ui/check-field.tsx';
import { Link } from '../../../ui/link.tsx';

export function TrialClusterSteps({ cluster: { clusterId } }: { cluster: ClusterView }) {
  const started = useStore(trialClusterStore);
  // A store notifies subscribers in the next frame. Until then, React would undo the click on the checkbox.
  const [, renderNow] = useReducer((renders: number) => renders + 1, 0);
  if (started?.clusterId !== clusterId) return null;
  return (
    <section
      aria-label="Things to try"
      data-testid="trial-steps"
      className="flex flex-wrap items-center gap-x-3 gap-y-2 rounded-lg border border-accent/40 bg-accentwash px-3.5 py-1.5"
    >
      <h2 className="font-semibold">Try next</h2>
      <p>
        <Link href={clusterUrl(clusterId, 'access')}>Connect a client</Link>, fail over under “Actions”, or{' '}
        <Link href={clusterUrl(clusterId, 'drills')}>run a drill</Link>.
      </p>
      <CheckboxField
        className="ml-auto"
        label="Light load"
        checked={started.isLoaded}
        onChange={(isLoaded) => {
          trialClusterStore.set({ clusterId, isLoaded });
          renderNow();
        }}
      />
    </section>
  );
}
