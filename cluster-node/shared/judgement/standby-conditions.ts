/** The conditions of a standby, and of a cluster that a standby has frozen. */
import type { DutyFailure } from '../contract/calls/recording.ts';
import { CLIENT_ARRIVAL_MS } from '../contract/clients/client-arrival.ts';
import type { FormerSource } from '../contract/clients/former-source.ts';
import { formatServiceParts } from '../contract/clients/service-summary.ts';
import { standbysWithoutReceiversIn } from '../contract/clients/serving.ts';
import {
  isClosedIn,
  isStandbyStage,
  outdatedServiceIn,
  type StandbyReport,
  type StandbyStop,
  standbyReportIn,
} from '../contract/clients/standby.ts';
import { formatDuration, formatList, pluralize, roundDuration } from '../contract/common/wording.ts';
import {
  type ClusterSituation,
  type ConditionOccurrence,
  clusterHealthRule,
  conditionOccurrence,
  type HealthCondition,
  tenselessOccurrence,
} from './condition.ts';
import { mayWorkByAbsenceReason } from './evidence.ts';

/** Well above what a failover on either side costs. */
export const STANDBY_BEHIND_AFTER_MS = 10_000;

/** A successor calls its former source twice a second. */
const SUCCESSOR_SILENT_AFTER_MS = 30_000;

export const STANDBY_STOP_TEXTS: Readonly<Record<StandbyStop, string>> = {
  compacted: 'The source has compacted revisions that the standby lacks.',
  wentBack: 'The source has gone back to an earlier revision, as after a restore.',
  differs: "The standby's keys differ from the source's.",
  tooLarge: 'A revision of the source is too large for one log entry.',
  recovered: 'The standby was recovered from a lost majority.',
  replaced: 'Another standby has replaced the source, so this cluster must follow that one.',
};

const reportOf = ({ nodes }: Pick<ClusterSituation, 'nodes'>) =>
  standbyReportIn(nodes.map(({ report }) => report?.serving));
const outdatedOf = ({ nodes }: Pick<ClusterSituation, 'nodes'>, forMs?: number) =>
  outdatedServiceIn(
    nodes.map(({ report }) => report?.serving),
    forMs,
  );
const isFrozen = ({ nodes }: ClusterSituation, how: 'frozen' | 'replaced') =>
  nodes.some(({ report }) => report?.serving.freeze === how);

export const formatLag = (ms: number) =>
  ms < 10_000 ? `${(ms / 1000).toFixed(1)} s` : formatDuration(roundDuration(ms));

/** How a headline begins for a standby that has no problem, and the sentence after it. undefined: it is no standby. */
export function describeStandby(situation: Pick<ClusterSituation, 'nodes'>): [string, string] | undefined {
  const report = reportOf(situation);
  if (report === undefined || !isStandbyStage(report.stage)) return undefined;
  const { source, lagMs, verifiedMsAgo } = report;
  const ago =
    verifiedMsAgo === null
      ? 'not verified yet'
      : `verified ${formatDuration(roundDuration(Math.max(1000, verifiedMsAgo)))} ago`;
  const outdated = outdatedOf(situation);
  const unknown = report.service?.isCompared === false ? ' Settings not compared yet.' : '';
  const service = outdated.length > 0 ? ` Out of date: ${formatServiceParts(outdated)}.` : unknown;
  return [
    `Standby of ${source}, ${lagMs === null ? 'catching up' : `${formatLag(lagMs)} behind`}`,
    `Contents ${ago}.${service}`,
  ];
}

/** null: the standby keeps up with its source, or is no standby any more. */
export function standbyFailureOf({ stage, stop, lagMs, pace, source, failure }: StandbyReport): DutyFailure | null {
  if (!isStandbyStage(stage)) return null;
  const lastError = failure ?? undefined;
  if (stop !== null)
    return { condition: 'standbyStopped', text: `${STANDBY_STOP_TEXTS[stop]} The standby keeps its data.`, lastError };
  if (lagMs !== null && lagMs < STANDBY_BEHIND_AFTER_MS) return null;
  const sentences = [
    lagMs === null
      ? `The standby has not caught up with ${source} yet.`
      : `The standby may lack the writes of ${source} from the last ${formatLag(lagMs)}.`,
    pace &&
      `Within ${formatLag(pace.spanMs)}, it copied ${pluralize(pace.copied, 'revision')} while the source wrote ${pace.written}.`,
  ];
  return { condition: 'standbyBehind', text: sentences.filter(Boolean).join(' '), lastError };
}

