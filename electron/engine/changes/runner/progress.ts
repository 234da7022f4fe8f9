/** Stores how far a change has come, so that the status can name it and the same order continues it. */
import type { FleetStore } from '../../state/store/store.ts';
import { unfinishedChangeOf } from '../../state/store/unfinished-change.ts';
import { type AnyOutline, type AnyPlan, type AnyWork, type Looking, type RunnerContext, type Step } from './change.ts';
import { otherCluster } from './consent.ts';

const keyOf = ({ title, says, saysOnHosts = says }: { title: string; says?: unknown; saysOnHosts?: unknown }) =>
  JSON.stringify([title, saysOnHosts]);

/** Leaves out the steps that an interrupted run has done. Equal steps count one by one, and the last step always stays. */
export function withoutDoneSteps({ store, nodes }: Looking<RunnerContext>, plan: AnyPlan): AnyPlan {
  const { cluster, resume, warnings = [] } = plan;
  const stored = cluster && resume?.skipsDone && unfinishedChangeOf(store, cluster.clusterId, nodes.clock());
  if (!stored || stored.done.length === 0 || stored.title !== plan.title) return plan;
  if (stored.consent && otherCluster(stored.consent, nodes.status(cluster.clusterId)).length > 0) return plan;
  const unmatched = [...stored.done];
  const isOpen = (key: string) => {
    const at = unmatched.indexOf(key);
    if (at >= 0) unmatched.splice(at, 1);
    return at < 0;
  };
  return {
    ...plan,
    steps: plan.steps.slice(plan.steps.map(keyOf).findIndex(isOpen)),
    resume: { ...resume, done: stored.done },
    warnings: [...warnings, 'This continues an interrupted run, after the steps that it has done.'],
  };
}

/** Call the returned function with null before the first change, and with each step after it. */
export function trackProgress({ parts, consent }: AnyWork, { title, resume }: AnyOutline) {
  const done = [...(resume?.done ?? [])];
  return (step: Step<AnyWork> | null): void => {
    if (resume === undefined) return;
    const { key, order, skipsDone = false, progress } = resume;
    if (step) done.push(keyOf(step));
    const atUnixMs = parts.clock();
    parts.store.putUnfinishedChange(key, { title, order, consent, skipsDone, done, progress, atUnixMs });
  };
}

/** After the change has succeeded, and the hosts have that on record. */
export function finish(store: FleetStore, { cluster, resume, unfinished }: AnyOutline): void {
  if (resume) store.putUnfinishedChange(resume.key, null);
  if (cluster && unfinished === 'ends') store.putCluster({ ...store.cluster(cluster.clusterId), order: undefined });
}

/** After a failure, and at the start of an engine whose predecessor may have been killed. */
export function markInterrupted(store: FleetStore, clusterId: string): void {
  const cluster = store.getCluster(clusterId);
  if (cluster?.lifecycle === 'provisioning') store.putCluster({ ...cluster, lifecycle: 'incomplete' });
}
