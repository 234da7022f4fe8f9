/** The clients and duties that kept failing, according to one node's events. */
import { type DutyFailure, FAILURE_REPEAT_MS } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { type ClientLockout, lastingFailureOf } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import { tenselessOccurrence } from '../../../../cluster-node/shared/judgement/condition.ts';
import { type HealthProblem, healthProblemOf } from '../../../../cluster-node/shared/judgement/health-problem.ts';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';

type Recording = Pick<NodeRecording, 'events'> & { readonly samples: readonly NodeRecording['samples'][number][] };

/** A failure that is not recorded again within this time has ended. */
const STANDS_MS = FAILURE_REPEAT_MS + 10_000;
/** An event is recorded just before or after its sample. */
const SAME_TICK_MS = 500;

/** Oldest first. Each has the last text and error that were recorded. */
export function dutyFailuresOf({ events, samples }: Recording): (DutyFailure & Period)[] {
  const all: (DutyFailure & { fromUnixMs: number; toUnixMs: number })[] = [];
  const open = new Map<string, (typeof all)[number]>();
  const endAll = (atUnixMs: number) => {
    const lastSampleUnixMs = samples.findLast((one) => one.atUnixMs <= atUnixMs)?.atUnixMs ?? 0;
    for (const one of open.values())
      one.toUnixMs = Math.max(one.toUnixMs, Math.min(one.toUnixMs + STANDS_MS, lastSampleUnixMs));
    open.clear();
  };
  for (const { kind, duty, atUnixMs } of events) {
    if (kind === 'runBegan' && open.size > 0) endAll(atUnixMs);
    if (duty === undefined) continue;
    const span = open.get(duty.condition) ?? { ...duty, fromUnixMs: atUnixMs, toUnixMs: atUnixMs };
    if (!open.has(duty.condition)) all.push(span);
    Object.assign(span, duty, { toUnixMs: atUnixMs });
    if (kind === 'dutyResumed') open.delete(duty.condition);
    else open.set(duty.condition, span);
  }
  endAll(Infinity);
  return all;
}

/** The problem as the judge finds it in a live report. */
export function problemOfDuty(
  { condition, text, lastError }: DutyFailure,
  { clusterId, name }: { readonly clusterId: string; readonly name: string },
): HealthProblem {
  const subject = { id: clusterId, name, clusterId, hostId: null };
  return healthProblemOf(condition, subject, { ...tenselessOccurrence(text), lastError });
}

/** Oldest first. Each lasts from its event for as long as the samples show its error. */
export function lockoutsOf({ events, samples }: Recording): (ClientLockout & Period)[] {
  let next = 0;
  return events.flatMap(({ lockout, atUnixMs }) => {
    if (lockout === undefined) return [];
    const fromUnixMs = atUnixMs - SAME_TICK_MS;
    while ((samples[next]?.atUnixMs ?? Infinity) < fromUnixMs) next += 1;
    let toUnixMs = atUnixMs;
    for (let at = next, sample = samples[at]; sample !== undefined; sample = samples[++at]) {
      if (lastingFailureOf(sample.lockout) !== lockout.failure || sample.atUnixMs > atUnixMs + STANDS_MS) break;
      toUnixMs = sample.atUnixMs + SAME_TICK_MS;
    }
    return { ...lockout, fromUnixMs, toUnixMs };
  });
}