function following(condition: DutyFailure['condition']): HealthCondition['rule'] {
  return clusterHealthRule((now) => {
    const report = reportOf(now);
    // Without a quorum the standby cannot follow, which has its own condition.
    const found = now.quorum.hasQuorum && report ? standbyFailureOf(report) : null;
    if (found?.condition !== condition) return null;
    const beganMsAgo = condition === 'standbyBehind' ? (report?.lagMs ?? 0) : 0;
    return { ...tenselessOccurrence(found.text), lastError: found.lastError, beganMsAgo };
  });
}

function promoted(find: (report: StandbyReport) => string | false | null | undefined): HealthCondition['rule'] {
  return clusterHealthRule((now) => {
    const report = reportOf(now);
    const seen = now.replaced?.frozen && { isSourceFrozen: true, formerSource: now.replaced.frozen };
    const text = report?.stage === 'promoted' && find({ ...report, ...seen });
    return text ? tenselessOccurrence(text) : null;
  });
}

/** A sentence about a former source's own writes, which stays true after an import. null: it has none. */
export function describeLackedWrites(found: FormerSource, source: string, successor: string): string | null {
  const { lackedWrites, mayLackMore, copiedUpTo, foundAt } = found;
  if (lackedWrites === 0) return mayLackMore ? `${source} may have writes that ${successor} did not replicate.` : null;
  const count = `${mayLackMore ? 'at least ' : ''}${pluralize(lackedWrites, 'write')}`;
  const revisions = copiedUpTo + 1 === foundAt ? `revision ${foundAt}` : `revisions ${copiedUpTo + 1} to ${foundAt}`;
  return `${source} has ${count} that ${successor} did not replicate, in ${revisions}.`;
}

/** Why a replaced cluster has no successor. null: it has one, or nothing is known against that. */
function missingSuccessorOf({ successor, nodes }: ClusterSituation): string | null {
  if (successor?.state === 'serves') return null;
  if (successor?.state === 'destroyed') return `Its successor ${successor.name} was destroyed.`;
  // The successor calls only one node, which may be one that does not report.
  const isSilent = nodes.every(({ report, absence }) =>
    report
      ? (report.serving.successorSilentMs ?? 0) >= SUCCESSOR_SILENT_AFTER_MS
      : absence !== null && !mayWorkByAbsenceReason[absence],
  );
  return isSilent ? `Its successor${successor ? ` ${successor.name}` : ''} no longer calls it, and may be lost.` : null;
}

/** Only a console knows of a successor that has not reached this cluster. */
function unfrozenSourceOf({ successor, quorum, nodes }: ClusterSituation): ConditionOccurrence | null {
  if (successor === undefined || successor.state === 'destroyed' || successor.keepsFrozen) return null;
  if (!quorum.hasQuorum || isClosedIn(nodes.map(({ report }) => report?.serving))) return null;
  const { name } = successor;
  // This cluster may be the only side that serves.
  const nextStep =
    successor.state === 'serves'
      ? 'To freeze this cluster, restart one of its nodes from a console.'
      : `It is unknown whether ${name} serves clients. If it does, freeze this cluster by restarting one of its nodes from a console. If ${name} is gone for good, disarm the alarms of this cluster.`;
  const text = `${name} has replaced this cluster without freezing it, and lacks the writes that it accepts. ${nextStep}`;
  return { ...tenselessOccurrence(text), headline: `Replaced by ${name}, but still accepts writes` };
}

function unfrozenPredecessorsOf({ replaced, quorum }: ClusterSituation): ConditionOccurrence | null {
  if (!replaced?.writable.length || !quorum.hasQuorum) return null;
  const names = formatList(replaced.writable);
  return tenselessOccurrence(
    `This cluster has replaced ${names}, but lacks the writes that are still accepted there. To freeze ${names}, restart a node there from a console.`,
  );
}

/** A node that has not heard of the first client yet must not outweigh one that has. */
function clientsAwaitedMsOf({ nodes }: ClusterSituation): number {
  const waits = nodes.flatMap(({ report }) => report?.serving.standby ?? []).map((one) => one.clientsAwaitedMs);
  return waits.every((ms) => ms !== undefined) ? Math.max(0, ...waits) : 0;
}

