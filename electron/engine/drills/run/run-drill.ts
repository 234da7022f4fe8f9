/**
 * Runs a drill: executes the steps in order while clients work, always heals everything afterwards, and judges the
 * clients' calls. The nodes hold the faults, and end them at their deadlines even if this console is gone.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { DrillOutcome, DrillReport } from '../../../contract/drills/drills.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { clusterStepName } from '../../changes/actions/node-service.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import type { OperationRun, StepProgressReporter, OperationStepResult } from '../../state/operations/operations.ts';
import { DrillActionGenerator, DRILL_RECOVERY_TIMEOUT_MS } from '../file/actions.ts';
import { Ended, drillVerdictOf } from '../file/verdict.ts';
import { diskDurabilityGuarantee } from '../report/disks.ts';
import { judgeDisturbances, realIncidentsIn } from './disturbances.ts';
import { checkApplicationRecovery, healAndCheckRecovery, recoveryCheck } from './healing.ts';
import { runDrillStep } from './run-step.ts';
import { type RunningDrill, waitUntil } from './running.ts';

const GUARD_INTERVAL_MS = 250;
const TELL_INTERVAL_MS = 1000;
const FINAL_READ_MS = 30_000;
const RECORDS_MS = 15_000;
/** Operations that end or replace a node's process, and so clear its faults. */
const RENEWING = new Set<Operation['kind']>(['nodeStart', 'nodeStop', 'nodeRestart', 'nodeKill', 'clusterRestart']);
const BEGIN = 'Start the clients';
const HEAL = 'Heal, and check the recovery';
const RECHECK = 'Check the application';
const JUDGE = 'Evaluate the client results';
/** A pause this long means that the console was suspended. A busy computer pauses for far less. */
const STANDSTILL_MS = 10_000;

/** A stopped operation is still healed and judged. Only `closed` cuts that short. */
export async function runDrill(
  running: RunningDrill,
  run: OperationRun,
  closed: AbortSignal,
): Promise<DrillOutcome & Pick<DrillReport, 'healing' | 'wasAborted' | 'incidents'>> {
  const { drill, probe, watch, application, ownFaults, disks } = running;
  const hasProbes = drill.probes.length > 0;
  run.announce(
    [BEGIN, ...drill.steps.map(({ name }) => name), HEAL, ...(hasProbes ? [RECHECK] : []), JUDGE].map(clusterStepName),
  );
  const always = <R extends OperationStepResult>(
    name: string,
    limitMs: number,
    work: (signal: AbortSignal) => Promise<R>,
  ) => {
    const limit = new AbortController();
    // If the clients never reached the cluster, no step was done and waiting would not help.
    const timer = setTimeout(() => limit.abort(), probe.log.hasWrittenSince(0) ? limitMs : 0);
    const limited = () => work(AbortSignal.any([closed, limit.signal])).finally(() => clearTimeout(timer));
    return run.step({ ...clusterStepName(name), runsAfterStop: true }, limited);
  };
  const { steps, ended, stall } = await runSteps(running, run);
  const { proofs } = await always(HEAL, DRILL_RECOVERY_TIMEOUT_MS, (signal) =>
    healAndCheckRecovery(running, signal).then(resultOf),
  );
  if (hasProbes) {
    const recheck = (limit: AbortSignal) =>
      checkApplicationRecovery(running, { limit, stopped: run.signal }).then(resultOf);
    proofs.push(...(await always(RECHECK, application.patienceMs, recheck)).proofs);
  }
  // A host that is still off must not hold up the report of a drill that was stopped.
  if (!run.signal.aborted) await disks.finish();
  const hasDisks = disks.found.length > 0;
  const { leaderChanges } = watch;
  const unproven = running.doubts.unproven(watch.status);
  const faults = [...watch.periods, ...probe.lock.periods];
  const reading = readRealIncidents(running, steps, run.signal);
  const judged = await always(JUDGE, FINAL_READ_MS, async (signal) => ({
    state: 'succeeded',
    detail: null,
    ...(await probe.finish(signal)),
  }));
  const figures = {
    ...judged.figures,
    leaderChanges,
    probes: application.figures(),
    ...(hasDisks && { disks: disks.found }),
  };
  const healing = [
    ...proofs,
    recoveryCheck(
      judged.isDeleted,
      "The clients' keys were deleted.",
      "The clients' keys remain until this console runs its next drill.",
    ),
  ];
  const inVain = unproven.filter(({ isWhole }) => isWhole).map(({ title }) => title);
  const idle = inVain.length === 0 ? null : new Ended('notInjected', `no effect was seen from ${formatList(inVain)}`);
  const unhealed = healing.filter(({ holds }) => !holds).map(({ text }) => text);
  const incidents = await reading;
  const { spoiled, remarks } = judgeDisturbances({ incidents, stall }, { expect: drill.expect, figures });
  const verdict = drillVerdictOf([...drill.expect, ...(hasDisks ? [diskDurabilityGuarantee] : [])], {
    figures,
    ended:
      ended ??
      ownFaults.ended ??
      idle ??
      ownFaults.inVain(watch.status) ??
      ownFaults.withoutTarget(watch.status) ??
      judged.shortfall ??
      spoiled,
    unhealed,
  });
  verdict.summary = [verdict.summary, ...ownFaults.remarks, ...(run.signal.aborted ? [] : remarks)].join(' ');
  for (const { title, names, isWhole } of unproven)
    if (!isWhole) verdict.summary += ` On ${formatList(names)}, this fault showed no effect: ${title}.`;
  return { ...verdict, steps, faults, figures, healing, incidents, wasAborted: ended?.verdict === 'aborted' };
}

