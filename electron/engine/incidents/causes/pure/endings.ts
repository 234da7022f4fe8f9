/** Helpers for the causes that end a node's process, or that it raises an alarm for. */
import type { AlarmKind } from '../../../../../cluster-node/shared/contract/common/alarms.ts';
import type { ExitReason } from '../../../../../cluster-node/shared/contract/common/exit-codes.ts';
import type { CauseName } from '../../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { Remedy } from '../../../../contract/remedies.ts';
import {
  adviceOnError,
  type Erred,
  errorInWords,
  errorKindOf,
  withSystemError,
} from '../../../monitoring/status/system-errors.ts';
import { type Advice, advice, joined } from '../../../state/failures/pure/advice.ts';
import { asSentence } from '../../../state/failures/pure/wording.ts';
import type { Absence } from './absences.ts';
import { type Found, inAudit, inChart, inJournal, nodeSeries } from './cause.ts';
import { actAt, type IndexedFacts, type NodeFacts } from './facts.ts';
import { during, endingAt, episodesOf, periodOf } from './periods.ts';
import { lasted } from './words.ts';

/** The cause that each exit belongs to, and what it says after the node's name. All others belong to `failed`. */
const exits: Readonly<Partial<Record<ExitReason, readonly [cause: CauseName, text: string]>>> = {
  diskReadOnly: ['diskFailed', 'found its data on a read-only file system'],
  accessDenied: ['accessDenied', 'was denied access to its data'],
  diskFailed: ['diskFailed', 'exited after a disk error'],
  diskStoodDown: ['diskFailed', 'shut down after repeated disk errors'],
  entryDamaged: ['diskFailed', 'found that its disk had damaged the log'],
  diskFull: ['diskFull', 'could not start because its disk was full'],
  outOfDescriptors: ['outOfDescriptors', 'ran out of file descriptors'],
  keyUnreadable: ['filesUnusable', 'could not read its key or certificate file'],
  badConfig: ['filesUnusable', 'could not use its configuration or certificates'],
  notStarted: ['filesUnusable', 'could not be started because its program, user or directories were missing'],
  dataRefused: ['dataLost', 'refused to start with missing, damaged or foreign data'],
  watchdog: ['paused', 'froze until the watchdog terminated it'],
  portUnavailable: ['failed', 'could not listen on its port'],
  dataLocked: ['failed', 'found its data directory in use by another process'],
  stateDiverged: ['failed', 'exited because its state differed from the other nodes'],
  invariantViolated: ['failed', 'stopped because an internal safety check failed'],
  superseded: ['failed', 'shut down because the cluster had continued without it'],
};

/** The cause that each alarm belongs to. All others belong to `alarmRaised`. */
const alarms: Readonly<Partial<Record<AlarmKind, CauseName>>> = {
  diskFull: 'diskFull',
  memoryShort: 'quotaReached',
  activated: 'alarmActivated',
  outOfDescriptors: 'outOfDescriptors',
  descriptorsShort: 'outOfDescriptors',
  filesLost: 'dataLost',
  filesRewritten: 'dataLost',
  certificatesUnusable: 'filesUnusable',
  logDamaged: 'diskFailed',
  logUnreadable: 'diskFailed',
  nameUnresolved: 'nameUnresolved',
  addressLost: 'addressChanged',
  peerDisk: 'peerRefused',
  peerLog: 'peerRefused',
  peerRelease: 'peerRefused',
};

/** The system's error says more than the exit or alarm that it led to. */
function causeOfError(erred: Erred): CauseName | null {
  const kind = errorKindOf(erred);
  if (kind === 'fileTooLarge') return 'failed';
  if (kind === 'addressMissing') return 'addressChanged';
  return kind === 'accessDenied' || kind === 'nameUnresolved' ? kind : null;
}

const mendError = ({ name, hostName }: NodeFacts, erred: Erred) => adviceOnError({ node: name, host: hostName }, erred);

const exitOf = ({ exitReason = 'unknown' }: Absence) => exits[exitReason];
const causeOf = (absence: Absence) =>
  absence.way === 'failed' ? (causeOfError(absence) ?? exitOf(absence)?.[0] ?? 'failed') : absence.way;

export const showLog = ({ name }: NodeFacts): Remedy => ({ kind: 'showLog', node: name });
export const readLog = (node: NodeFacts) =>
  advice(`See the log of ${node.name} for the error and how to fix it.`, showLog(node));

