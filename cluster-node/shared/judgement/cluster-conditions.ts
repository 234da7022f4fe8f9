/** The rows of the table of conditions that are about a cluster as a whole. */
import type { ClientFinding } from '../contract/clients/client-service.ts';
import { PROBE_PATH_BROKEN_AFTER_MS } from '../contract/clients/probes.ts';
import { type ExpiringCertificate, mostUrgentCertificates } from '../contract/clients/serving.ts';
import { NOTICEABLE_COMMIT_MS, RENEW_CERTIFICATES_BEFORE_MS } from '../contract/common/conditions.ts';
import { describeGrowthForecast, describeGrowthRate } from '../contract/common/growth.ts';
import { formatList, formatUtcText } from '../contract/common/wording.ts';
import type { BackupProblem } from '../contract/services/backups.ts';
import { adviceTextOf } from './causes/diagnosis.ts';
import { causeSignOfRefusal, clientDemandConditions, intendedRefusalConditions } from './client-conditions.ts';
import { REQUESTS_STALLED_AFTER_MS } from './client-service.ts';
import { clientServiceHeadline, describeClientFinding } from './client-words.ts';
import {
  type ClusterSituation,
  type ConditionOccurrence,
  clusterHealthRule,
  conditionOccurrence,
  type HealthCondition,
  nodeNameLookup,
  tenselessOccurrence,
} from './condition.ts';
import { isDueToDisks, slowSyncCauseOf } from './stalls.ts';

const PHASES = {
  installing: 'Being set up',
  halfInstalled: 'Its setup was not finished',
  starting: 'Starting',
  removing: 'Being removed',
};

const outage = {
  health: 'bad',
  isSummary: true,
  ifPlanned: 'harmlessIfIdle',
} as const;
const aboutClients = {
  advice: () => 'Check the client ports and the errors that clients receive.',
  runbook: 'clients-not-served',
} as const;

export const outageConditions = {
  noQuorum: {
    ...outage,
    rule: clusterHealthRule(({ quorum: { hasQuorum, working, size }, voters, phase, closedAs }) => {
      if (hasQuorum !== false || working.length >= size || phase) return null;
      const fewer = `Fewer than ${size} of ${voters.length} nodes`;
      if (closedAs)
        return {
          ...conditionOccurrence(`${fewer} are working together.`, `${fewer} were working together.`),
          headline: `The ${closedAs === 'standby' ? 'standby' : 'frozen cluster'} has no quorum`,
        };
      return conditionOccurrence(
        `${fewer} are working together. The cluster accepts no writes.`,
        `${fewer} were working together. The cluster accepted no writes.`,
      );
    }),
    says: ['has no quorum', 'had no quorum'],
    headline: 'Writes have stopped',
    advice: (places) => adviceTextOf('majorityGone', places),
    runbook: 'no-quorum',
  },
  noLeader: {
    ...outage,
    rule: clusterHealthRule(
      (now) =>
        now.quorum.hasQuorum === false &&
        !now.phase &&
        now.quorum.working.length >= now.quorum.size &&
        conditionOccurrence(`${countIn(now)}. Writes are waiting.`, `${countIn(now, 'worked')}. Writes waited.`),
    ),
    says: ['has no leader', 'had no leader'],
    headline: 'Writes are waiting for a leader',
    advice: () =>
      'Enough nodes are running. If they do not elect a leader within seconds, check the network between them.',
    runbook: 'no-quorum',
  },
  notCommitting: {
    ...outage,
    rule: clusterHealthRule(
      (now) =>
        stoppedBy(now) === 'stalled' && {
          ...conditionOccurrence(
            'The cluster has a leader, but is not committing pending writes.',
            'The cluster had a leader, but writes waited.',
          ),
          hasLastedMs: REQUESTS_STALLED_AFTER_MS,
        },
    ),
    says: ['is not committing writes', 'did not commit writes'],
    headline: 'Writes are not committed in time',
    advice: () => 'Check the disks of the nodes, and the network between them.',
    runbook: 'no-quorum',
  },
  putsRefused: {
    ...outage,
    rule: clusterHealthRule((now) => stoppedBy(now) === 'putsRefused' && clientsFailing(now)),
    says: ['refuses puts', 'refused puts'],
    advice: () => 'Check the alarms of the nodes, which say why puts are refused.',
    runbook: 'quota-reached',
  },
  clientsNotServed: {
    ...outage,
    ...aboutClients,
    rule: clusterHealthRule((now) => {
      const kind = stoppedBy(now);
      return kind !== null && kind !== 'stalled' && kind !== 'putsRefused' && clientsFailing(now);
    }),
    says: ['is failing to serve clients', 'failed to serve clients'],
  },
} as const satisfies Record<string, HealthCondition>;