/** undefined: the flight records could not be read in time. */
async function readRealIncidents(
  { port, order, drill, watch }: RunningDrill,
  steps: DrillOutcome['steps'],
  stopped: AbortSignal,
) {
  if (stopped.aborted) return undefined;
  const period = { clusterId: order.clusterId, fromUnixMs: watch.startedAtUnixMs, toUnixMs: port.faults.clock() };
  // The first step starts the clients.
  const actions = steps.slice(1).filter((_, at) => !['wait', 'until'].includes(drill.steps[at]?.verb ?? ''));
  const found = port.gatherFacts(period).then((facts) => realIncidentsIn(facts, actions));
  const late = delay(RECORDS_MS, undefined, { ref: false, signal: stopped });
  return await Promise.race([found, late]).catch(() => undefined);
}

/** Never rejects. */
async function runSteps(running: RunningDrill, run: OperationRun) {
  const { drill, order, probe, foreignHeals } = running;
  const { log } = probe;
  const steps: DrillOutcome['steps'] = [];
  const moves = new DrillActionGenerator(drill.steps, order.seed, running.port.store.listHosts());
  const guard = startGuard(running);
  const signal = AbortSignal.any([run.signal, guard.signal]);
  const endedBy = (error: unknown): Ended => {
    if (run.signal.aborted) return new Ended('aborted', 'the drill was stopped');
    const cause: unknown = guard.signal.aborted ? guard.signal.reason : error;
    const [commonest] = log.hasWrittenSince(0) ? [] : log.figures().errorKinds;
    if (cause instanceof Ended && commonest)
      return new Ended(
        'aborted',
        `${cause.message}. No steps were run. Check that this computer can reach the nodes' client ports or their hosts: ${commonest.text}`,
      );
    if (cause instanceof Ended) return cause;
    const { host, message, nextStep, remedies } = failureOf(cause);
    run.recommend(remedies);
    return new Ended('notInjected', `step ${steps.length}${host ? ` on ${host}` : ''}: ${message} ${nextStep}`);
  };
  const record = (step: string, work: () => Promise<string>, verb?: string) =>
    run.step({ ...clusterStepName(step), verb }, async (report) => {
      const startedAtMs = log.elapsedMs;
      const stopTelling = running.port.background.every(TELL_INTERVAL_MS, "report a drill's progress", () =>
        tell(running, report, steps.length),
      );
      const result = await work().catch(endedBy);
      stopTelling();
      const outcome = result instanceof Ended ? result.message : result;
      steps.push({ step, startedAtMs, endedAtMs: log.elapsedMs, outcome });
      if (result instanceof Ended)
        throw new FailureError(
          { kind: 'drillEnded', message: outcome, nextStep: 'Read the drill report.' },
          { cause: result },
        );
      return { state: 'succeeded', detail: outcome };
    });
  try {
    await record(BEGIN, () => begin(running, signal));
    for (const step of drill.steps) {
      guard.check();
      signal.throwIfAborted();
      await record(step.name, () => runDrillStep(running, { step, moves }, signal), step.verb);
      // Check for another console's heal, which may be what ended a step such as "until: healthy".
      await foreignHeals.poll();
      if (foreignHeals.found !== null) throw healedElsewhere(foreignHeals.found);
    }
    return { steps, ended: null, stall: guard.longestStall() };
  } catch (error) {
    return { steps, ended: endedBy(rootOf(error)), stall: guard.longestStall() };
  } finally {
    guard.stop();
  }
}

