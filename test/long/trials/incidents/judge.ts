/** Compares what Synod said with what was really done, and with the record of the independent client. */
import { isOutage } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import type { IncidentExplanation, CauseFinding } from '../../../../electron/contract/incidents/causes.ts';
import type { Incident } from '../../../../electron/contract/incidents/incidents.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { Period } from '../../../../electron/contract/basics/period.ts';
import type { Call } from './witness.ts';

export const MAX_GREEN_MS = 10_000;
export const MAX_RED_MS = 5000;
/** With a longer time between two acknowledged puts, the client is not served. */
const SERVED_EVERY_MS = 1500;
/** A record lags, so an outage that goes on may be told as this much shorter. */
const LAG_MS = 5000;

export interface Truth {
  /** null: nothing was wrong with the cluster. */
  readonly cause: string | null;
  /** null: it was done to the whole cluster. */
  readonly nodeId: string | null;
}

/** The health that an open console showed at one moment. */
export type Glance = Omit<ClusterView['health'], 'points' | 'pointKinds'> & { readonly atUnixMs: number };

/** Everything that one incident is judged by. */
export interface Evidence {
  readonly truths: readonly Truth[];
  readonly explanation: Pick<IncidentExplanation, 'causes' | 'effect' | 'toUnixMs'>;
  /** The outage went on when it was explained. */
  readonly isOngoing: boolean;
  readonly calls: readonly Call[];
  /** null: no console was open. Then the incidents that were found afterwards are all that Synod says. */
  readonly glances: readonly Glance[] | null;
  readonly incidents: readonly Incident[];
}

/**
 * `wrongBlame`: a listed cause names a node that nothing was done to. `explained`: each true cause is listed with
 * exactly its nodes. `unknown`: one is missing, the sentence gives only other reasons, or an outage that goes on is told
 * as over.
 */
export function outcomeOf({ explanation, truths, isOngoing }: Evidence): 'explained' | 'wrongBlame' | 'unknown' {
  const { causes, effect, toUnixMs } = explanation;
  const isEverywhere = (name: string) => truths.some(({ cause, nodeId }) => cause === name && nodeId === null);
  const isTroubled = (id: string) => truths.some(({ cause, nodeId }) => cause !== null && nodeId === id);
  if (causes.some(({ cause, nodeIds }) => !isEverywhere(cause) && !nodeIds.every(isTroubled))) return 'wrongBlame';
  const isNamed = (name: string) => {
    const found = causes.filter(({ cause }) => cause === name);
    const named = new Set(found.flatMap(({ nodeIds }) => nodeIds));
    const wanted = truths.flatMap(({ cause, nodeId }) => (cause === name ? (nodeId ?? []) : []));
    if (isEverywhere(name)) return found.length > 0;
    return named.size === wanted.length && wanted.every((nodeId) => named.has(nodeId));
  };
  const reasons = causes.filter(({ explains, isConsequence }) => explains || isConsequence);
  const isTrue = ({ cause }: CauseFinding) => truths.some((truth) => (truth.cause ?? cause) === cause);
  if (reasons.length > 0 && !reasons.some(isTrue)) return 'unknown';
  if (isOngoing && (effect?.toUnixMs ?? 0) < toUnixMs - LAG_MS) return 'unknown';
  return truths.every(({ cause }) => cause === null || isNamed(cause)) ? 'explained' : 'unknown';
}

/** Whether each true cause is listed with its node. Other causes may be listed too. */
export function hasCauses({ causes }: Pick<IncidentExplanation, 'causes'>, truths: readonly Truth[]): boolean {
  return truths.every(({ cause, nodeId }) =>
    causes.some((one) => one.cause === cause && (nodeId === null || one.nodeIds.includes(nodeId))),
  );
}

/** Within a factor of two. */
export const isNear = (a: number, b: number) => a <= 2 * b && b <= 2 * a;

/** The longest time without an acknowledged put through any endpoint, from the first call on. */
export function writeGapOf(calls: readonly Call[]): number {
  const acknowledged = calls.flatMap(({ method, error, toUnixMs }) => (method === 'put' && !error ? toUnixMs : []));
  const moments = [calls[0]?.fromUnixMs ?? 0, ...acknowledged, calls.at(-1)?.toUnixMs ?? 0].sort((a, b) => a - b);
  return Math.max(...moments.map((atUnixMs, at) => atUnixMs - (moments[at - 1] ?? atUnixMs)));
}

