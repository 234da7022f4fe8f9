/** The conditions of a standby, and of a cluster that a standby has frozen. */
import { formatServiceParts } from '../contract/clients/service-summary.ts';
import {
  isStandbyStage,
  outdatedServiceIn,
  type StandbyReport,
  standbyReportIn,
  type StandbyStop,
} from '../contract/clients/standby.ts';
import { formatDuration, roundDuration } from '../contract/common/wording.ts';
import { clusterHealthRule, type ClusterSituation, type HealthCondition, tenselessOccurrence } from './condition.ts';

/** Well above what a failover on either side costs. */
export const STANDBY_BEHIND_AFTER_MS = 10_000;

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

function following(find: (report: StandbyReport) => string | false | null): HealthCondition['rule'] {
  return clusterHealthRule((now) => {
    const report = reportOf(now);
    // Without a quorum the standby cannot follow, which has its own condition.
    const text = now.quorum.hasQuorum && report && isStandbyStage(report.stage) && find(report);
    return text ? tenselessOccurrence(text) : null;
  });
}

const failureOf = ({ failure }: StandbyReport) => (failure === null ? '' : ` The last attempt failed: ${failure}.`);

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
      "Check the standby's status. It finishes or thaws this cluster as soon as it has a quorum and reaches it.",
    runbook: 'site-lost',
  },
  replacedByStandby: {
    rule: clusterHealthRule(
      (now) =>
        isFrozen(now, 'replaced') &&
        tenselessOccurrence('Its standby was promoted. Make this cluster a standby of its successor, or destroy it.'),
    ),
    health: 'warn',
    says: ['was replaced by its standby', 'was replaced by its standby'],
    headline: 'Serves no clients',
  },
} as const satisfies Record<string, HealthCondition>;

export const standbyConditions = {
  standbyStopped: {
    rule: following(({ stop }) => stop && `${STANDBY_STOP_TEXTS[stop]} The standby keeps its data.`),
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
    says: ['is an out-of-date standby', 'was an out-of-date standby'],
    advice: () => "Apply the standby's plan, on a console that has both clusters and their CA key.",
    runbook: 'site-lost',
  },
  standbyBehind: {
    rule: following((report) => {
      const { stop, lagMs, source } = report;
      if (stop !== null || (lagMs !== null && lagMs < STANDBY_BEHIND_AFTER_MS)) return null;
      return `The standby may lack the latest writes of ${source}.${failureOf(report)}`;
    }),
    health: 'warn',
    says: ['is falling behind its source', 'fell behind its source'],
    advice: () =>
      "Check the source, and that the standby's hosts reach it. If its certificate or password has changed, create the standby again, which keeps its data if the source is the same cluster. If the source is lost, promote the standby.",
    runbook: 'site-lost',
  },
  sourceNotFrozen: {
    rule: clusterHealthRule((now) => {
      const report = reportOf(now);
      if (report?.stage !== 'promoted' || report.isSourceFrozen) return null;
      return tenselessOccurrence(
        `The former source ${report.source} is not frozen yet. This cluster freezes it as soon as it responds.`,
      );
    }),
    health: 'note',
    says: ['has not frozen its former source', 'had not frozen its former source'],
  },
} as const satisfies Record<string, HealthCondition>;