export const arrivalConditions = {
  clientsNotArrived: {
    rule: clusterHealthRule((now) => {
      const hasLastedMs = clientsAwaitedMsOf(now);
      if (!now.quorum.hasQuorum || hasLastedMs < CLIENT_ARRIVAL_MS) return null;
      const fact = 'The former source had clients, but none';
      return {
        ...conditionOccurrence(
          `${fact} has been served here since the promotion.`,
          `${fact} was served here after the promotion.`,
        ),
        hasLastedMs,
      };
    }),
    health: 'bad',
    says: ['has had no client since its promotion', 'had no client after its promotion'],
    headline: 'No client has arrived since the promotion',
    advice: () =>
      "Check the load balancer's servers and health checks, or give the clients this cluster's endpoints. If you expect no clients, read a key with etcdctl, which ends the incident.",
    runbook: 'clients-not-served',
    // The rule has waited already.
    alertAfterUnits: 0,
  },
} as const satisfies Record<string, HealthCondition>;

export const frozenConditions = {
  frozenByStandby: {
    rule: clusterHealthRule(
      (now) =>
        isFrozen(now, 'frozen') &&
        !isFrozen(now, 'replaced') &&
        tenselessOccurrence('A standby has frozen this cluster for its promotion, and has not finished.'),
    ),
    health: 'bad',
    says: ['is frozen by a standby', 'was frozen by a standby'],
    headline: 'Frozen for the promotion of a standby',
    advice: () =>
      "Check the standby's status. It finishes or thaws this cluster as soon as it has a quorum and reaches it. If the standby is gone for good, disarm the alarms of this cluster.",
    runbook: 'clients-not-served',
  },
  successorMissing: {
    rule: clusterHealthRule((now) => {
      const why = isFrozen(now, 'replaced') && missingSuccessorOf(now);
      return why ? tenselessOccurrence(`This cluster is frozen, and refuses all clients. ${why}`) : null;
    }),
    health: 'bad',
    says: ['is frozen, and has no successor', 'was frozen, and had no successor'],
    headline: 'Frozen, and no successor serves its clients',
    advice: () =>
      'Bring the successor back, or restore its backup. If it is gone for good, disarm the alarms of this cluster, which then serves without the writes that the successor took. If another cluster serves the clients, destroy this one or make it a standby. If the successor was detached while this cluster was down, detach it again.',
    runbook: 'clients-not-served',
  },
  bothSidesWritable: {
    rule: clusterHealthRule((now) => unfrozenSourceOf(now) ?? unfrozenPredecessorsOf(now)),
    health: 'warn',
    says: ['is one of two sides that accept writes', 'was one of two sides that accepted writes'],
    advice: () =>
      'If the successor serves clients, freeze the former source by restarting one of its nodes from a console. Move its clients to the successor, and export the writes that only the former source has.',
    runbook: 'clients-not-served',
  },
  rivalSuccessor: {
    rule: clusterHealthRule(({ replaced, quorum }) => {
      if (!replaced?.rivals?.length || !quorum.hasQuorum) return null;
      return tenselessOccurrence(
        `This cluster and ${formatList(replaced.rivals)} have replaced the same source. Each accepts writes that the other lacks, and nothing freezes them.`,
      );
    }),
    health: 'warn',
    says: ['is one of two successors that accept writes', 'was one of two successors that accepted writes'],
    advice: () =>
      'Choose one of them, and move all clients there. Export the writes that you need from the other, and then make it a standby or destroy it.',
    runbook: 'clients-not-served',
  },
  replacedByStandby: {
    rule: clusterHealthRule((now) => {
      if (!isFrozen(now, 'replaced') || missingSuccessorOf(now) !== null) return null;
      const { cluster, successor } = now;
      const lacked = successor?.found && describeLackedWrites(successor.found, cluster.name, successor.name);
      const first = lacked ? ` ${lacked} Copy those that you need first.` : '';
      return tenselessOccurrence(
        `Its standby was promoted. Make this cluster a standby of its successor, or destroy it.${first}`,
      );
    }),
    health: 'warn',
    says: ['was replaced by its standby', 'was replaced by its standby'],
    headline: 'Serves no clients',
  },
} as const satisfies Record<string, HealthCondition>;

