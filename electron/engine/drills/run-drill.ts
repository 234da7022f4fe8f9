/**
 * Runs a drill: clients begin to work, the steps happen in order, everything is healed whatever came of them, and what the clients saw is
 * judged. Nothing here holds a fault: the nodes do, and each ends at its own deadline when this console is gone.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { Action } from '../../contract/actions.ts';
import type { DrillReport, DrillVerdict, ProbeFigures } from '../../contract/drills.ts';
import type { ActionPort } from '../actions/action-kind.ts';
import { alreadyThere, consequenceOf, wordsOf } from '../actions/consequence.ts';
import { kindOf } from '../actions/registry.ts';
import { Random } from '../checker/random.ts';
import type { EtcdEndpoint } from '../etcd/grpc-channel.ts';
import { FailureError, failureOf } from '../failures/failure.ts';
import type { OperationRun, StepName } from '../operations/operations.ts';
import { pictureOf } from '../picture/picture.ts';
import { holdingFaults } from '../picture/situation.ts';
import type { Drill, DrillStep } from './file/drill-file.ts';
import { drawMs, inWords, parseDuration } from './file/duration.ts';
import { judgeAll } from './file/expectations.ts';
import { Probe } from './probe/probe.ts';
import { type StepKind, stepKinds } from './file/steps.ts';

const FIRST_WRITE_MS = 10_000;
const WRITES_AGAIN_MS = 60_000;
const LEAVE_WITHIN_MS = 1500;
const LOOK_EVERY_MS = 100;
const TELL_EVERY_MS = 500;
const BEGIN = 'Begin the load';
const LOAD = 'Clients at work';
const HEAL = 'Heal what is left, and see writes';
const JUDGE = 'Judge what the clients saw';

export interface DrillOrder {
  readonly clusterId: string;
  readonly drill: Drill;
  readonly seed: number;
  readonly mayStopWrites: boolean;
  readonly endpoints: readonly EtcdEndpoint[];
}

export type DrillOutcome = Pick<DrillReport, 'verdict' | 'summary' | 'steps' | 'expectations' | 'healing' | 'figures'>;

/** Why a drill ended before its last step. */
class Ended extends Error {
  readonly verdict: DrillVerdict;

  constructor(verdict: DrillVerdict, why: string) {
    super(why);
    this.verdict = verdict;
  }
}

export async function runDrill(port: ActionPort, run: OperationRun, order: DrillOrder): Promise<DrillOutcome> {
  const { clusterId, drill, seed, endpoints } = order;
  run.announce([BEGIN, LOAD, ...drill.steps.map((step, at) => stepName(step, at)), HEAL, JUDGE].map(whole));
  const { clock } = port.faults;
  const startedAtUnixMs = clock();
  const probe = new Probe({ endpoints, seed, budgetMs: drill.budgetMs, prefix: `synod-drill/${run.operationId}/` });
  const steps: DrillReport['steps'] = [];
  let ended: Ended | null = null;
  try {
    await run.step(whole(BEGIN), async () => {
      if (!(await writesWithin(probe, FIRST_WRITE_MS, run.signal)))
        throw new Ended('notInjected', `the cluster took no write within ${inWords(FIRST_WRITE_MS)}, before any step`);
      return { state: 'succeeded', detail: 'writes are acknowledged' };
    });
    await withGuard({ drill, probe, run }, async (signal) => {
      const random = new Random(seed);
      for (const [at, step] of drill.steps.entries()) {
        const name = stepName(step, at);
        const context = { port, run: within(run, { name, signal }), order, probe, random };
        const sinceBegin = () => performance.now() - probe.log.startedAtMs;
        const record = { step: name, startedAtMs: sinceBegin(), endedAtMs: 0, outcome: '', faultUntilMs: null };
        const end = (outcome: string, lastsMs: number | null) => {
          const endedAtMs = sinceBegin();
          const faultUntilMs = lastsMs === null ? null : Math.round(endedAtMs + lastsMs);
          steps.push({ ...record, endedAtMs, outcome, faultUntilMs });
        };
        await run.step(whole(name), async () => {
          try {
            const { outcome, lastsMs } = await doStep(context, step);
            end(outcome, lastsMs);
            return { state: 'succeeded', detail: outcome };
          } catch (error) {
            end(endedBy(signal.aborted ? signal.reason : error).message, null);
            throw error;
          }
        });
      }
    });
  } catch (error) {
    if (run.signal.aborted) {
      await leave(port, { clusterId, probe });
      throw error;
    }
    ended = endedBy(error);
  }
  const healing = await healEverything(port, run, { clusterId, probe }).catch(async (error: unknown) => {
    await leave(port, { clusterId, probe });
    throw error;
  });
  return run.step(whole(JUDGE), async () => {
    const figures = await probe.finish();
    const leaderChanges = port.nodes.leaders.countAfter(clusterId, startedAtUnixMs);
    const expectations = judgeAll(drill.expect, { figures, leaderChanges });
    const { verdict, summary } = verdictOf({ ended, healing, expectations, figures });
    const outcome = { verdict, summary, steps, expectations, healing: healing.text, figures };
    return { state: 'succeeded', detail: summary, ...outcome } as const;
  });
}

