/** Helpers for the causes that end a node's process, or that it raises an alarm for. */
import { asSentence } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type CauseName,
  causeCatalog,
  causeOfAlarm,
  causeOfExit,
} from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import { itemsDuring, periodEndingAt, episodesOf, toPeriod } from '../../../shared/periods.ts';
import { describeNodeError, withSystemError } from '../../monitoring/status/system-errors.ts';
import type { NodeAbsence } from './absences.ts';
import { type DetectedCause, auditEvidence, chartEvidence, journalEvidence, nodeSeriesKeys } from './cause.ts';
import { operatorActionAt, type IndexedIncidentFacts, type NodeIncidentFacts } from './facts.ts';
import { periodDurationText } from './words.ts';

const exitOf = ({ exitReason = 'unknown' }: NodeAbsence) =>
  causeCatalog[causeOfExit({ exitReason })].exits?.[exitReason];

/** The operations that stop a node. */
export const STOPPING = [
  'nodeStop',
  'nodeRestart',
  'clusterRestart',
  'certificatesRotate',
  'membersChange',
  'clusterCreate',
  'clusterRestore',
];

/** The kill of a frozen node is dated less exactly than its return. */
const actBehind = (
  facts: IndexedIncidentFacts,
  { node, ...absence }: NodeAbsence & { node: NodeIncidentFacts },
  kinds: readonly string[],
) =>
  operatorActionAt(facts, { kinds, node, atUnixMs: absence.fromUnixMs }) ??
  (absence.endsFreeze && absence.isOver
    ? operatorActionAt(facts, { kinds, node, atUnixMs: absence.toUnixMs })
    : undefined);

/** null: the rule for pauses reports this absence. */
function causeOf(facts: IndexedIncidentFacts, node: NodeIncidentFacts, absence: NodeAbsence): CauseName | null {
  if (absence.way === 'failed') return causeOfExit(absence);
  // A stop kills a process that does not exit by itself.
  if (absence.way === 'killed' && absence.endsFreeze && actBehind(facts, { ...absence, node }, STOPPING))
    return 'stopped';
  return absence.way === 'paused' ? null : absence.way;
}

/** `kinds`: the operations that end a node with this cause. */
export function findExitCauses(
  facts: IndexedIncidentFacts,
  cause: CauseName,
  kinds: readonly string[] = [],
): DetectedCause[] {
  return facts.nodes.flatMap((node) =>
    node.absences
      .filter((absence) => causeOf(facts, node, absence) === cause)
      .map((absence) => {
        const act = actBehind(facts, { ...absence, node }, kinds);
        const what =
          describeNodeError('could not', absence) ?? withSystemError(exitOf(absence) ?? absence.text, absence);
        // Such an absence begins with the freeze, and the time of the exit is not known.
        const isFreeze = absence.exitReason === 'watchdog' && !absence.endsFreeze;
        const text = isFreeze ? 'froze' : `${what}${act ? ` by ${act.who}` : ''}`;
        const isBack = itemsDuring(node.absences, periodEndingAt(absence.toUnixMs, 0)).length === 1;
        const back = absence.isOver ? `was back after ${periodDurationText(absence)}` : 'has not started again';
        const unasked = kinds.length > 0 && !act ? ' This console has no record of who did it.' : '';
        return {
          ...toPeriod(absence),
          nodes: [node],
          strength: { isDown: true },
          // If a cluster-wide operation stopped the node, name the operation, which is more informative than the stop.
          ...(act?.nodeId === null && { briefs: [`"${act.title}"`] }),
          text,
          ...(isFreeze && { remark: 'the watchdog terminated it later' }),
          subject: { name: `${node.name} on ${node.hostName}`, plural: pluralOf(text) },
          time: `${facts.at(absence.fromUnixMs)}${isBack ? ` and ${back}` : ''}`,
          evidence: [
            ...(act ? [auditEvidence(act)] : []),
            journalEvidence(
              absence,
              node,
              `The flight record and the log of ${node.name} show that it ${what}.${unasked}`,
            ),
            chartEvidence(
              absence,
              nodeSeriesKeys(facts.nodes, 'decidedUpTo'),
              `${node.name} has no samples for that time.`,
            ),
          ],
          details: { isDown: !absence.isOver, who: act?.who, error: absence },
        };
      }),
  );
}

/** Makes a predicate plural. Only "was" is conjugated; any other verb gets "each": "node-1 and node-2 each …". */
const pluralOf = (text: string) => (text.split(' ')[0] === 'was' ? `were${text.slice('was'.length)}` : `each ${text}`);

export const alarmsFor = ({ alarms: spans }: NodeIncidentFacts, cause: CauseName) =>
  spans.filter((span) => causeOfAlarm(span) === cause);

/** Consecutive alarms with the same cause become one finding, with the first alarm's text. */
export function findAlarmCauses(facts: IndexedIncidentFacts, cause: CauseName): DetectedCause[] {
  return facts.nodes.flatMap((node) =>
    episodesOf(alarmsFor(node, cause)).map((episode) => {
      const { kind = 'unknown', systemError, memberSlot } = episode.parts[0] ?? {};
      const text =
        describeNodeError('could not', { systemError }) ??
        causeCatalog[cause].alarms?.[kind] ??
        withSystemError('had an alarm', { systemError });
      return {
        ...toPeriod(episode),
        nodes: [node],
        text,
        subject: { name: `${node.name} on ${node.hostName}`, plural: pluralOf(text) },
        evidence: episode.parts.map((span) =>
          journalEvidence(span, node, asSentence(`${node.name} reported: ${span.text}`)),
        ),
        details: { isAlarm: true, error: { alarm: kind, systemError } },
        ...(kind === 'peerLogDiffers' && { adviceFor: facts.nodes.filter((one) => one.memberSlot === memberSlot) }),
      };
    }),
  );
}

export const findExitAndAlarmCauses = (facts: IndexedIncidentFacts, cause: CauseName) => [
  ...findExitCauses(facts, cause),
  ...findAlarmCauses(facts, cause),
];

/** `text`, unless a run of the period ended for a reason that nobody recorded. */
export function textIfExitsKnown(facts: IndexedIncidentFacts, text: string): string | null {
  const isUnexplained = (node: NodeIncidentFacts, absence: NodeAbsence) =>
    absence.way === 'failed'
      ? exitOf(absence) === undefined
      : absence.isUnclean === true ||
        (absence.way === 'killed' &&
          !operatorActionAt(facts, { kinds: ['nodeKill'], node, atUnixMs: absence.fromUnixMs }));
  return facts.nodes.some((node) => itemsDuring(node.absences, facts).some((one) => isUnexplained(node, one)))
    ? null
    : text;
}

/** Whether a run of the period ended with an error, whichever cause reports it. */
export const hasFailedNodeRun = (facts: IndexedIncidentFacts) =>
  facts.nodes.some((node) => itemsDuring(node.absences, facts).some(({ way }) => way === 'failed'));
