/**
 * The frame of every dialog that changes something: a form builds an order, the engine previews it, the operator agrees,
 * and it runs. `run` gets the preview that is on the screen. A change to a cluster or a host uses `RequestDialog`.
 */
import { DialogFrame } from '../ui/dialog.tsx';
import type { AnyPreview, ChangeDialogProps } from './change/options.ts';
import { FormPhase, ResultPhase, ReviewPhase, RunningPhase } from './change/phases.tsx';
import { useChange } from './change/use-change.ts';

const phases = { form: FormPhase, review: ReviewPhase, running: RunningPhase, result: ResultPhase };

export function ChangeDialog<Order, Result, Shown extends AnyPreview = undefined>(
  props: ChangeDialogProps<Order, Shown, Result>,
) {
  const { cluster, running, onClose } = props;
  const change = useChange(props);
  const { phase, terms, operationId } = change;
  if (phase === 'closed') return null;
  const Phase = phases[phase];
  return (
    <DialogFrame
      open
      title={terms.title}
      description={terms.description ?? (cluster && `Cluster ${cluster.clusterName}`)}
      size={operationId === null || terms.size === 'xl' ? terms.size : 'lg'}
      onClose={(phase === 'running' && running?.onStop) || onClose}
    >
      <Phase change={change} />
    </DialogFrame>
  );
}
