/** Writes the drill that imitates a period from its causes, and says where the two differ. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { faultTtl } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { PlaceName } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { Facts } from '../../../contract/causes.ts';
import type { Period } from '../../../contract/period.ts';
import { type Imitation, speedSchema } from '../../../contract/what-if.ts';
import { lengthOf, overlap, widened } from '../../../shared/periods.ts';
import { median, usual } from '../../../shared/statistics.ts';
import { type Named, weights } from '../../incidents/causes/cause.ts';
import { effectsOf } from '../../incidents/causes/effect.ts';
import { explain, findAll, withSymptomsFolded } from '../../incidents/causes/explain.ts';
import { type IndexedFacts, indexFacts } from '../../incidents/causes/facts.ts';
import { clauseOf, NEAR_MS } from '../../incidents/causes/sentence.ts';
import { missingRecords } from '../../incidents/causes/unknowns.ts';
import { LONGEST_PERIOD_MS, type Schedule, scheduleOf } from './schedule.ts';
import { type StandIn, standInsFor } from './stand-ins.ts';

/** These need no step if another cause of that time has one. An injected fault is imitated from its recorded effects. */
const ACCOMPANYING = new Set(['majorityGone', 'catchUp', 'faultInjected']);
/** An incident is noticed after its cause, and may end before it. */
const AROUND_MS = 10_000;
/** The clients find the leader before the first fault. */
const LEAD_MS = 2000;
const SPARE_MS = 30_000;
const SPARE_ELECTIONS = 5;
const SPARE_BUDGET_MS = 120_000;
const LARGE_VALUES = ['# These values need large packets.', 'load:', '  rate: 10', '  value size: 2 KiB'];
const COMMENT_LINE = /\S.{0,96}(?=\s|$)|\S+/g;

interface ImitationOptions {
  readonly name: string;
  readonly place: PlaceName;
  readonly timeZone?: string | undefined;
}

export function imitate(given: Facts, { name, place, timeZone }: ImitationOptions): Imitation {
  const facts = indexFacts(given, timeZone);
  const told = (found: Named) => ({ cause: found.name, text: clauseOf(facts, { ...found, repeats: 0 }) });
  const matter = facts.asked;
  const causes = withSymptomsFolded(findAll(facts).map(keepingLongPauses))
    .filter((found) => overlap({ ...found, toUnixMs: found.toUnixMs + NEAR_MS }, matter))
    .map((found) => ({ found, way: standInsFor(found, { facts, place }) }));
  const schedule = scheduleOf(
    causes.flatMap(({ way }) => (typeof way === 'string' ? [] : way.flatMap((one) => within(matter, one)))),
  );
  const { faults } = schedule;
  const isCovered = (found: Named) =>
    ACCOMPANYING.has(found.name) && faults.some((one) => overlap(widened(one, NEAR_MS), found));
  const lacking = causes.flatMap(({ found, way }) =>
    typeof way !== 'string' || isCovered(found) ? [] : { found, why: way },
  );
  const leader = faults[0] ? leaderAt(facts, faults[0].fromUnixMs) : null;
  const [effect] = effectsOf(facts, []);
  const imitation = {
    name,
    sentence: explain(given, timeZone).sentence,
    stoppedMs: effect?.weight === weights.stopped ? Math.round(lengthOf(effect)) : null,
    speed: usualSpeed(facts),
    imitated: faults.map(({ found, verb, differences }) =>
      Object.assign(told(found), { step: verb, differences: [...differences] }),
    ),
    notImitated: withoutRepeats([...lacking, ...schedule.leftOut], facts),
    notes: [...missingRecords(facts), ...(faults.length > 0 ? notesOn(schedule, facts, leader) : [])],
  };
  const text =
    faults.length === 0
      ? null
      : drillText(imitation, { ...schedule, leader, electionTimeoutMs: facts.electionTimeoutMs });
  return { ...imitation, text };
}

