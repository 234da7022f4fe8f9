/** The data loss report: what a recovery certainly keeps, what it may keep, and what is unknown. Pure. */
import type {
  DisplayKvOperation,
  DisplaySlotValue,
} from '../../../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import {
  pluralize,
  formatDuration,
  formatList,
  roundDuration,
} from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { DataLossReport } from '../../../../contract/changes/recovery.ts';
import { beginningAfter } from '../../../state/store/pure/generation-order.ts';
import { generationOf } from '../../../state/store/records.ts';
import { countSlots } from '../data-folders/pure/salvage-plan.ts';
import { describeDropped } from './dropped.ts';
import { type SurvivingData, rivalGenerationSince } from './remains.ts';
import { formatZonedTime } from '../../../../shared/times.ts';

type Facts = Pick<
  SurvivingData,
  'cluster' | 'nodes' | 'status' | 'generation' | 'disks' | 'plan' | 'dropped' | 'served'
>;
type Figures = Omit<DataLossReport, 'entries'>;

const MAX_LISTED = 10;
const OTHER_SIDE =
  'The logs of the nodes differ, and only one side is kept. Writes that only the other side acknowledged are lost, and they may be of any age.';

export function dataLossReportOf(facts: Facts): DataLossReport {
  const { generation, plan } = facts;
  const { chosenUpTo, upTo } = plan;
  const isComplete = plan.isComplete && rivalGenerationSince(facts) === null;
  const emptySlots = countSlots(plan.empty);
  const waiting = facts.nodes.flatMap((node) => (node.unread ? node.host : []));
  const figures: Figures = {
    generation,
    chosenUpTo,
    acceptedSlots: upTo - chosenUpTo - emptySlots,
    emptySlots,
    // Report no lost slots while disks are still unread, so that a loss found later needs new consent.
    lostSlots: waiting.length > 0 ? 0 : Math.max(0, chosenAnywhere(facts) - upTo),
    isComplete,
    knownUntilUnixMs: isComplete || plan.isOneSide ? null : knownUntil(facts),
  };
  const entry = (label: string, text: string, details: string[] = []) => ({ label, text, details });
  const unread = facts.nodes.flatMap(({ trouble, host }) => (trouble === null ? [] : host));
  const lostLabel = unread.length === 0 ? 'Certainly lost' : 'Possibly lost';
  const notRead = `The data on ${formatList(waiting)}. The recovery first installs a runtime there, then reads that data and uses it too. Until then, it is unknown which writes are kept.`;
  const notKept = 'Some writes that may have been acknowledged were read, but cannot be used.';
  const dropped = facts.dropped.length === 0 ? [] : [entry('Not kept', notKept, describeDropped(facts.dropped))];
  if (waiting.length > 0) {
    const read = chosenUpTo === 0 ? [] : [entry('Certainly chosen', describeChosen(facts))];
    return { ...figures, entries: [...read, ...dropped, entry('Not read yet', notRead)] };
  }
  const entries = [
    entry('Certainly chosen', describeChosen(facts)),
    ...(figures.acceptedSlots > 0 || dropped.length === 0
      ? [entry('Possibly acknowledged', describeAccepted(figures), acceptedWrites(facts, figures))]
      : []),
    ...dropped,
    ...(figures.lostSlots > 0 ? [entry(lostLabel, describeLost(figures, upTo, unread))] : []),
    entry('Unknown', plan.isOneSide ? OTHER_SIDE : describeUnknown(figures, facts)),
  ];
  return { ...figures, entries };
}

/** For the operation's record. */
export function summarizeDataLoss({
  chosenUpTo,
  acceptedSlots,
  lostSlots,
  isComplete,
  knownUntilUnixMs,
}: DataLossReport): string {
  const since = knownUntilUnixMs === null ? 'that' : formatZonedTime(knownUntilUnixMs);
  const lost = lostSlots === 0 ? '' : `, at least ${lostSlots} lost`;
  return `chosen up to slot ${chosenUpTo}, ${acceptedSlots} more accepted${lost}; ${isComplete ? 'nothing is missing' : `unknown after ${since}`}`;
}

/**
 * The highest slot known to be chosen, according to the disks, the lost nodes' last samples, and what the survivors
 * heard from those nodes.
 */
function chosenAnywhere({ cluster, generation, status, plan }: Facts): number {
  // The slots of a divergent log say nothing about this log.
  if (generation !== generationOf(cluster) || plan.isOneSide) return plan.knownUpTo;
  const samples = status.members.flatMap(({ observation }) => observation?.sample ?? []);
  const heard = samples.flatMap((sample) => [sample, ...sample.peers]).map(({ decidedUpTo }) => decidedUpTo ?? 0);
  return Math.max(plan.knownUpTo, ...heard);
}

