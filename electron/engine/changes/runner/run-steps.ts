/** The one loop over a plan's steps. */
import type { Logger } from 'pino';
import type { OperationRun } from '../../state/operations/operations.ts';
import type { RunnerContext, Step } from './change.ts';

interface Listed<Work> extends Pick<Step<RunnerContext>, 'title' | 'says' | 'saysOnHosts' | 'rows'> {
  readonly applies?: (work: Work) => boolean;
}

/** Announces the rows, and logs each step before `runStep` gets it. The simulated fleet kills consoles by that log. */
export async function runSteps<Work extends { parts: { log: Logger }; run: OperationRun }, One extends Listed<Work>>(
  work: Work,
  { steps, ...names }: { change: string; cluster: string | undefined; steps: readonly One[] },
  runStep: (step: One) => unknown,
): Promise<void> {
  const { log } = work.parts;
  log.debug({ ...names, steps: steps.map(({ title }) => title) }, 'plan of a change');
  work.run.announce(steps.flatMap(({ rows = [] }) => rows));
  for (const step of steps) {
    if (step.applies?.(work) === false) continue;
    log.debug({ ...names, step: step.title }, 'step of a change');
    await runStep(step);
  }
}