interface Ending {
  readonly cause: CauseName;
  /** The operations that end a node in this way. */
  readonly acts?: readonly string[];
  /** How to remove the cause. A node that is down is to be started after that. `who`: the operator, if known. */
  readonly mend: (node: NodeFacts, who?: string) => Advice;
}

export function endings(facts: IndexedFacts, { cause, acts: kinds = [], mend }: Ending): Found[] {
  return facts.nodes.flatMap((node) =>
    node.absences
      .filter((absence) => causeOf(absence) === cause)
      .map((absence) => {
        const act = actAt(facts, { kinds, node, atUnixMs: absence.fromUnixMs });
        const what =
          errorInWords('could not', absence) ?? withSystemError(exitOf(absence)?.[1] ?? absence.text, absence);
        const text = `${what}${act ? ` by ${act.who}` : ''}`;
        const isBack = during(node.absences, endingAt(absence.toUnixMs, 0)).length === 1;
        const back = absence.isOver ? `was back after ${lasted(absence)}` : 'has not started again';
        const unasked = kinds.length > 0 && !act ? ' This console has no record of who did it.' : '';
        const start = advice(`Start ${node.name} if it stays down.`, { kind: 'startNode', node: node.name });
        return {
          ...periodOf(absence),
          nodes: [node],
          strength: { isDown: true },
          // A change of the whole cluster says more than the stops that it needed.
          ...(act?.nodeId === null && { briefs: [`"${act.title}"`] }),
          text,
          subject: { name: `${node.name} on ${node.hostName}`, plural: pluralOf(text) },
          time: `${facts.at(absence.fromUnixMs)}${isBack ? ` and ${back}` : ''}`,
          evidence: [
            ...(act ? [inAudit(act)] : []),
            inJournal(absence, node, `The flight record and the log of ${node.name} show that it ${what}.${unasked}`),
            inChart(absence, nodeSeries(facts.nodes, 'decidedUpTo'), `${node.name} has no samples for that time.`),
          ],
          advice:
            mendError(node, absence) ?? (absence.isOver ? mend(node, act?.who) : joined([mend(node, act?.who), start])),
        };
      }),
  );
}

/** "node-1 and node-2 each …" fits every predicate. */
const pluralOf = (text: string) => (text.split(' ')[0] === 'was' ? `were${text.slice('was'.length)}` : `each ${text}`);

export const alarmsFor = ({ alarms: spans }: NodeFacts, cause: CauseName) =>
  spans.filter((span) => (causeOfError(span) ?? alarms[span.kind] ?? 'alarmRaised') === cause);

interface Alarmed extends Pick<Ending, 'cause' | 'mend'> {
  /** Follows the node's name. */
  readonly says: (kind: AlarmKind) => string;
}

/** Alarms of one cause that follow each other are one finding, in the words of the first. */
export function alarmed(facts: IndexedFacts, { cause, says, mend }: Alarmed): Found[] {
  return facts.nodes.flatMap((node) =>
    episodesOf(alarmsFor(node, cause)).map((episode) => {
      const { kind = 'unknown', systemError } = episode.parts[0] ?? {};
      const text = errorInWords('could not', { systemError }) ?? says(kind);
      return {
        ...periodOf(episode),
        nodes: [node],
        text,
        subject: { name: `${node.name} on ${node.hostName}`, plural: pluralOf(text) },
        evidence: episode.parts.map((span) => inJournal(span, node, asSentence(`${node.name} reported: ${span.text}`))),
        advice: mendError(node, { systemError }) ?? mend(node),
      };
    }),
  );
}

/** `text`, unless a run of the period ended for a reason that nobody recorded. */
export function ifExitsAreKnown(facts: IndexedFacts, text: string): string | null {
  const isUnexplained = (node: NodeFacts, absence: Absence) =>
    absence.way === 'failed'
      ? exitOf(absence) === undefined
      : absence.isUnclean === true ||
        (absence.way === 'killed' && !actAt(facts, { kinds: ['nodeKill'], node, atUnixMs: absence.fromUnixMs }));
  return facts.nodes.some((node) => during(node.absences, facts).some((one) => isUnexplained(node, one))) ? null : text;
}

/** Whether a run of the period ended with an error, whichever cause tells of it. */
export const hasFailed = (facts: IndexedFacts) =>
  facts.nodes.some((node) => during(node.absences, facts).some(({ way }) => way === 'failed'));
