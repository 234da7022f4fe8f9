/** Runs the drill that Synod writes from an incident, and compares incident, drill and simulator. */
import { setTimeout as sleep } from 'node:timers/promises';
import { periodAroundIncident } from '../../../../electron/contract/incidents/incidents.ts';
import type { Period } from '../../../../electron/contract/basics/period.ts';
import { until } from '../../../fixtures/until.ts';
import { hasCauses, isNear, writeGapOf } from './judge.ts';
import type { Kind } from './kinds.ts';
import type { Testbed } from './testbed.ts';
import { CALM_MS, type Trial } from './trial.ts';

/** The causes that a fault makes itself. For others, a drill has only a stand-in or nothing. */
const WITH_FAULT = new Set<string | null>([
  'killed',
  'stopped',
  'paused',
  'cpuStarved',
  'slowDisk',
  'diskFull',
  'diskFailed',
  'linkCut',
  'linkLossy',
  'linkSlow',
  'largePacketsLost',
  'clientPortBlocked',
]);
/** The independent client waits this long between two puts when it reads, so it cannot see a shorter gap. */
const WITNESS_GAP_MS = 400;

export const hasFault = ({ parts, opens, hasLaterFault }: Kind) =>
  opens !== 0 && !hasLaterFault && parts.every(({ trouble }) => WITH_FAULT.has(trouble.cause));

export interface Drilled {
  readonly kind: string;
  /** null: none was written. */
  readonly text: string | null;
  readonly summary: string;
  readonly sameCause: boolean;
  readonly nearDrill: boolean;
  readonly nearIncident: boolean;
  /** `incident` and `witnessedDrill` are the independent client's; `drill` is that of the drill's own clients. */
  readonly gapsMs?: Record<'incident' | 'witnessedDrill' | 'drill' | 'simulated', number | null>;
}

export async function drillOf(testbed: Testbed, trial: Trial): Promise<Drilled> {
  const { clusterId, witness } = testbed;
  const { kind, truths } = trial;
  const { drills, causes, incidents } = await testbed.console();
  // A short trouble opens no incident. The console's button then takes the period that is shown.
  const incident = trial.incidents.find(({ beganAtUnixMs }) => beganAtUnixMs >= trial.whole.fromUnixMs);
  const period: Period = incident ? periodAroundIncident(incident, Date.now(), await incidents.list()) : trial.whole;
  const { text, sentence, speed } = await drills.imitate({
    period: { clusterId, ...period },
    incidentId: incident?.incidentId ?? null,
  });
  const missed = { kind, text, sameCause: false, nearDrill: false, nearIncident: false };
  if (text === null) return { ...missed, summary: sentence };
  const given = { clusterId, text, source: kind, seed: 1 };
  const simulated = (await drills.whatIf({ ...given, speed, variants: [] })).answers[0]?.figures?.writeGapMs ?? null;
  const { refusals } = await drills.check(given);
  if (refusals.length > 0) return { ...missed, summary: refusals.join(' ') };
  const { operationId } = await drills.run({ ...given, mayStopWrites: true });
  await until(
    'the drill has its report',
    async () => (await drills.reports({ clusterId })).some((run) => run.operationId === operationId),
    400_000,
  );
  const { summary, figures, startedAtUnixMs, endedAtUnixMs } = await drills.report({ operationId });
  await sleep(CALM_MS);
  const ran = { fromUnixMs: startedAtUnixMs, toUnixMs: endedAtUnixMs };
  const again = await causes.explain({ clusterId, ...ran });
  const gapsMs = {
    incident: writeGapOf(trial.calls),
    witnessedDrill: writeGapOf(witness.calls(ran)),
    drill: figures.writeGapMs,
    simulated,
  };
  return {
    kind,
    text,
    summary: `${summary} ${again.sentence}`,
    sameCause: hasCauses(again, truths),
    nearDrill: simulated !== null && isNear(simulated, gapsMs.drill),
    nearIncident:
      simulated !== null && isNear(Math.max(simulated, WITNESS_GAP_MS), Math.max(gapsMs.incident, WITNESS_GAP_MS)),
    gapsMs,
  };
}

export function describeDrilled({ kind, text, summary, ...judged }: Drilled): string {
  const isMiss = !judged.sameCause || !judged.nearDrill || !judged.nearIncident;
  const lines = [`drill of ${kind}: ${JSON.stringify(judged)}`, summary, ...(isMiss && text ? text.split('\n') : [])];
  return lines.map((line) => `   ${line}`).join('\n');
}
