/** The rows of the table of conditions that are about one node. */
import { type Alarm, type AlarmKind, stoppedByAlarm } from '../contract/common/alarms.ts';
import {
  DISK_HANGS_AFTER_MS,
  FULL_QUOTA_RATIO,
  LONG_EVENT_LOOP_PAUSE_MS,
  NOTICEABLE_COMMIT_MS,
} from '../contract/common/conditions.ts';
import { describeGrowthForecast, describeGrowthRate } from '../contract/common/growth.ts';
import { formatBytes, formatDuration, roundDuration } from '../contract/common/wording.ts';
import { causeOfAlarm, causeOfExit, type CauseName } from './causes/catalog.ts';
import type { AdviceTargets } from './causes/description.ts';
import { adviceTextOf, type CauseSign } from './causes/diagnosis.ts';
import { networkPathCauses } from './causes/network-causes.ts';
import { checkSilentHosts } from './causes/node-causes.ts';
import { causeSignOfQuota } from './client-conditions.ts';
import {
  type HealthCondition,
  type ConditionOccurrence,
  nodeHealthRule,
  tenselessOccurrence,
  conditionOccurrence,
  type ClusterSituation,
} from './condition.ts';
import { causeOfShortage } from './detectors/shortage.ts';
import type { AbsenceReason, NodeEvidence, NodeHealthReport } from './evidence.ts';
import {
  causeSignOfLostContact,
  lastLinkErrorOf,
  networkSymptomDefaults,
  networkPathConditions,
  clientPortConditions,
  peerRefusalConditions,
} from './link-conditions.ts';
import { linkInvolves } from './peer-refusals.ts';
import { isVotingNode } from './quorum.ts';
import { isClusterCommitting, slowSyncCauseOf } from './stalls.ts';

const down = { health: 'warn', ifPlanned: 'expected' } as const;
const seeLog = { advice: ({ nodes }: AdviceTargets) => `See the log of ${nodes}.`, remedies: ['showLog'] } as const;
const notCounted = conditionOccurrence(
  'It is running, but does not count towards the quorum.',
  'It was running, but did not count towards the quorum.',
);