/** No write that was acknowledged before this time is missing. */
function knownUntil({ cluster, nodes, generation, disks, plan, status, served }: Facts): number | null {
  // The nodes of a generation that has not served know nothing of the writes that its seed lacks.
  const isUnserved = cluster.beginnings?.some((one) => one.generation === generation && !one.hasServed);
  if (generation === generationOf(cluster) ? served !== 'yes' : isUnserved) return null;
  // Count only chosen slots: a value that was merely accepted may differ from the value that the node executed.
  const kept = disks.flatMap(({ survey }) => survey.caughtUp).filter((one) => one.decidedUpTo <= plan.chosenUpTo);
  // Former members may have kept serving after a later generation began. That generation's writes are all lost, so its
  // start bounds the result.
  const next = beginningAfter(cluster, generation);
  const latestUnixMs = generation === generationOf(cluster) ? status.nowUnixMs : next?.beganAtUnixMs;
  if (kept.length === 0 || latestUnixMs === undefined) return null;
  return Math.min(
    latestUnixMs,
    rivalGenerationSince({ cluster, nodes }) ?? latestUnixMs,
    Math.max(...kept.map(({ atUnixMs }) => atUnixMs)),
  );
}

function describeChosen({ plan: { chosenUpTo, isOneSide }, status }: Facts): string {
  if (chosenUpTo === 0) return 'The disks that were read contain no data.';
  const there = status.members.find(({ sample }) => sample?.appliedUpTo === chosenUpTo)?.sample;
  const content = there && !isOneSide ? ` (revision ${there.revision}, ${pluralize(there.keys, 'key')})` : '';
  return `Everything up to slot ${chosenUpTo}${content}. It is kept.`;
}

function describeAccepted({ acceptedSlots, emptySlots }: Figures): string {
  if (acceptedSlots === 0) return 'Nothing more.';
  const [were, they] = acceptedSlots === 1 ? ['was', 'It is'] : ['were', 'They are'];
  const gaps = emptySlots === 0 ? '' : ` No disk has a valid value for ${pluralize(emptySlots, 'slot')} in between.`;
  return `${pluralize(acceptedSlots, 'later slot')} ${were} accepted and may have been acknowledged. ${they} kept.${gaps}`;
}

function describeLost({ lostSlots }: Figures, upTo: number, unread: readonly string[]): string {
  const elsewhere = unread.length === 0 ? '' : ` It may still be on ${formatList(unread)}, which could not be read.`;
  return `At least ${pluralize(lostSlots, 'slot')} after slot ${upTo}: chosen, but the disks that were read lack the next value.${elsewhere}`;
}

function describeUnknown({ isComplete, knownUntilUnixMs }: Figures, { nodes, status: { nowUnixMs } }: Facts): string {
  // A recovery that reached none of the hosts that answer now has left no trace on them.
  const away = nodes.flatMap(({ trouble, host }) => (trouble?.kind === 'away' ? host : []));
  const unless = away.length === 0 ? '' : `, unless another console has recovered the cluster on ${formatList(away)}`;
  if (isComplete) return `Nothing: the disks that were read form a quorum, so no acknowledged write is lost${unless}.`;
  if (knownUntilUnixMs === null)
    return 'Any writes that the other nodes acknowledged after that are lost, and they may be of any age: it is unknown when this data last had every acknowledged write.';
  const ago = formatDuration(Math.max(1000, roundDuration(nowUnixMs - knownUntilUnixMs)));
  return `Everything after ${formatZonedTime(knownUntilUnixMs)} (${ago} ago). All writes that were acknowledged before then are kept. Later writes that reached only the other nodes are lost.`;
}

function acceptedWrites({ plan }: Facts, { acceptedSlots }: Figures): string[] {
  const taken = [...plan.takes].flatMap(([{ survey }, ranges]) =>
    survey.shown.filter(({ slot }) => ranges.some(({ from, upTo }) => from <= slot && slot <= upTo)),
  );
  const lines = taken
    .toSorted((a, b) => a.slot - b.slot)
    .slice(0, MAX_LISTED)
    .map(({ slot, value }) => `slot ${slot}: ${describeValue(value)}`);
  return lines.length < acceptedSlots && lines.length > 0
    ? [...lines, `and ${acceptedSlots - lines.length} more`]
    : lines;
}

function describeValue(value: DisplaySlotValue): string {
  if (value.kind === 'noOp') return 'no-op';
  if (value.kind === 'stopEntry') return 'a membership change, which the recovery replaces';
  if (value.kind === 'unreadable') return 'unreadable';
  const operations = value.operations.map(({ operation }) => describeOperation(operation)).join(', ');
  return value.condition === null ? operations : `transaction: ${operations}`;
}

function describeOperation(operation: DisplayKvOperation): string {
  if (operation.kind === 'other') return operation.name;
  return operation.kind === 'compact' ? 'compact' : `${operation.kind} ${JSON.stringify(operation.key.text)}`;
}