export const standbyConditions = {
  sourceHasWrites: {
    rule: promoted(({ source, formerSource: found, isSourceFrozen }) => {
      if (!found?.lackedWrites || found.isWiped) return null;
      const lacked = describeLackedWrites(found, `The former source ${source}`, 'this cluster');
      return isSourceFrozen
        ? `${lacked} It is frozen now. Once you have imported the writes that you need, detach it or make it a standby.`
        : `${lacked} It is not frozen, and may accept more.`;
    }),
    health: 'warn',
    says: ['has a former source with unreplicated writes', 'had a former source with unreplicated writes'],
    advice: () =>
      'Export those writes, and import the ones that you need. Move the clients that still use the former source. Then stop it and detach it, or make it a standby.',
    runbook: 'clients-not-served',
  },
  sourceWiped: {
    rule: promoted(
      ({ source, formerSource }) =>
        formerSource?.isWiped &&
        `An etcd without the former source's data answers at ${source}. This cluster does not freeze it.`,
    ),
    health: 'warn',
    says: ['finds another etcd in place of its former source', 'found another etcd in place of its former source'],
    advice: () => 'Make sure that no client or load balancer of this cluster uses that etcd. Then detach it.',
    runbook: 'clients-not-served',
  },
  standbyStopped: {
    rule: following('standbyStopped'),
    health: 'warn',
    says: ['has stopped following its source', 'had stopped following its source'],
    advice: () =>
      "If the source's data is right, create the standby again, which sets its present data aside. Otherwise promote it, and accept the loss.",
    runbook: 'site-lost',
  },
  standbyOutdated: {
    rule: clusterHealthRule((now) => {
      // A console changes the source first, and its standby a few seconds later.
      const parts = outdatedOf(now, STANDBY_BEHIND_AFTER_MS);
      if (parts.length === 0) return null;
      return tenselessOccurrence(
        `The standby lacks changes to the ${formatServiceParts(parts)} of ${reportOf(now)?.source}. It writes nothing to the backup destination until it has them.`,
      );
    }),
    health: 'warn',
    says: ['is out of date', 'was out of date'],
    advice: () => "Apply the standby's plan, on a console that has both clusters and their CA key.",
    runbook: 'site-lost',
  },
  standbyLacksReceivers: {
    rule: clusterHealthRule(({ nodes }) => {
      const names = standbysWithoutReceiversIn(nodes.map(({ report }) => report?.serving));
      const sentences = names.map(
        (name) => `The standby ${name} lacks changes to the alert receivers, so its own alerts may reach nobody.`,
      );
      return names.length > 0 ? tenselessOccurrence(sentences.join(' ')) : null;
    }),
    health: 'warn',
    says: ['has an out-of-date standby', 'had an out-of-date standby'],
    advice: () => "Apply the standby's plan, on a console that has both clusters and their CA key.",
    runbook: 'site-lost',
  },
  standbyBehind: {
    rule: following('standbyBehind'),
    health: 'warn',
    says: ['is falling behind its source', 'fell behind its source'],
    advice: () =>
      "Check that the source works, and that the network and the standby's hosts keep up with its writes. Create the standby again only if the last error shows that the source refuses it. Promote it only if the source is lost.",
    runbook: 'site-lost',
  },
  sourceNotFrozen: {
    rule: promoted(
      ({ source, isSourceFrozen, formerSource }) =>
        !isSourceFrozen &&
        !formerSource?.isWiped &&
        `The former source ${source} is not frozen yet. This cluster freezes it as soon as it responds.`,
    ),
    health: 'note',
    says: ['has not frozen its former source', 'had not frozen its former source'],
  },
  sourceWatched: {
    rule: promoted(({ source, isSourceFrozen, isOfEtcd, failure, formerSource: found }) => {
      if (!isSourceFrozen || found?.lackedWrites) return null;
      const subject = `The former source ${source}`;
      const sentences = [
        found && describeLackedWrites(found, subject, 'this cluster'),
        failure === null
          ? isOfEtcd && `${subject} is frozen, but etcd can thaw. Stop it once its clients have moved.`
          : `${subject} does not respond. If it is gone for good, detach it.`,
      ];
      return sentences.filter(Boolean).join(' ');
    }),
    health: 'note',
    says: ['watches its former source', 'watched its former source'],
  },
} as const satisfies Record<string, HealthCondition>;