export const nodeConditions = {
  diskFull: {
    health: 'warn',
    rule: underAlarm((kind) => kind === 'diskFull'),
    cause: 'diskFull',
    says: ['has a full disk', 'had a full disk'],
  },
  alarmStopsVotes: {
    health: 'warn',
    rule: underAlarm((kind) => kind !== 'diskFull' && stoppedByAlarm[kind] === 'votes'),
    cause: 'alarmRaised',
    says: ['cannot vote', 'could not vote'],
  },
  alarmStopsPuts: {
    health: 'warn',
    rule: underAlarm((kind) => kind === 'memoryShort'),
    cause: 'quotaReached',
    says: ['has reached the quota', 'had reached the quota'],
    explains: ['putsRefused'],
  },
  alarmActivated: {
    health: 'warn',
    rule: underAlarm((kind) => kind === 'activated'),
    cause: 'alarmActivated',
    says: ['has an alarm that a client activated', 'had an alarm that a client activated'],
    explains: ['putsRefused'],
  },
  recoveryHeldBack: {
    health: 'warn',
    rule: underAlarm((kind) => kind === 'formerQuorum' || kind === 'recoveryUnfinished'),
    cause: 'recoveryUnfinished',
    says: ['is waiting for the restore or recovery to end', 'was waiting for the restore or recovery to end'],
    explains: ['putsRefused'],
  },
  nodeDown: {
    ...down,
    advice: ({ nodes }) => `Start ${nodes}. If that does not help, see the log and the status.`,
    remedies: ['startNode'],
    rule: whileAbsent('exited', conditionOccurrence('Its process has exited.', 'Its process exited.')),
    says: ['is down', 'was down'],
  },
  nodeFrozen: {
    ...down,
    rule: whileAbsent(
      'frozen',
      conditionOccurrence(
        'Its process is running but does not respond.',
        'Its process was running but did not respond.',
      ),
    ),
    cause: 'paused',
    says: ['is frozen', 'was frozen'],
  },
  nodeStopped: {
    rule: whileAbsent('stopped', tenselessOccurrence('It was stopped on request.')),
    health: 'warn',
    cause: 'stopped',
    says: ['is stopped', 'was stopped'],
    ifPlanned: 'expected',
  },
  diskHangs: {
    rule: nodeHealthRule(({ isDiskHanging }, now) => {
      if (!isDiskHanging) return null;
      const long = `more than ${formatDuration(DISK_HANGS_AFTER_MS)}`;
      const pending = conditionOccurrence(`A write has been pending for ${long}.`, `A write was pending for ${long}.`);
      return {
        ...pending,
        hasLastedMs: DISK_HANGS_AFTER_MS,
        sign: { details: { hangs: isClusterCommitting(now) ? 'alone' : 'inOutage' } },
      };
    }),
    health: 'warn',
    cause: 'slowDisk',
    says: ['has a hanging disk', 'had a hanging disk'],
    explains: ['stalled', 'timedOut'],
  },
  nodeMissing: {
    ...down,
    rule: whileAbsent(
      'missing',
      conditionOccurrence(
        'Its host responds, but does not list the node.',
        'Its host responded, but did not list the node.',
      ),
    ),
    says: ['is not found', 'was not found'],
  },
  ...peerRefusalConditions,
  ...networkPathConditions,
  nodeSilent: {
    ...down,
    rule: whileAbsent(
      'unreachable',
      conditionOccurrence('There is no contact with the node.', 'There was no contact with the node.'),
    ),
    says: ['does not respond', 'did not respond'],
    symptomOf: networkPathCauses,
    advice: checkSilentHosts,
    remedies: ['showHost'],
    runbook: 'disk-or-host-dead',
  },
  nodeUnreported: {
    ...down,
    rule: whileAbsent('unreported', conditionOccurrence('Its state is unknown.', 'Its state was unknown.')),
    says: ['does not report', 'did not report'],
    advice: ({ hosts }) => `Find out what prevents ${hosts} from reporting.`,
    remedies: ['showHost'],
  },
  namesUnresolved: {
    health: 'warn',
    rule: underAlarm((kind) => kind === 'nameUnresolved'),
    cause: 'nameUnresolved',
    says: ['cannot resolve a host name', 'could not resolve a host name'],
  },
  nodeCutOff: {
    ...down,
    ...networkSymptomDefaults,
    rule: nodeHealthRule((node, now) => isLeftOut(node, now) && isCutOff(node, now) && lostContact(node, now)),
    says: ['has lost contact with the leader', 'lost contact with the leader'],
  },
  nodeIsolated: {
    ...networkSymptomDefaults,
    rule: nodeHealthRule((node, now) => {
      const { quorum, nodes, voters, refusedLinks } = now;
      if (quorum.hasQuorum || node.report?.reachesQuorum !== false || node.report.believedLeader !== 0) return null;
      // If too few nodes can vote, this node is only waiting for the others.
      const able = nodes.filter((one) => isVotingNode(one) && voters.includes(one.memberSlot));
      const isRefused = refusedLinks.some((link) => linkInvolves(link, node.memberSlot));
      return able.includes(node) && able.length >= quorum.size && !isRefused && lostContact(node, now);
    }),
    health: 'warn',
    says: ['has lost contact with the others', 'lost contact with the others'],
    ifPlanned: 'expected',
  },
  nodeAstray: {
    ...down,
    ...seeLog,
    rule: nodeHealthRule((node, now) => isLeftOut(node, now) && !isCutOff(node, now) && notCounted),
    symptomOf: networkPathCauses,
    says: ['does not follow the leader', 'did not follow the leader'],
  },
  nodeStarting: {
    rule: whileAbsent('starting', tenselessOccurrence('Its process does not respond yet.')),
    health: 'warn',
    says: ['is starting', 'was starting'],
    ifPlanned: 'expected',
  },
  nodeStalls: {
    ...down,
    rule: nodeHealthRule(
      ({ hasStoodStill }) => hasStoodStill && tenselessOccurrence('Its process stalled for several seconds.'),
    ),
    says: ['has stalled', 'stalled'],
    advice: ({ nodes, hosts }) => `See the log of ${nodes} and the load of ${hosts} at that time.`,
  },
  nodeCrashing: {
    ...seeLog,
    rule: nodeHealthRule(({ report }) => {
      if (!report?.crashes) return null;
      const { count, withinMs, last, lastError } = report.crashes;
      const text = `It crashed ${count} times within ${formatDuration(roundDuration(withinMs))}. The last time, it ${last}.`;
      return { ...conditionOccurrence(text, text), lastError };
    }),
    health: 'warn',
    says: ['keeps crashing', 'kept crashing'],
    alertAfterUnits: 0,
  },
  ...clientPortConditions,
  alarm: {
    health: 'warn',
    rule: underAlarm((kind) => kind !== 'nameUnresolved' && stoppedByAlarm[kind] === null),
    cause: 'alarmRaised',
    says: ['raises an alarm', 'raised an alarm'],
  },
  nodeStarved: {
    rule: nodeHealthRule((node, { slowCommits, clients }) => {
      const { shortage, pauseMs = 0 } = node;
      const isNoticed =
        (slowCommits?.worstMs ?? 0) >= NOTICEABLE_COMMIT_MS ||
        clients.findings.some(
          ({ kind, memberSlots }) => kind === 'unanswered' && memberSlots.includes(node.memberSlot),
        );
      const delaysClients = isNoticed && pauseMs >= LONG_EVENT_LOOP_PAUSE_MS;
      if (!shortage || !(delaysClients || slowSyncCauseOf(node) === 'shortage')) return null;
      const pause = formatDuration(Number(pauseMs.toPrecision(2)));
      const text = `It is short of ${shortage === 'cpu' ? 'CPU' : 'memory'} and pauses for up to ${pause}.`;
      return { ...tenselessOccurrence(text), sign: { name: causeOfShortage[shortage] } };
    }),
    health: 'warn',
    cause: 'cpuStarved',
    says: ['keeps stalling', 'kept stalling'],
    explains: ['stalled', 'timedOut', 'unanswered'],
  },
  diskSlow: {
    rule: nodeHealthRule(
      (node) =>
        node.slowSyncMs !== undefined &&
        slowSyncCauseOf(node) === 'disk' &&
        !node.isDiskHanging &&
        tenselessOccurrence(`A sync takes ${formatDuration(Number(node.slowSyncMs.toPrecision(2)))}.`),
    ),
    health: 'warn',
    cause: 'slowDisk',
    says: ['has a slow disk', 'had a slow disk'],
    explains: ['stalled', 'timedOut'],
  },
  nodeUnsupervised: {
    rule: nodeHealthRule(
      ({ report, isUnsupervised }) =>
        report && isUnsupervised && tenselessOccurrence('Nothing would restart it after a crash.'),
    ),
    health: 'warn',
    says: ['has no supervisor', 'had no supervisor'],
    advice: ({ nodes }) => `Start ${nodes}. That starts a new supervisor, and does not interrupt a running node.`,
    remedies: ['startNode'],
    ifPlanned: 'expected',
  },
  nodeUnwatched: {
    rule: nodeHealthRule(
      ({ memberSlot }, { quorum }) =>
        quorum.vouchedFor.includes(memberSlot) && tenselessOccurrence('Its peers report that it is working.'),
    ),
    health: 'warn',
    says: ['does not respond to this console', 'did not respond to this console'],
    symptomOf: ['linkLossy', 'linkSlow'],
    advice: ({ hosts }) =>
      `Check the SSH server of ${hosts} and the network path from this console, then the load and any CPU or memory limits.`,
    remedies: ['showHost'],
    ifPlanned: 'expected',
  },
  hostBad: {
    rule: ({ nodes }) =>
      nodes.flatMap((node) => badHostComponents(node.report?.host).map((found) => ({ ...found, node }))),
    health: 'note',
    says: ['has a problem', 'had a problem'],
  },
  hostBusy: {
    rule: nodeHealthRule(({ isHostBusy }) => isHostBusy && tenselessOccurrence('Its host is short of CPU.')),
    health: 'note',
    isSummary: true,
    says: ['has a busy host', 'had a busy host'],
    advice: ({ hosts }) =>
      `Check which clients send the most requests, and which programs are using the CPU on ${hosts}.`,
  },
  quotaNearlyFull: {
    rule: nodeHealthRule(({ report }) => {
      const { store, alarms } = report ?? {};
      if (alarms?.length || !store?.quotaBytes || store.bytes < FULL_QUOTA_RATIO * store.quotaBytes) return null;
      const share = `more than ${100 * FULL_QUOTA_RATIO} % of ${formatBytes(store.quotaBytes)}`;
      return conditionOccurrence(
        `Keys and history take ${share}. Above the quota, puts are refused.`,
        `Keys and history took ${share}.`,
      );
    }),
    health: 'note',
    says: ['is near the quota', 'was near the quota'],
    advice: (places) => adviceTextOf('quotaReached', places),
    runbook: 'quota-reached',
  },
  diskFilling: {
    rule: nodeHealthRule(({ report }) => {
      const disk = report?.growth?.disk;
      return (
        disk &&
        conditionOccurrence(describeGrowthForecast('disk', disk), `The used space grew by ${describeGrowthRate(disk)}.`)
      );
    }),
    health: 'note',
    says: ['is running out of disk space', 'was running out of disk space'],
    advice: (places) => `Find what is growing. ${adviceTextOf('diskFull', places)}`,
    remedies: ['showHost', 'moveNode'],
    runbook: 'disk-full',
  },
} as const satisfies Record<string, HealthCondition>;

