/**
 * Carries out the plan of a file. Each step is an operation of its own that can be continued, so nothing is stored
 * here: the next plan starts from whatever was reached.
 */
import { listed } from '../../../cluster-node/contract/wording.ts';
import type { FileOrder, FilePlan } from '../../contract/cluster-files.ts';
import type { FailureKind } from '../../contract/failure-kinds.ts';
import type { Operation } from '../../contract/model.ts';
import { FailureError } from '../failures/failure.ts';
import type { OperationRun, StepReport } from '../operations/operations.ts';
import { refusedBy } from '../provision/rollout/planning.ts';
import { WHOLE } from '../provision/rollout/rollout.ts';
import type { FileParts, Step } from './parts.ts';
import { planFile } from './plan-file.ts';

/** Throws FailureError `badClusterFile`, `refused`, `stalePlan`, `notConfirmed`, `notAgreed`, before any change. */
export async function applyFile(parts: FileParts, order: FileOrder): Promise<Operation> {
  const { plan, steps } = await planFile(parts, order);
  refuseUnagreed(plan, order);
  // It names no cluster, because the cluster would then be busy for its own steps.
  const operation = parts.operations.begin(
    { kind: 'clusterCreate', title: `Apply the file of ${plan.name}` },
    async (run) => {
      const named = steps.map((step, at) => ({ step, name: { ...WHOLE, step: `${at + 1}. ${step.title}` } }));
      run.announce(named.map(({ name }) => name));
      const done: Operation[] = [];
      for (const { step, name } of named)
        await run.step(name, async (report) => {
          const isLast = steps.slice(steps.indexOf(step) + 1).every(({ isDuty }) => isDuty);
          const ended = await carryOut(parts, step, { run, report, why: order.why, isLast });
          done.push(...ended);
          return { state: 'succeeded', detail: ended.map(({ outcome }) => outcome).join(' ') || null };
        });
      failIfHostsAreLeft(parts, done);
      return `${plan.name} is as the file describes it.`;
    },
  );
  parts.audit.explain(operation.operationId, order.why);
  return operation;
}

function refuseUnagreed(plan: FilePlan, order: FileOrder): void {
  const refuse = (kind: FailureKind, message: string, nextStep: string) => {
    throw new FailureError({ kind, message: `${message} Nothing was changed.`, nextStep });
  };
  if (plan.refusals.length > 0) throw refusedBy(plan);
  const missing = listed(plan.newHosts.map(({ name }) => name));
  if (plan.newHosts.length > 0)
    refuse('refused', `The fleet lacks ${missing}, or a trusted key.`, 'Add the hosts first.');
  if (plan.hash !== order.plan)
    refuse('stalePlan', `${plan.name} or its file has changed since the plan.`, 'Plan it again.');
  const unconfirmed = listed(plan.deletes.filter((name) => !order.confirmNames.includes(name)));
  if (plan.deletes.some((name) => !order.confirmNames.includes(name)))
    refuse('notConfirmed', `The data of ${unconfirmed} would be deleted.`, `Type ${unconfirmed} to confirm.`);
  if (plan.stopsWrites && !order.acceptOutage)
    refuse('notAgreed', 'Writes would stop for a while.', 'Accept that first.');
}

interface Turn {
  readonly run: OperationRun;
  readonly report: StepReport;
  readonly why: string | null;
  readonly isLast: boolean;
}

/** Returns the step's operations when they have ended. Throws the first failure. */
async function carryOut(parts: FileParts, step: Step, turn: Turn): Promise<Operation[]> {
  const ended = await Promise.all(
    (await step.begin(turn.why)).map((operationId) => followed(parts, operationId, turn)),
  );
  for (const { state, failure, title, remedies } of ended) {
    if (state === 'succeeded' || isDone(parts, { failure, isLast: turn.isLast })) {
      turn.run.recommend(remedies ?? (failure?.kind === 'notCleaned' ? failure.remedies : undefined));
      continue;
    }
    turn.run.signal.throwIfAborted();
    throw new FailureError(
      failure ?? {
        kind: 'unknownOutcome',
        message: `It is unknown how "${title}" ended.`,
        nextStep: 'Apply the file again.',
      },
    );
  }
  return ended;
}

/** A step may leave hosts to a later one, but only an apply to that cluster finishes them. */
function failIfHostsAreLeft({ store }: FileParts, done: readonly Operation[]): void {
  for (const { clusterId, failure } of done.toReversed()) {
    const isUnfinished = clusterId !== null && store.getCluster(clusterId)?.lifecycle === 'incomplete';
    if (failure?.kind === 'hostsLeft' && isUnfinished) throw new FailureError(failure);
  }
}

/** A host that does not answer is left to a later step, or keeps the files of a node that is out of the cluster. */
function isDone({ store, hosts }: FileParts, { failure, isLast }: Pick<Operation, 'failure'> & { isLast: boolean }) {
  if (failure?.kind === 'hostsLeft') return !isLast;
  const host = store.listHosts().find(({ name }) => name === failure?.host);
  return failure?.kind === 'notCleaned' && host !== undefined && !hosts.isReachable(host.hostId);
}

/** Shows the operation's progress until it ends. It is stopped together with the file's. */
async function followed({ operations }: FileParts, operationId: string, { run, report }: Turn): Promise<Operation> {
  const stop = () => void operations.stop(operationId);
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