/** These conditions explain the findings at individual nodes, so they are listed first. */
export const overridingConditions = {
  certificatesExpired: {
    rule: clusterHealthRule(({ certificatesExpireAtUnixMs: endUnixMs, atUnixMs }) => {
      if (!endUnixMs || endUnixMs > atUnixMs) return null;
      const expired = `Certificates expired on ${formatUtcText(endUnixMs)}`;
      return conditionOccurrence(`${expired}: new connections fail until they are replaced.`, `${expired}.`);
    }),
    health: 'warn',
    cause: 'certificatesExpired',
    says: ['has expired certificates', 'had expired certificates'],
    explains: ['expired', 'handshake'],
  },
  notInService: {
    rule: clusterHealthRule(
      ({ phase, quorum }) =>
        phase && !quorum.hasQuorum && { ...tenselessOccurrence(`${PHASES[phase]}.`), headline: PHASES[phase] },
    ),
    health: 'unknown',
    isSummary: true,
    says: ['is not in service', 'was not in service'],
  },
  consoleSlow: {
    rule: clusterHealthRule(
      ({ isConsoleSlow, quorum }) =>
        quorum.hasQuorum === null &&
        isConsoleSlow &&
        tenselessOccurrence(
          'This console gets too little CPU time, or was asleep. That says nothing about the cluster.',
        ),
    ),
    health: 'unknown',
    says: ['is not visible to this console', 'was not visible to this console'],
    headline: 'The state is unknown: this console is too slow',
    advice: () => 'Wait a moment, or stop the programs that keep this computer busy.',
  },
  silence: {
    rule: clusterHealthRule(
      ({ quorum, isConsoleSlow, phase }) =>
        quorum.hasQuorum === null &&
        !isConsoleSlow &&
        !phase &&
        conditionOccurrence(
          'This console cannot see whether the cluster accepts writes.',
          'This console could not see whether the cluster accepted writes.',
        ),
    ),
    health: 'unknown',
    isSummary: true,
    says: ['does not respond', 'did not respond'],
    headline: 'The state is unknown: this console sees too few nodes',
    advice: () => 'Check the network of this computer, then the hosts.',
    ifPlanned: 'expected',
  },
} as const satisfies Record<string, HealthCondition>;