/** One occurrence for each part of a host that is judged bad. */
export function badHostComponents(reasons: NodeHealthReport['host'] = []): ConditionOccurrence[] {
  const bad = reasons.filter(({ level }) => level === 'bad');
  if (bad.length === 0) return [];
  return [...Map.groupBy(bad, ({ subject }) => subject)].map(([part, all]) => {
    const [, past] = tenselessOccurrence(all.map(({ text }) => text).join(' ')).text;
    return { ...conditionOccurrence(all.map(({ text, nextStep }) => `${text} ${nextStep}`).join(' '), past), part };
  });
}

function underAlarm(isMeant: (kind: AlarmKind) => boolean): HealthCondition['rule'] {
  return (now) => {
    const all: ConditionOccurrence[] = [];
    for (const node of now.nodes)
      for (const alarm of node.report?.alarms ?? [])
        if (isMeant(alarm.kind))
          all.push({
            ...tenselessOccurrence(sentenceOf(alarm.text)),
            node,
            alarm,
            lastError: alarm.lastError,
            sign: causeSignOfAlarm(alarm, now),
          });
    return all;
  };
}

export function causeSignOfAlarm(
  alarm: Alarm,
  now: Pick<ClusterSituation, 'nodes' | 'settings'>,
): Partial<CauseSign<NodeEvidence>> & { name: CauseName } {
  const name = causeOfAlarm(alarm);
  if (name === 'quotaReached') return causeSignOfQuota(now);
  const details = { isAlarm: true, error: { alarm: alarm.kind, systemError: alarm.systemError } };
  if (name !== 'peerRefused' && alarm.kind !== 'peerLogDiffers') return { name, details };
  const isNeeded = now.nodes.some(({ report }) => report?.alarms.some(({ kind }) => kind === 'logDiffers'));
  const nodes = now.nodes.filter(({ memberSlot }) => memberSlot === alarm.memberSlot);
  return { name, details: { ...details, isNeeded }, nodes };
}

