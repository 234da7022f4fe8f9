import { useQuery } from '@tanstack/react-query';
import { MonitorPlay, Server } from 'lucide-react';
import { useState } from 'react';
import { engineCalls } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { SegmentedControl } from '../../ui/segmented.tsx';
import { TextWithInlineCode } from '../../ui/prose.tsx';
import { useStartTrialCluster } from './use-trial-cluster.ts';

const TRIAL =
  'Synod starts local SSH servers that stand in for real hosts, and creates a trial cluster on them. You need neither root nor containers. To remove the trial, use the menu at the top of this page.';

/** Two ways to start: hosts on this computer, or your own hosts. */
export function EmptyFleet({ onAddHost, onImport }: { onAddHost: () => void; onImport: () => void }) {
  const [nodes, setNodes] = useState(3);
  const { createTrialCluster, asked, failure } = useStartTrialCluster();
  const obstacle = useQuery(engineCalls.lab.status.queryOptions()).data?.obstacle;
  return (
    <section aria-label="Getting started" className="mx-auto mt-[6vh] grid w-full max-w-[880px] grid-cols-2 gap-4">
      <div className="surface flex flex-col gap-3 border-accent/50 p-6">
        <MonitorPlay aria-hidden className="size-7 text-accent" strokeWidth={1.6} />
        <h2 className="text-lg font-semibold">Try it on this computer</h2>
        <p className="text-dim">
          {obstacle === undefined ? TRIAL : <TextWithInlineCode text={`${obstacle.message} ${obstacle.nextStep}`} />}
        </p>
        <div className="mt-auto flex flex-wrap items-center gap-3 pt-2">
          <Button
            needsEngine
            variant="primary"
            size="lg"
            disabled={asked || obstacle !== undefined}
            data-testid="try-it"
            onClick={() => createTrialCluster(nodes)}
          >
            {asked ? 'Starting…' : 'Try it on this computer'}
          </Button>
          <SegmentedControl
            label="Number of nodes"
            value={nodes}
            onChange={setNodes}
            options={[
              { value: 3, label: '3 nodes' },
              { value: 5, label: '5 nodes' },
            ]}
          />
        </div>
        {failure !== null && <FailureNote failure={failure} />}
      </div>
      <div className="surface flex flex-col gap-3 p-6">
        <Server aria-hidden className="size-7 text-dim" strokeWidth={1.6} />
        <h2 className="text-lg font-semibold">Use your own hosts</h2>
        <p className="text-dim">
          Use any Linux machines that you can reach over SSH. Synod checks them, shows a plan, and changes nothing until
          you apply the plan.
        </p>
        <div className="mt-auto flex flex-wrap gap-2 pt-2">
          <Button needsEngine size="lg" onClick={onAddHost}>
            Add host
          </Button>
          <Button needsEngine size="lg" onClick={onImport}>
            Import from SSH or Ansible…
          </Button>
        </div>
      </div>
    </section>
  );
}