/** The longest times for which the client failed, and for which Synod contradicted it. */
export function contradictionsOf({ calls, glances, incidents }: Evidence) {
  const failing = failingPeriods(calls);
  const periodOf = (one: Pick<Incident, 'beganAtUnixMs' | 'endedAtUnixMs'>): Period => ({
    fromUnixMs: one.beganAtUnixMs,
    toUnixMs: one.endedAtUnixMs ?? Number.POSITIVE_INFINITY,
  });
  const shown = (level: Glance['level']) => runsOf(glances ?? [], (glance) => glance.level === level);
  const troubled = incidents.flatMap((incident) => [incident, ...(incident.symptoms ?? [])]).map(periodOf);
  const stopped = incidents
    .filter(isOutage)
    .map((one) => periodOf({ ...one, endedAtUnixMs: one.servedAgainAtUnixMs ?? one.endedAtUnixMs }));
  const green = glances === null ? without(failing, troubled) : shared(failing, shown('ok'));
  return {
    failedMs: longest(failing),
    greenMs: longest(green),
    redMs: longest(shared(servedPeriods(calls), [...shown('bad'), ...stopped])),
  };
}

/** The times in which every put through some endpoint failed. */
function failingPeriods(calls: readonly Call[]): Period[] {
  const puts = calls.filter(({ method }) => method === 'put').map((call) => ({ ...call, atUnixMs: call.fromUnixMs }));
  return [...Map.groupBy(puts, ({ endpoint }) => endpoint).values()].flatMap((own) =>
    runsOf(own, ({ error }) => error !== undefined),
  );
}

/** The times in which puts were acknowledged, through any endpoint. */
function servedPeriods(calls: readonly Call[]): Period[] {
  const moments = calls.flatMap(({ method, error, toUnixMs }) => (method === 'put' && !error ? toUnixMs : []));
  const periods: { fromUnixMs: number; toUnixMs: number }[] = [];
  for (const atUnixMs of moments.sort((a, b) => a - b)) {
    const last = periods.at(-1);
    if (last !== undefined && atUnixMs - last.toUnixMs <= SERVED_EVERY_MS) last.toUnixMs = atUnixMs;
    else periods.push({ fromUnixMs: atUnixMs, toUnixMs: atUnixMs });
  }
  return periods;
}

/** From the first to the last of each unbroken row of moments at which it holds. */
function runsOf<T extends { readonly atUnixMs: number }>(moments: readonly T[], holds: (one: T) => boolean): Period[] {
  const runs: { fromUnixMs: number; toUnixMs: number }[] = [];
  let run: (typeof runs)[number] | null = null;
  for (const moment of moments) {
    if (!holds(moment)) run = null;
    else if (run !== null) run.toUnixMs = moment.atUnixMs;
    else {
      run = { fromUnixMs: moment.atUnixMs, toUnixMs: moment.atUnixMs };
      runs.push(run);
    }
  }
  return runs;
}

const lengthOf = ({ fromUnixMs, toUnixMs }: Period) => toUnixMs - fromUnixMs;
const longest = (periods: readonly Period[]) => Math.round(Math.max(0, ...periods.map(lengthOf)));

function shared(some: readonly Period[], others: readonly Period[]): Period[] {
  return some.flatMap((a) =>
    others.map((b) => ({
      fromUnixMs: Math.max(a.fromUnixMs, b.fromUnixMs),
      toUnixMs: Math.min(a.toUnixMs, b.toUnixMs),
    })),
  );
}

function without(periods: readonly Period[], holes: readonly Period[]): Period[] {
  const around = ({ fromUnixMs, toUnixMs }: Period) => [
    { fromUnixMs: 0, toUnixMs: fromUnixMs },
    { fromUnixMs: toUnixMs, toUnixMs: Number.MAX_SAFE_INTEGER },
  ];
  return holes.reduce<Period[]>(
    (rest, hole) => shared(rest, around(hole)).filter((one) => lengthOf(one) > 0),
    [...periods],
  );
}
