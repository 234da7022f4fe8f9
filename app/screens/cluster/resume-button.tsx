import { openedOperation } from '../../actions/requests.ts';
import { useAsking } from '../../live/use-asking.ts';
import { engine } from '../../state/connection.ts';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';

/** Continues provisioning at the step that failed. */
export function ResumeButton({ clusterId }: { clusterId: string }) {
  const { isAsked: asked, failure, ask, forgetFailure } = useAsking();
  const resume = () =>
    ask(async () => openedOperation.set((await engine().clusters.resume({ clusterId })).operationId));
  return (
    <>
      <Button needsEngine look="primary" disabled={asked} data-testid="resume" onClick={() => void resume()}>
        Continue provisioning
      </Button>
      <Dialog open={failure !== null} onClose={forgetFailure} size="sm" title="Provisioning did not start">
        {failure !== null && <FailureNote failure={failure} />}
      </Dialog>
    </>
  );
}
