import { useMutation } from '@tanstack/react-query';
import { isTrialClusterAwaited } from '../../live/trial.ts';
import { engineCalls } from '../../state/calls.ts';

/** Starts hosts on this computer and creates a cluster on them, then opens it. Continues an earlier attempt. */
export function useStartTrialCluster(): {
  createTrialCluster: (nodes: number) => void;
  asked: boolean;
  failure: Error | null;
} {
  const { isPending, error, mutate } = useMutation(
    engineCalls.lab.createTrialCluster.mutationOptions({ onSuccess: () => isTrialClusterAwaited.set(true) }),
  );
  return { createTrialCluster: (nodes) => mutate({ nodes }), asked: isPending, failure: error };
}