/** An explanation counts a pause as part of a lack of CPU, but that fault never stops a node for so long. */
function keepingLongPauses(found: Named): Named {
  return found.name === 'paused' && lengthOf(found) >= faultTtl.min ? { ...found, symptomOf: [] } : found;
}

/** Leaves out the time long before and after the incident. */
function within(matter: Period, one: StandIn): StandIn[] {
  const { fromUnixMs, toUnixMs } = widened(matter, AROUND_MS);
  if (one.fromUnixMs >= toUnixMs) return [];
  if (one.toUnixMs <= fromUnixMs) return [one];
  return [{ ...one, fromUnixMs: Math.max(fromUnixMs, one.fromUnixMs), toUnixMs: Math.min(toUnixMs, one.toUnixMs) }];
}

/** The speed at this moment may still be that of the incident, to which the drill would add its faults once more. */
function usualSpeed({ nodes }: IndexedFacts): Imitation['speed'] {
  const syncMs = median(nodes, ({ samples }) => usual(samples, ({ fsyncP50Ms }) => fsyncP50Ms));
  const roundTripMs = median(nodes, ({ reports }) => usual(reports, (report) => report.roundTripMs));
  return { ...speedSchema.safeParse({ syncMs }).data, ...speedSchema.safeParse({ roundTripMs }).data };
}

function withoutRepeats(leftOut: Schedule['leftOut'], facts: IndexedFacts): Imitation['notImitated'] {
  const groups = Map.groupBy(leftOut, ({ found, why }) =>
    [found.name, why, ...found.nodes.map(({ name }) => name)].join(),
  );
  return [...groups.values()].flatMap(([first, ...more]) =>
    first
      ? { cause: first.found.name, text: clauseOf(facts, { ...first.found, repeats: more.length }), why: first.why }
      : [],
  );
}

/** Who led under the highest ballot that was recorded up to that moment. null: unknown. */
function leaderAt({ nodes }: IndexedFacts, atUnixMs: number): string | null {
  const [latest] = nodes
    .flatMap(({ samples }) => samples.findLast((one) => one.atUnixMs <= atUnixMs && one.believedLeader) ?? [])
    .sort((a, b) => (b.leaderBallot ?? 0) - (a.leaderBallot ?? 0));
  return nodes.find(({ memberSlot }) => memberSlot === latest?.believedLeader)?.name ?? null;
}

function notesOn({ faults, savedMs }: Schedule, { nowUnixMs }: IndexedFacts, leader: string | null): string[] {
  const isOngoing = faults.some(({ found }) => found.toUnixMs >= nowUnixMs - NEAR_MS);
  const shorter = `The drill is ${formatDuration(savedMs)} shorter than the incident, so its write downtime may be shorter too: each period without a change is limited to ${formatDuration(LONGEST_PERIOD_MS)}.`;
  return [
    ...(leader === null ? ['The leader at the start of the incident is unknown or is no longer a member.'] : []),
    ...(isOngoing ? ['A cause may still be active. Its fault lasts as long as the cause has lasted so far.'] : []),
    ...(savedMs > 0 ? [shorter] : []),
  ];
}

const tenths = (ms: number) => Math.round(ms / 100);
const seconds = (ms: number) => `${tenths(ms) / 10} s`;
const waiting = (ms: number) => (tenths(ms) > 0 ? [`  - wait: ${seconds(ms)}`] : []);

/** Hosts and operators have written parts of these texts. No character of theirs may end the comment. */
function comment(text: string, indent = ''): string[] {
  return (text.replace(/[\p{C}\s]+/gu, ' ').match(COMMENT_LINE) ?? []).map((line) => `${indent}# ${line}`);
}

/** The file of a drill that imitates an incident. Its comments say what each step stands for. */
function drillText(
  { name, sentence, imitated, notImitated, notes }: Omit<Imitation, 'text'>,
  { faults, lastsMs, leader, electionTimeoutMs }: Schedule & { leader: string | null; electionTimeoutMs: number },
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
