/** Writes a drill that imitates an incident from its detected causes, and says where the drill differs from the incident. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { faultTtlSetting } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { InstallMode } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { IncidentFacts } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { type IncidentDrill, simulatedLatenciesSchema } from '../../../contract/drills/what-if.ts';
import { periodMs, periodsOverlap, widenPeriod } from '../../../shared/periods.ts';
import { median, lowerQuartile } from '../../../shared/statistics.ts';
import { type NamedCause } from '../../incidents/causes/cause.ts';
import { clientEffectsOf } from '../../incidents/causes/effect.ts';
import { explainIncident, findAllCauses, withSymptomsFolded } from '../../incidents/causes/explain.ts';
import { type IndexedIncidentFacts, indexIncidentFacts, SAMPLE_SKEW_MS } from '../../incidents/causes/facts.ts';
import { causeClauseOf } from '../../incidents/causes/sentence.ts';
import { describeMissingFlightRecords } from '../../incidents/causes/unknowns.ts';
import { MAX_UNCHANGED_PERIOD_MS, type FaultSchedule, faultScheduleOf } from './schedule.ts';
import { type StandInFault, standInFaultsFor } from './stand-ins.ts';

/** These causes need no step if a concurrent cause has a step. An injected fault is imitated from its effects. */
const ACCOMPANYING = new Set(['majorityGone', 'catchUp', 'faultInjected']);
/** A margin around the incident, which is detected after its cause begins and may end before its cause ends. */
const AROUND_MS = 10_000;
/** Time for the clients to find the leader before the first fault. */
const LEAD_MS = 2000;
const SPARE_MS = 30_000;
const SPARE_ELECTIONS = 5;
const SPARE_BUDGET_MS = 120_000;
const LARGE_VALUES = ['# These values need large packets.', 'load:', '  rate: 10', '  value size: 2 KiB'];
const COMMENT_LINE = /\S.{0,96}(?=\s|$)|\S+/g;

interface ImitationOptions {
  readonly name: string;
  readonly place: InstallMode;
  readonly timeZone?: string | undefined;
}

export function drillFromIncident(given: IncidentFacts, { name, place, timeZone }: ImitationOptions): IncidentDrill {
  const facts = indexIncidentFacts(given, timeZone);
  const reported = (found: NamedCause) => ({ cause: found.name, text: causeClauseOf(facts, { ...found, repeats: 0 }) });
  const matter = facts.asked;
  const causes = withSymptomsFolded(findAllCauses(facts).map(keepingLongPauses))
    .filter((found) => periodsOverlap({ ...found, toUnixMs: found.toUnixMs + SAMPLE_SKEW_MS }, matter))
    .map((found) => ({ found, way: standInFaultsFor(found, { facts, place }) }));
  const schedule = faultScheduleOf(
    causes.flatMap(({ way }) => (typeof way === 'string' ? [] : way.flatMap((one) => within(matter, one)))),
  );
  const { faults } = schedule;
  const isCovered = (found: NamedCause) =>
    ACCOMPANYING.has(found.name) && faults.some((one) => periodsOverlap(widenPeriod(one, SAMPLE_SKEW_MS), found));
  const lacking = causes.flatMap(({ found, way }) =>
    typeof way !== 'string' || isCovered(found) ? [] : { found, why: way },
  );
  const leader = faults[0] ? leaderAt(facts, faults[0].fromUnixMs) : null;
  const [effect] = clientEffectsOf(facts, []);
  const imitation = {
    name,
    sentence: explainIncident(given, timeZone).sentence,
    stoppedMs: effect?.reach === 'everyone' ? Math.round(periodMs(effect)) : null,
    speed: usualSpeed(facts),
    imitated: faults.map(({ found, verb, differences }) =>
      Object.assign(reported(found), { step: verb, differences: [...differences] }),
    ),
    notImitated: withoutRepeats([...lacking, ...schedule.leftOut], facts),
    notes: [...describeMissingFlightRecords(facts), ...(faults.length > 0 ? notesOn(schedule, facts, leader) : [])],
  };
  const text =
    faults.length === 0
      ? null
      : drillText(imitation, { ...schedule, leader, electionTimeoutMs: facts.electionTimeoutMs });
  return { ...imitation, text };
}

/**
 * Makes a long pause a cause of its own. A post-mortem treats it as a symptom of a CPU shortage, but the CPU fault
 * never stops a node for that long.
 */
function keepingLongPauses(found: NamedCause): NamedCause {
  return found.name === 'paused' && periodMs(found) >= faultTtlSetting.min ? { ...found, symptomOf: [] } : found;
}

/** Leaves out the time long before and after the incident. */
function within(matter: Period, one: StandInFault): StandInFault[] {
  const { fromUnixMs, toUnixMs } = widenPeriod(matter, AROUND_MS);
  if (one.fromUnixMs >= toUnixMs) return [];
  if (one.toUnixMs <= fromUnixMs) return [one];
  return [{ ...one, fromUnixMs: Math.max(fromUnixMs, one.fromUnixMs), toUnixMs: Math.min(toUnixMs, one.toUnixMs) }];
}