export const warningConditions = {
  clientsImpaired: {
    ...aboutClients,
    rule: clusterHealthRule((now) => now.quorum.hasQuorum && now.clients.state === 'impaired' && clientsFailing(now)),
    health: 'warn',
    isSummary: true,
    says: ['is failing to serve some clients', 'failed to serve some clients'],
    ifPlanned: 'harmlessIfIdle',
  },
  clientsFail: {
    rule: (now) =>
      now.clients.findings
        .filter((finding) => !isExplained(finding, now) && !isDueToDisks(finding, now))
        .map((ofClients) => ({
          ...tenselessOccurrence(describeClientFinding(ofClients, nodeNameLookup(now))),
          ofClients,
          lastError: ofClients.lastError,
          sign: causeSignOfRefusal(ofClients, now),
        })),
    health: 'warn',
    says: ['is failing client requests', 'failed client requests'],
    advice: () => 'Find the failing clients and check their errors.',
    remedies: ['showClients'],
    runbook: 'clients-not-served',
  },
  faultInjected: {
    rule: clusterHealthRule(
      ({ faults = [] }) =>
        faults.length > 0 &&
        tenselessOccurrence(
          `An injected fault is active: ${formatList([...new Set(faults.map(({ name }) => name))])}.`,
        ),
    ),
    health: 'warn',
    isSummary: true,
    cause: 'faultInjected',
    says: ['has an injected fault', 'had an injected fault'],
  },
  unstable: {
    rule: ({ recurring = [] }) => recurring.map((title) => tenselessOccurrence(`${title}.`)),
    health: 'warn',
    says: ['has a recurring problem', 'had a recurring problem'],
    advice: () => 'See the incident for its cause.',
  },
  noMargin: {
    rule: clusterHealthRule(
      (now) =>
        now.quorum.hasQuorum &&
        now.voters.length >= 3 &&
        workingIn(now) === now.quorum.size &&
        !now.nodes.some(({ absence, memberSlot }) => absence === 'awaited' && now.voters.includes(memberSlot)) &&
        conditionOccurrence(
          `${countIn(now)}, and all of them are needed.`,
          `${countIn(now, 'worked')}, and all of them were needed.`,
        ),
    ),
    health: 'warn',
    isSummary: true,
    says: ['tolerates no further failure', 'tolerated no further failure'],
    advice: () => 'Bring the missing nodes back online before you work on another host.',
    ifPlanned: 'expected',
  },
  votersMissing: {
    rule: clusterHealthRule(
      (now) => now.quorum.hasQuorum && workingIn(now) < now.voters.length && tenselessOccurrence(`${countIn(now)}.`),
    ),
    health: 'warn',
    isSummary: true,
    says: ['is missing a node', 'was missing a node'],
    ifPlanned: 'expected',
  },
  // Clients that reach such a node get old data, or have writes acknowledged that the cluster never gets.
  formerMembersRun: {
    rule: clusterHealthRule(
      ({ formerMembers: names = [] }) =>
        names.length > 0 &&
        tenselessOccurrence(
          `The former member${names.length === 1 ? '' : 's'} ${formatList(names)} may still serve clients.`,
        ),
    ),
    health: 'warn',
    says: ['has a former member that may still be running', 'had a former member that may have been running'],
  },
  // A rolling restart gives the nodes new settings one after another.
  settingsDiffer: {
    rule: clusterHealthRule(
      ({ differingSettings = [], change }) =>
        differingSettings.length > 0 &&
        change?.state !== 'running' &&
        tenselessOccurrence(`The nodes run with different settings: ${differingSettings.join('; ')}.`),
    ),
    health: 'warn',
    says: ['has nodes with different settings', 'had nodes with different settings'],
    advice: () => 'Apply the plan, which gives all nodes the saved settings.',
    remedies: ['applyPlan'],
  },
  slowCommits: {
    rule: clusterHealthRule(({ slowCommits, quorum }) => {
      if (!slowCommits || !quorum.hasQuorum) return null;
      const reached = `The 99th percentile of commit latency reached ${Math.round(slowCommits.worstMs)} ms, far more than usual.`;
      const isSlight = slowCommits.worstMs < NOTICEABLE_COMMIT_MS;
      return { ...conditionOccurrence(reached, reached), isSlight };
    }),
    health: 'warn',
    says: ['commits slowly', 'committed slowly'],
    advice: () => 'See the incident for its cause.',
    ifPlanned: 'harmlessIfIdle',
  },
  changeUnfinished: {
    rule: clusterHealthRule(
      ({ change }) =>
        change?.state === 'blocking' && tenselessOccurrence('An unfinished change is blocking other changes.'),
    ),
    health: 'warn',
    isSummary: true,
    says: ['has an unfinished change', 'had an unfinished change'],
  },
  backupFailed: { ...ofBackups('backupFailed'), says: ['has a backup problem', 'had a backup problem'] },
  backupOverdue: { ...ofBackups('backupOverdue'), says: ['has an overdue backup', 'had an overdue backup'] },
  certificatesExpiring: {
    rule: clusterHealthRule(({ certificatesExpireAtUnixMs: endUnixMs, atUnixMs }) => {
      if (!endUnixMs || endUnixMs <= atUnixMs || endUnixMs - atUnixMs > RENEW_CERTIFICATES_BEFORE_MS) return null;
      const end = formatUtcText(endUnixMs);
      return conditionOccurrence(
        `Certificates expire on ${end}: replace them before then.`,
        `The first certificate would have expired on ${end}.`,
      );
    }),
    health: 'warn',
    says: ['has certificates that expire soon', 'had certificates that were about to expire'],
    advice: () => 'Replace the certificates.',
    remedies: ['rotateCertificates'],
  },
  clientCertificateExpiring: {
    rule: (now) =>
      presentedIn(now)
        .filter(({ isDue }) => isDue)
        .map((one) => ({ ...tenselessOccurrence(expiryOf(one, now)), part: one.name })),
    health: 'warn',
    says: ['has a client whose certificate needs renewal', 'had a client whose certificate needed renewal'],
    advice: () =>
      "Renew the certificate where it was issued, give the client the new files, and make the client reconnect. Replacing the cluster's certificates also renews the client certificates that Synod issued.",
  },
  clientCertificateShortLived: {
    rule: clusterHealthRule((now) => {
      const first = presentedIn(now).find(({ isDue }) => !isDue);
      return (
        first && tenselessOccurrence(`${expiryOf(first, now)} It is short-lived, so automatic renewal is assumed.`)
      );
    }),
    health: 'note',
    says: ['has a client with a short-lived certificate', 'had a client with a short-lived certificate'],
  },
  ...clientDemandConditions,
  // All nodes hold the same database, so this is one finding, for the node that has the least time.
  quotaFilling: {
    rule: clusterHealthRule(({ nodes }) => {
      const [first] = nodes
        .flatMap(({ report }) => report?.growth?.quota ?? [])
        .sort((a, b) => a.fullInMs - b.fullInMs);
      return (
        first &&
        conditionOccurrence(
          describeGrowthForecast('quota', first),
          `The database grew by ${describeGrowthRate(first)}.`,
        )
      );
    }),
    health: 'note',
    says: ['is growing towards its quota', 'was growing towards its quota'],
    advice: (places) =>
      `Check the charts to see whether keys, leases or the history are growing. ${adviceTextOf('quotaReached', places)}`,
    runbook: 'quota-reached',
  },
  ...intendedRefusalConditions,
} as const satisfies Record<string, HealthCondition>;

