import { useMutation } from '@tanstack/react-query';
import { isTrialAwaited } from '../../live/trial.ts';
import { calls } from '../../state/calls.ts';

/** Starts hosts on this computer and creates a cluster on them, then opens it. Continues an earlier attempt. */
export function useStartTrial(): { tryIt: (nodes: number) => void; asked: boolean; failure: Error | null } {
  const { isPending, error, mutate } = useMutation(
    calls.lab.tryIt.mutationOptions({ onSuccess: () => isTrialAwaited.set(true) }),
  );
  return { tryIt: (nodes) => mutate({ nodes }), asked: isPending, failure: error };
}