/**
 * Estimates the cluster's normal latencies. The current latencies may still reflect the incident, and the drill would
 * add its faults on top of them.
 */
function usualSpeed({ nodes }: IndexedIncidentFacts): IncidentDrill['speed'] {
  const syncMs = median(nodes, ({ samples }) => lowerQuartile(samples, ({ fsyncP50Ms }) => fsyncP50Ms));
  const roundTripMs = median(nodes, ({ reports }) => lowerQuartile(reports, (report) => report.roundTripMs));
  return {
    ...simulatedLatenciesSchema.safeParse({ syncMs }).data,
    ...simulatedLatenciesSchema.safeParse({ roundTripMs }).data,
  };
}

function withoutRepeats(leftOut: FaultSchedule['leftOut'], facts: IndexedIncidentFacts): IncidentDrill['notImitated'] {
  const groups = Map.groupBy(leftOut, ({ found, why }) =>
    [found.name, why, ...found.nodes.map(({ name }) => name)].join(),
  );
  return [...groups.values()].flatMap(([first, ...more]) =>
    first
      ? {
          cause: first.found.name,
          text: causeClauseOf(facts, { ...first.found, repeats: more.length }),
          why: first.why,
        }
      : [],
  );
}

/** The leader with the highest ballot recorded up to that time. null: unknown. */
function leaderAt({ nodes }: IndexedIncidentFacts, atUnixMs: number): string | null {
  const [latest] = nodes
    .flatMap(({ samples }) => samples.findLast((one) => one.atUnixMs <= atUnixMs && one.believedLeader) ?? [])
    .sort((a, b) => (b.leaderBallot ?? 0) - (a.leaderBallot ?? 0));
  return nodes.find(({ memberSlot }) => memberSlot === latest?.believedLeader)?.name ?? null;
}

function notesOn(
  { faults, savedMs }: FaultSchedule,
  { nowUnixMs }: IndexedIncidentFacts,
  leader: string | null,
): string[] {
  const isOngoing = faults.some(({ found }) => found.toUnixMs >= nowUnixMs - SAMPLE_SKEW_MS);
  const shorter = `The drill is ${formatDuration(savedMs)} shorter than the incident, so its write downtime may be shorter too: each period without a change is limited to ${formatDuration(MAX_UNCHANGED_PERIOD_MS)}.`;
  return [
    ...(leader === null ? ['The leader at the start of the incident is unknown or is no longer a member.'] : []),
    ...(isOngoing ? ['A cause may still be active. Its fault lasts as long as the cause has lasted so far.'] : []),
    ...(savedMs > 0 ? [shorter] : []),
  ];
}

const tenths = (ms: number) => Math.round(ms / 100);
const seconds = (ms: number) => `${tenths(ms) / 10} s`;
const waiting = (ms: number) => (tenths(ms) > 0 ? [`  - wait: ${seconds(ms)}`] : []);

/** Parts of these texts come from hosts and operators, so no character in them may end the YAML comment. */
function comment(text: string, indent = ''): string[] {
  return (text.replace(/[\p{C}\s]+/gu, ' ').match(COMMENT_LINE) ?? []).map((line) => `${indent}# ${line}`);
}

/** The file of a drill that imitates an incident. Its comments say what each step stands for. */
function drillText(
  { name, sentence, imitated, notImitated, notes }: Omit<IncidentDrill, 'text'>,
  { faults, lastsMs, leader, electionTimeoutMs }: FaultSchedule & { leader: string | null; electionTimeoutMs: number },
): string {
  const steps = faults.flatMap(({ verb, target, settings, differences, atMs, forMs }, at) =>
    [
      comment([`${imitated[at]?.text}.`, ...differences].join(' '), '  '),
      `  - ${verb}: ${target}`,
      Object.entries(settings ?? {}).map(([key, value]) => `    ${key}: ${value}`),
      verb === 'failover' ? [] : `    for: ${seconds(forMs)}`,
      waiting((faults[at + 1]?.atMs ?? lastsMs) - atMs),
    ].flat(),
  );
  const patienceMs = 1000 * Math.ceil((lastsMs + SPARE_MS + SPARE_ELECTIONS * electionTimeoutMs) / 1000);
  const titles = new Set(faults.map(({ found }) => found.cause.title));
  return [
    ...[sentence, ...notImitated.map(({ text, why }) => `Not simulated: ${text}. ${why}`), ...notes].flatMap((text) =>
      comment(text),
    ),
    `name: ${name}`,
    `about: Imitates an incident. ${[...titles].join('. ')}.`,
    'steps:',
    ...(leader === null ? [] : [`  # ${leader} was the leader when the incident started.`, `  - failover: ${leader}`]),
    ...waiting(LEAD_MS),
    ...steps,
    '  - until: writes',
    ...(faults.some(({ settings }) => settings?.size) ? LARGE_VALUES : []),
    'expect:',
    '  # The drill fails for as long as these faults stop writes.',
    '  write gap: 2 failovers',
    'abort:',
    `  write gap: ${seconds(patienceMs)}`,
    `budget: ${seconds(patienceMs + SPARE_BUDGET_MS)}`,
    '',
  ].join('\n');
}