function ofBackups(condition: BackupProblem['condition']) {
  const rule = clusterHealthRule(
    ({ backupTrouble: found }) =>
      found?.condition === condition &&
      conditionOccurrence(`${found.text} ${found.nextStep}`, tenselessOccurrence(found.text).text[1]),
  );
  return { rule, health: 'note' } as const;
}

function presentedIn({ nodes }: ClusterSituation): ExpiringCertificate[] {
  return mostUrgentCertificates(nodes.flatMap(({ report }) => report?.serving.expiringCertificates ?? []));
}

function expiryOf(
  { name, address, serial, expiresAtUnixMs, isOfCa }: ExpiringCertificate,
  now: ClusterSituation,
): string {
  const certificate = `certificate of ${name} at ${address} (serial number ${serial})`;
  const verb = expiresAtUnixMs > now.atUnixMs ? 'expires' : 'expired';
  return `${isOfCa ? 'A CA in the chain of the' : 'The'} ${certificate} ${verb} on ${formatUtcText(expiresAtUnixMs)}.`;
}

function workingIn({ quorum }: ClusterSituation): number {
  return quorum.working.length + quorum.vouchedFor.length;
}

function countIn(now: ClusterSituation, verb = workingIn(now) > 1 ? 'are working' : 'is working'): string {
  const [working, voters] = [workingIn(now), now.voters.length];
  return `${working === 0 ? 'No node' : voters === 1 ? 'Its only node' : `${working} of ${voters} nodes`} ${verb}`;
}

/** Why a cluster with a leader serves no client. A leader that commits nothing is reported even if the quorum is unknown. */
function stoppedBy({
  quorum: { hasQuorum },
  clients: { state, findings },
}: ClusterSituation): ClientFinding['kind'] | null {
  if (state !== 'stopped' || hasQuorum === false) return null;
  if (findings.some(({ kind }) => kind === 'stalled')) return 'stalled';
  return hasQuorum ? (findings[0]?.kind ?? null) : null;
}

function clientsFailing(now: ClusterSituation): ConditionOccurrence {
  const { findings } = now.clients;
  return {
    ...tenselessOccurrence(findings.map((finding) => describeClientFinding(finding, nodeNameLookup(now))).join(' ')),
    headline: clientServiceHeadline(now.clients)?.slice(0, -1) ?? '',
    ...(findings[0]?.kind !== 'putsRefused' && { hasLastedMs: PROBE_PATH_BROKEN_AFTER_MS }),
  };
}

/** Whether another row says why these clients fail. */
function isExplained({ kind, client, memberSlots }: ClientFinding, now: ClusterSituation): boolean {
  if (kind === 'expired' || kind === 'handshake')
    return client === undefined && (now.certificatesExpireAtUnixMs ?? Infinity) <= now.atUnixMs;
  const waitsForDisk = now.nodes.some((node) => node.isDiskHanging || slowSyncCauseOf(node) !== null);
  const isAtWorkingNode = memberSlots.some((slot) => now.quorum.working.includes(slot));
  if (kind === 'timedOut') return waitsForDisk || now.quorum.hasQuorum === false || !isAtWorkingNode;
  return kind === 'dropped' || kind === 'rejected' || kind === 'putsRefused' || kind === 'stalled';
}