/** The console closes in the middle: there is time to heal, but not to judge. */
async function leave(port: ActionPort, { clusterId, probe }: { clusterId: string; probe: Probe }): Promise<void> {
  const action = { kind: 'healAll', clusterId } as const;
  const { run: heals } = kindOf(action);
  const unrecorded: OperationRun = {
    operationId: '',
    signal: AbortSignal.timeout(LEAVE_WITHIN_MS),
    concerns: () => undefined,
    announce: () => undefined,
    step: (_, work) => work({ progress: () => undefined }),
  };
  const healed = typeof heals === 'function' ? heals(port, unrecorded, action) : undefined;
  await Promise.allSettled([healed, probe.stop()]);
}

/** A step's failure holds what its work threw as its cause. */
function endedBy(error: unknown): Ended {
  const thrown = error instanceof FailureError ? error.cause : error;
  return thrown instanceof Ended ? thrown : new Ended('notInjected', failureOf(error).message);
}

interface StepContext {
  readonly port: ActionPort;
  readonly run: OperationRun;
  readonly order: DrillOrder;
  readonly probe: Probe;
  readonly random: Random;
}

interface StepDone {
  readonly outcome: string;
  readonly lastsMs: number | null;
}

async function doStep(context: StepContext, step: DrillStep): Promise<StepDone> {
  const { port, run, order, probe, random } = context;
  if (step.verb === 'wait') {
    const duration = parseDuration(step.of);
    const ms = duration === null ? 0 : drawMs(duration, random);
    await pause(ms, undefined, { signal: run.signal });
    return { outcome: `waited ${inWords(ms)}`, lastsMs: null };
  }
  if (step.verb === 'until') {
    if (!(await writesWithin(probe, order.drill.budgetMs, run.signal)))
      throw new Ended('aborted', 'writes did not come back');
    return { outcome: 'writes are acknowledged', lastsMs: null };
  }
  const kind: StepKind = stepKinds[step.verb as keyof typeof stepKinds];
  const lastsMs = step.lasts === null ? null : drawMs(step.lasts, random);
  const picture = port.nodes.picture(order.clusterId);
  const action = kind.actionOf?.({ picture, random }, step.of, lastsMs ?? 0) ?? 'there is nothing to do';
  if (typeof action === 'string') throw new Ended('notInjected', `${step.verb} ${step.of}: ${action}`);
  return { outcome: await act(context, action), lastsMs };
}

/** Does it as an operator would, with the same refusals. */
async function act({ port, run, order }: StepContext, action: Action): Promise<string> {
  const situation = port.faults.situation(order.clusterId);
  const { refusals, before, after } = consequenceOf(situation, action);
  const picture = pictureOf(situation);
  const { title } = wordsOf(picture, action);
  if (refusals.length > 0) throw new Ended('notInjected', `${title}: ${refusals.join(' ')}`);
  if (!order.mayStopWrites && before.writable !== false && after.writable !== true)
    throw new Ended('notInjected', `${title}: it would leave no quorum, and this drill was not allowed to stop writes`);
  const already = alreadyThere(picture, action);
  if (already !== null) return already;
  const { run: runs } = kindOf(action);
  if (typeof runs !== 'function') throw new Error(`${action.kind} is no step of a drill`);
  const outcome = await runs(port, run, action);
  return typeof outcome === 'string' ? outcome : outcome.outcome;
}

/** Ends the work when clients wait for too long, or the time is up. */
async function withGuard(
  { drill, probe, run }: { drill: Drill; probe: Probe; run: OperationRun },
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { signal } = run;
  const abort = new AbortController();
  const seen = () => `${probe.log.writes} writes, the longest time without one ${inWords(probe.log.longestGapMs)}`;
  const startedAtMs = performance.now();
  const looking = setInterval(() => {
    const why =
      probe.log.gapMs > drill.abortGapMs
        ? `nothing was written for ${inWords(drill.abortGapMs)}`
        : performance.now() - startedAtMs > drill.budgetMs
          ? `it took longer than its budget of ${inWords(drill.budgetMs)}`
          : null;
    if (why !== null) abort.abort(new Ended('aborted', why));
  }, LOOK_EVERY_MS);
  try {
    await run.step(whole(LOAD), async (report) => {
      const telling = setInterval(
        () => report.progress((performance.now() - startedAtMs) / drill.budgetMs, seen()),
        TELL_EVERY_MS,
      );
      await work(AbortSignal.any([signal, abort.signal])).finally(() => clearInterval(telling));
      return { state: 'succeeded', detail: seen() };
    });
  } catch (error) {
    throw abort.signal.aborted && !signal.aborted ? abort.signal.reason : error;
  } finally {
    clearInterval(looking);
  }
}

