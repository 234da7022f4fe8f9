/** Words for what a recovery drops. The report, the warning and the refusal all use them. Pure. */
import { formatList, pluralize } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import { countSlots } from '../data-folders/pure/salvage-plan.ts';
import type { SurveyedDisk } from '../data-folders/salvage.ts';
import type { DroppedValues } from './pure/decision.ts';

export type Dropped = readonly DroppedValues<SurveyedDisk>[];

const MAX_LISTED_RANGES = 5;

const REASONS = {
  behindGap: 'an earlier write is damaged or missing on every disk that was read',
  divergentLog: 'that log differs from the log that is kept',
  otherGeneration: 'they do not belong to the generation that is kept',
  onNoSource: 'they are on no host that can be read now',
} as const;

/** One sentence for each source. */
export function describeDropped(dropped: Dropped): string[] {
  return dropped.map(({ source, slots, why }) => {
    const ranges = slots.map(({ from, upTo }) => (from === upTo ? `${from}` : `${from} to ${upTo}`));
    const listed = ranges.length > MAX_LISTED_RANGES ? [...ranges.slice(0, MAX_LISTED_RANGES), 'more'] : ranges;
    const what = `${pluralize(countSlots(slots), 'slot')} (${formatList(listed)}) ${locationOf(source)}`;
    return `The writes in ${what} are not kept, because ${REASONS[why]}.`;
  });
}

/** What the operator can do instead of accepting the loss. `away`: the hosts that did not answer. */
export function adviceOnDropped(dropped: Dropped, away: readonly string[]): Advice {
  const text = "The recovery loses writes that may have been acknowledged. The nodes' old data stays on their hosts.";
  if (dropped.some(({ why }) => why === 'divergentLog'))
    return advice(text, { kind: 'readRunbook', runbook: 'replicas-differ' });
  if (away.length === 0 || !dropped.some(({ why }) => why === 'behindGap')) return text;
  const repair = `If you can, bring back ${formatList(away, 'or')} first, which may have the missing write.`;
  return advice(`${text} ${repair}`, { kind: 'checkHosts', hosts: [...away] });
}

function locationOf(held: Dropped[number]['source']): string {
  if ('values' in held) return 'that an interrupted recovery has read';
  const { source } = held;
  if ('on' in source) return `of ${source.on.member.name} on ${source.on.host.name}`;
  if ('copy' in source)
    return `that an interrupted recovery has copied to ${source.copy.on?.host.name ?? 'this console'}`;
  return 'seed' in source
    ? 'of the snapshot that the current generation began with'
    : `in the memory of ${source.node ?? 'a node'}`;
}
