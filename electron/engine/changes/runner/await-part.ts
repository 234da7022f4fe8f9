import type { Operation } from '../../../contract/model/model.ts';
import type { StepProgressReporter } from '../../state/operations/operations.ts';
import { type ChangeRunnerContext, type ChangeStepContext } from './change.ts';

/** Shows a sub-operation's progress in a row of its parent until it ends. Stopping the parent stops it too. */
export async function awaitSubOperation(
  { deps: { operations }, run }: Pick<ChangeStepContext<ChangeRunnerContext>, 'deps' | 'run'>,
  { operationId }: Operation,
  report: StepProgressReporter,
): Promise<Operation> {
  // The loop below reports the outcome.
  const stop = () => void operations.stop(operationId).catch(() => {});
  if (run.signal.aborted) stop();
  run.signal.addEventListener('abort', stop);
  try {
    for await (const { steps } of operations.watch(operationId)) {
      const running = steps.filter(({ state }) => state === 'running');
      const doing = running.map(({ host, step }) => (host === null ? step : `${host}: ${step}`)).join(', ');
      const done = steps.filter(({ endedAtUnixMs }) => endedAtUnixMs !== null).length;
      if (running.length > 0) report.progress(done / steps.length, doing);
    }
    return await operations.settled(operationId);
  } finally {
    run.signal.removeEventListener('abort', stop);
  }
}
