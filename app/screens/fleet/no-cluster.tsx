/** The steps from hosts to the first cluster. Shown if there are hosts but no cluster. */
import { Check } from 'lucide-react';
import type { ReactNode } from 'react';
import { pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { Button } from '../../ui/button.tsx';
import { cn } from '../../ui/class-names.ts';
import { FailureNote } from '../../ui/failure-note.tsx';
import { freeHostIds, DEFAULT_HOST_COUNT } from './host-choice.tsx';
import { useStartTrialCluster } from './use-trial-cluster.ts';

export function FirstClusterSteps(props: {
  hosts: readonly HostView[];
  onOpen: (dialog: 'addHost' | 'importHosts' | 'checkHosts' | 'createCluster', hostIds?: string[]) => void;
}) {
  const { hosts, onOpen } = props;
  const { createTrialCluster, asked, failure } = useStartTrialCluster();
  const free = freeHostIds(hosts);
  const isEnough = free.length >= DEFAULT_HOST_COUNT;

  return (
    <section aria-label="No cluster yet" className="grid gap-3">
      <ol className="surface grid grid-cols-3 divide-x divide-line">
        <Step
          number={1}
          title="Add hosts"
          isDone={isEnough}
          text={`${free.length} of ${pluralizeWithCommas(hosts.length, 'host')} can be used for a new cluster. A cluster on three hosts survives the loss of one host.`}
        >
          <Button needsEngine variant={isEnough ? 'plain' : 'primary'} onClick={() => onOpen('addHost')}>
            Add host
          </Button>
          <Button needsEngine onClick={() => onOpen('importHosts')}>
            Import…
          </Button>
        </Step>
        <Step
          number={2}
          title="Check the hosts"
          text="Checks disks, clocks, ports and the links between the hosts. Nothing is installed."
        >
          <Button
            needsEngine
            variant={isEnough ? 'primary' : 'plain'}
            disabled={free.length === 0}
            onClick={() => onOpen('checkHosts', free)}
          >
            Check {pluralizeWithCommas(free.length, 'host')}
          </Button>
        </Step>
        <Step number={3} title="Create the cluster" text="You see a plan with every step before anything is changed.">
          <Button needsEngine disabled={free.length === 0} onClick={() => onOpen('createCluster')}>
            Create cluster
          </Button>
          {hosts.some(({ origin }) => origin === 'lab') && (
            <Button needsEngine disabled={asked} data-testid="try-it" onClick={() => createTrialCluster(3)}>
              Trial cluster
            </Button>
          )}
        </Step>
      </ol>
      <FailureNote failure={failure} />
    </section>
  );
}

function Step(props: { number: number; title: string; text: string; isDone?: boolean; children: ReactNode }) {
  return (
    <li className="flex flex-col gap-2 p-4">
      <h2 className="flex items-center gap-2 text-base font-semibold">
        <span
          className={cn(
            'grid size-6 place-items-center rounded-full text-xs',
            props.isDone ? 'bg-okwash text-ok' : 'bg-accentwash text-accent',
          )}
        >
          {props.isDone ? <Check aria-label="done" className="size-3.5" /> : props.number}
        </span>
        {props.title}
      </h2>
      <p className="text-dim">{props.text}</p>
      <div className="mt-auto flex flex-wrap gap-2 pt-1">{props.children}</div>
    </li>
  );
}
