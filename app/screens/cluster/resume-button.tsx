import { useMutation } from '@tanstack/react-query';
import { openedOperation } from '../../actions/requests.ts';
import { calls } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';

/** Continues provisioning at the step that failed. */
export function ResumeButton({ name }: { name: string }) {
  const resume = useMutation(
    calls.clusters.apply.mutationOptions({ onSuccess: ({ operationId }) => openedOperation.set(operationId) }),
  );
  return (
    <>
      <Button
        needsEngine
        look="primary"
        disabled={resume.isPending}
        data-testid="resume"
        onClick={() => resume.mutate({ name, plan: null, why: null })}
      >
        Continue provisioning
      </Button>
      <Dialog open={resume.isError} onClose={resume.reset} size="sm" title="Provisioning did not start">
        <FailureNote failure={resume.error} />
      </Dialog>
    </>
  );
}