/** An absent node is no problem if its peers vouch for it. An absent learner does not affect the health. */
function whileAbsent(wanted: AbsenceReason, usual: ConditionOccurrence): HealthCondition['rule'] {
  return nodeHealthRule((node, now) => {
    const { quorum, voters } = now;
    const { absence, absenceText, memberSlot, exit } = node;
    if (absence !== wanted || quorum.vouchedFor.includes(memberSlot)) return null;
    const words = absenceText ? conditionOccurrence(absenceText, absenceText) : usual;
    // If the exit is known, a failed connection adds nothing.
    const isUnexplained = absence === 'unreachable' || (absence === 'exited' && exit === undefined);
    const lastError = isUnexplained ? lastLinkErrorOf(node, now) : exit?.lastError;
    return { ...words, isSlight: !voters.includes(memberSlot), lastError, sign: causeSignOfAbsence(node) };
  });
}

function lostContact(node: NodeEvidence, now: ClusterSituation): ConditionOccurrence {
  return { ...notCounted, lastError: lastLinkErrorOf(node, now), sign: causeSignOfLostContact(node, now) };
}

function causeSignOfAbsence({ absence, exit, shortage }: NodeEvidence): ConditionOccurrence['sign'] {
  if (absence === 'frozen' && shortage) return { name: causeOfShortage[shortage] };
  const details = { isDown: !exit?.isRestarting };
  return absence === 'exited' && exit?.exitReason
    ? { name: causeOfExit(exit), details: { ...details, error: exit } }
    : { details };
}

/** Whether the node could vote, no refusal keeps it out, and a quorum works without it. */
function isLeftOut(node: NodeEvidence, { quorum, voters, refusedLinks }: ClusterSituation): boolean {
  const { memberSlot } = node;
  if (refusedLinks.some((link) => linkInvolves(link, memberSlot))) return false;
  return (
    quorum.hasQuorum === true &&
    isVotingNode(node) &&
    voters.includes(memberSlot) &&
    !quorum.working.includes(memberSlot)
  );
}

function isCutOff({ report, memberSlot }: NodeEvidence, { quorum, nodes }: ClusterSituation): boolean {
  const leader = quorum.leader?.memberSlot ?? 0;
  if (leader === memberSlot) return false;
  const isHeard = nodes.find((one) => one.memberSlot === leader)?.report?.hears.includes(memberSlot) ?? true;
  return !isHeard || !report?.reachesQuorum || !report.hears.includes(leader);
}

function sentenceOf(text: string): string {
  // Capitalize only a plain first word, so that a node's name keeps its case.
  return `${text.replace(/^[a-z](?=[a-z]* )/, (first) => first.toUpperCase())}${/[.?]$/.test(text) ? '' : '.'}`;
}
