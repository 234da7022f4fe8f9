/** What to try first on the trial cluster, and the switch for its load. */
import { Crown, ListChecks, Scissors } from 'lucide-react';
import { useReducer } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { between } from '../../../../electron/contract/partitions.ts';
import { ask } from '../../../actions/requests.ts';
import { trial } from '../../../live/trial.ts';
import { goTo } from '../../../route/router.ts';
import { useStore } from '../../../state/store.ts';
import { Button } from '../../../ui/button.tsx';
import { CheckField } from '../../../ui/check-field.tsx';

const CUT_OFF_MS = 30_000;

export function TrialSteps({ cluster: { clusterId, nodes, leader } }: { cluster: ClusterView }) {
  const started = useStore(trial);
  // A store tells its readers in the next frame. Until then, React would undo the click on the checkbox.
  const [, renderNow] = useReducer((renders: number) => renders + 1, 0);
  if (started?.clusterId !== clusterId) return null;
  const heir = nodes.find(({ condition, standing }) => condition === 'follower' && standing === 'voter');
  const others = nodes.map(({ memberSlot }) => memberSlot).filter((slot) => slot !== leader?.memberSlot);
  const steps = [
    {
      icon: Crown,
      title: 'Move the leader',
      what: 'Clients hardly notice',
      run: heir && (() => ask({ kind: 'failover', clusterId, target: heir.nodeId })),
    },
    {
      icon: Scissors,
      title: 'Cut the leader off',
      what: 'The others elect a new one',
      run:
        leader &&
        (() => ask({ kind: 'partition', clusterId, links: between([[leader.memberSlot], others]), ttlMs: CUT_OFF_MS })),
    },
    {
      icon: ListChecks,
      title: 'Run a drill',
      what: 'Faults, then a verdict',
      run: () => goTo({ screen: 'cluster', clusterId, tab: 'drills' }),
    },
  ];
  return (
    <section
      aria-label="Things to try"
      data-testid="trial-steps"
      className="flex flex-wrap items-center gap-x-3 gap-y-2 rounded-lg border border-accent/40 bg-accentwash px-3.5 py-1"
    >
      <h2 className="font-semibold">Try next</h2>
      {steps.map(({ icon: Icon, title, what, run }) => (
        <Button key={title} needsEngine disabled={!run} onClick={run ?? undefined} size="sm" title={what}>
          <Icon aria-hidden className="size-3.5 text-accent" />
          {title}
        </Button>
      ))}
      <CheckField
        className="ml-auto"
        label="Light load"
        checked={started.isLoaded}
        onChange={(isLoaded) => {
          trial.set({ clusterId, isLoaded });
          renderNow();
        }}
      />
    </section>
  );
}