async function healEverything(
  port: ActionPort,
  run: OperationRun,
  { clusterId, probe }: { clusterId: string; probe: Probe },
): Promise<{ readonly isSure: boolean; readonly text: string }> {
  let healing = { isSure: false, text: 'Not everything is known to be healed.' };
  await run
    .step(whole(HEAL), async () => {
      const action = { kind: 'healAll', clusterId } as const;
      const { run: heals } = kindOf(action);
      if (typeof heals === 'function') await heals(port, within(run, { name: HEAL, signal: run.signal }), action);
      const writes = await writesWithin(probe, WRITES_AGAIN_MS, run.signal);
      const left = holdingFaults(port.faults.situation(clusterId).faults).length;
      const text =
        left > 0
          ? `${left} ${left === 1 ? 'fault is' : 'faults are'} not known to be over: each ends by itself at its deadline.`
          : writes
            ? 'No node holds a fault, and writes are acknowledged.'
            : `No node holds a fault, but nothing was written for ${inWords(WRITES_AGAIN_MS)}.`;
      healing = { isSure: left === 0 && writes, text };
      return { state: healing.isSure ? 'succeeded' : 'unknown', detail: text };
    })
    .catch((error: unknown) => {
      run.signal.throwIfAborted();
      healing = { isSure: false, text: failureOf(error).message };
    });
  return healing;
}

/** Whether a write that began to wait now is acknowledged in time. */
async function writesWithin(probe: Probe, withinMs: number, signal: AbortSignal): Promise<boolean> {
  const before = probe.log.writes;
  const deadlineMs = performance.now() + withinMs;
  while (probe.log.writes === before) {
    if (performance.now() > deadlineMs) return false;
    await pause(LOOK_EVERY_MS, undefined, { signal });
  }
  return true;
}

function verdictOf(of: {
  ended: Ended | null;
  healing: { readonly isSure: boolean; readonly text: string };
  expectations: DrillReport['expectations'];
  figures: ProbeFigures;
}): { verdict: DrillVerdict; summary: string } {
  const broken = of.expectations.filter(({ holds }) => holds === false);
  const unsafe = broken.some(({ name }) => name === 'linearizable' || name === 'lost writes');
  const inText = (list: typeof broken) =>
    list.map(({ name, seen, wanted }) => `${name}: ${seen}, wanted ${wanted}`).join('; ');
  if (unsafe || (of.ended === null && broken.length > 0))
    return { verdict: 'fail', summary: `Failed. ${inText(broken)}.` };
  if (of.ended !== null) {
    const word = of.ended.verdict === 'aborted' ? 'Aborted' : 'Not carried out';
    return { verdict: of.ended.verdict, summary: `${word}: ${of.ended.message}.`.replace(/\.\.$/, '.') };
  }
  const open = of.expectations.filter(({ holds }) => holds === null);
  if (open.length > 0) return { verdict: 'unknown', summary: `Not known: ${inText(open)}.` };
  if (!of.healing.isSure) return { verdict: 'unknown', summary: of.healing.text };
  const { writes, writeGapMs } = of.figures;
  return {
    verdict: 'pass',
    summary: `Passed: ${writes} writes, none lost; the longest time without one was ${inWords(writeGapMs)}.`,
  };
}

/** The steps of an action as parts of the drill's step, which may happen several times. */
function within(run: OperationRun, { name, signal }: { name: string; signal: AbortSignal }): OperationRun {
  const part = (of: StepName): StepName => ({ ...of, step: `${name}: ${of.step}` });
  return {
    operationId: run.operationId,
    signal,
    concerns: (clusterId) => run.concerns(clusterId),
    announce: () => undefined,
    step: (of, action) => run.step(part(of), action),
  };
}

export function stepName({ verb, of, lasts }: DrillStep, at: number): string {
  return `${at + 1}. ${verb} ${of}${lasts === null ? '' : ` for ${lasts.text}`}`;
}

function whole(step: string): StepName {
  return { hostId: null, host: null, step };
}