/** The outcome describes each probe, so that the audit log records the probes' commands. */
async function begin({ drill, probe, application }: RunningDrill, signal: AbortSignal): Promise<string> {
  await waitUntil(() => probe.log.hasWrittenSince(0) && application.tryToBegin(), signal);
  return ['writes are acknowledged', ...drill.probes.map(({ name, text }) => `probe ${name} succeeds (${text})`)].join(
    '; ',
  );
}

function resultOf(proofs: DrillReport['healing']) {
  const state = proofs.length > 0 && proofs.every(({ holds }) => holds) ? 'succeeded' : 'unknown';
  return { state, detail: proofs.map(({ text }) => text).join(' ') || null, proofs } as const;
}

const healedElsewhere = (title: string) =>
  new Ended('aborted', `another console healed ${title} during the drill, or something on its host ended it`);

function rootOf(error: unknown): unknown {
  return error instanceof FailureError && error.cause !== undefined ? rootOf(error.cause) : error;
}

function tell({ drill, probe: { log } }: RunningDrill, report: StepProgressReporter, doneSteps: number): void {
  report.progress(
    doneSteps / (drill.steps.length + 1),
    `last write ${formatDuration(log.gapMs)} ago, longest downtime ${formatDuration(log.longestGapMs)}`,
  );
}

/** Checks the abort conditions until it is stopped. The signal's reason says which one was met. */
function startGuard({
  port,
  order,
  drill,
  probe,
  watch,
  doubts,
  foreignHeals,
  application,
  ownFaults,
  disks,
}: RunningDrill) {
  const abort = new AbortController();
  let stall = { fromMs: 0, toMs: 0 };
  const standstill = createSuspendDetector(Date.now, (pauseMs) => {
    const [stallMs, toMs] = [pauseMs - GUARD_INTERVAL_MS, probe.log.elapsedMs];
    if (stallMs > stall.toMs - stall.fromMs) stall = { fromMs: toMs - stallMs, toMs };
  });
  const check = () => {
    // Check for a suspended console first, or the cluster would be blamed for the write gap.
    const slept = standstill();
    if (slept) abort.abort(slept);
    try {
      const nodesDown = watch.status.members.filter(({ alive }) => alive !== true).length;
      const vitals = {
        ...probe.log.vitals,
        leaderChanges: watch.leaderChanges,
        nodesDown,
        notGoodMs: application.notGoodMs,
      };
      const met = drill.aborts.find((condition) => condition.isMet(vitals));
      if (met) abort.abort(new Ended('aborted', met.text));
      if (foreignHeals.found !== null) abort.abort(healedElsewhere(foreignHeals.found));
      for (const { ended } of [ownFaults, disks]) if (ended !== null) abort.abort(ended);
      port.background.start("verify a drill's faults", () => doubts.seekProofs());
      port.background.start('look for healed faults', () => foreignHeals.poll());
    } catch (error) {
      // The cluster may have been destroyed meanwhile.
      abort.abort(new Ended('aborted', failureOf(error).message));
    }
  };
  const stopChecking = port.background.every(GUARD_INTERVAL_MS, 'guard a drill', check);
  // Abort if an operator clears faults. Otherwise the drill would pass with shortened faults, and inject more against the
  // operator's will.
  const unsubscribe = port.operations.onChange(({ kind, title, clusterId }) => {
    if (clusterId !== order.clusterId) return;
    if (kind === 'faultHeal' || (RENEWING.has(kind) && watch.heldFaults.length > 0))
      abort.abort(new Ended('aborted', `an operator ran "${title}" during the drill`));
  });
  const stop = () => {
    stopChecking();
    unsubscribe();
  };
  return { signal: abort.signal, check, stop, longestStall: () => stall };
}

/**
 * Notices that the console did not run, as in a closed laptop. Its clients and probes saw nothing of that time.
 * Returns a check to call several times a second. It uses the wall clock, because the monotonic one may stop during sleep.
 */
export function createSuspendDetector(
  clock: () => number = Date.now,
  onPause?: (ms: number) => void,
): () => Ended | null {
  let lastUnixMs = clock();
  return () => {
    const pauseMs = clock() - lastUnixMs;
    lastUnixMs += pauseMs;
    onPause?.(pauseMs);
    if (pauseMs < STANDSTILL_MS) return null;
    return new Ended(
      'aborted',
      `the console was stalled for ${formatDuration(pauseMs)}, so it measured nothing during that time. Keep its computer awake, and run the drill again`,
    );
  };
}
