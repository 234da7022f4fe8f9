import { useMutation } from '@tanstack/react-query';
import { Play } from 'lucide-react';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { engineCalls } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';

/** The trial's hosts are processes on this computer, so they end when it shuts down. */
export function isTrialClusterDown({ origin, nodes, diagnoses, health }: ClusterView): boolean {
  const isOutOfSight = health.level === 'unknown' && diagnoses.some(({ kind }) => kind === 'notReporting');
  return (
    origin === 'lab' &&
    isOutOfSight &&
    nodes.every(({ condition, service }) => condition === 'unknown' && service === null)
  );
}

export function RestartTrialPrompt({ cluster }: { cluster: ClusterView }) {
  const up = useMutation(engineCalls.lab.up.mutationOptions());
  const start = () => up.mutate({ hosts: new Set(cluster.nodes.map(({ hostId }) => hostId)).size });
  return (
    <div className="grid gap-2">
      <Button needs="lab.up" variant="primary" size="sm" data-testid="restart-trial" onClick={start}>
        <Play aria-hidden className="size-3.5" /> Start the trial hosts
      </Button>
      <FailureNote failure={up.error} />
    </div>
  );
}
