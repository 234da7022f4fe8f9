import {
  type AnyChangePlanOutline,
  type AnyChangePlan,
  type AnyChangeStepContext,
  type ChangeStep,
  UNKNOWN_OUTCOME,
} from './change.ts';
import { consentOf, refuseOutdatedConsent } from './consent.ts';
import { trackChangeProgress } from './progress.ts';
import { stopVoter } from './stop-voter.ts';

/** The loop that runs every change's steps. The simulated fleet uses its log to decide when to kill a console. */
export async function runChangeSteps(
  given: AnyChangeStepContext,
  { name, plan }: { name: string; plan: AnyChangePlanOutline },
  onDone?: (sentence: string) => void,
) {
  const progress = trackChangeProgress(given, plan);
  const work = { ...given, noteDone: progress.note };
  const { deps, cluster, run, claim } = work;
  const { steps, lock } = plan;
  const names = { change: name, cluster: cluster?.name };
  deps.log.debug({ ...names, steps: steps.map(({ title }) => title) }, 'plan of a change');
  run.announce(steps.flatMap(({ rows = [] }) => rows));
  let isChanging = false;
  for (const step of steps) {
    if (step.applies?.(work) === false) continue;
    deps.log.debug({ ...names, step: step.title }, 'step of a change');
    if (step.effect !== 'none') {
      run.signal.throwIfAborted();
      if (!isChanging) await beforeFirstChange(work, plan);
      if (takesLock(lock) && lock !== 'byStep') await claim.take();
      if (!isChanging) progress.begin();
      if (!isChanging)
        await deps.audit.announce(run.operationId, cluster && lock === 'ignore' ? 'emergency' : 'planned');
      isChanging = true;
    }
    await step.checkConsent?.(work);
    if ((await runStep(work, step).catch(progress.fail)) === UNKNOWN_OUTCOME) return;
    if (isChanging) progress.note(step);
    if (step.done) onDone?.(typeof step.done === 'function' ? step.done() : step.done);
  }
}

export function takesLock(lock: AnyChangePlan['lock']) {
  return lock !== 'respect' && lock !== 'ignore';
}

async function beforeFirstChange(
  { deps, cluster, consent }: AnyChangeStepContext,
  { lock }: AnyChangePlanOutline,
): Promise<void> {
  if (cluster === null || lock === 'ignore') return;
  if (lock === 'respect') await deps.refuseWhileHeld(cluster);
  if (consent !== undefined) refuseOutdatedConsent(consent, deps.nodes.status(cluster.clusterId));
}

async function runStep(work: AnyChangeStepContext, step: ChangeStep<AnyChangeStepContext>): Promise<unknown> {
  const { deps, cluster, run } = work;
  if (step.stops === undefined) return step.run(work);
  if (cluster === null) throw new Error('only a change of a cluster can stop its nodes');
  const consent = work.consent ?? consentOf(deps.nodes.status(cluster.clusterId), { outage: false });
  return stopVoter(deps.nodes, { ...step.stops, consent, signal: run.signal }, async () => step.run(work));
}
