/** The table of what can be wrong with a cluster, a node or a host. Incidents and alerts are made of these conditions. */

export const incidentKinds = [
  'writesStopped',
  'clientsNotServed',
  'clientsImpaired',
  'slowCommits',
  'noMargin',
  'silence',
  'nodeDown',
  'alarm',
  'certificates',
  'backup',
  'host',
] as const;
export type IncidentKind = (typeof incidentKinds)[number];

interface Condition {
  /** A subject has at most one condition of a kind at a time. */
  readonly kind: IncidentKind;
  readonly level: 'warn' | 'bad';
  /** What follows the subject's name while the condition holds, and afterwards. */
  readonly says: readonly [present: string, past: string];
  /**
   * What it means during an operation that was planned. `expected`: nothing. `harmlessIfIdle`: nothing, unless the
   * cluster has clients. Missing: as much as at any other time.
   */
  readonly ifPlanned?: 'expected' | 'harmlessIfIdle';
}

const outage = { level: 'bad', ifPlanned: 'harmlessIfIdle' } as const;
const down = { kind: 'nodeDown', level: 'warn', ifPlanned: 'expected' } as const;

const table = {
  noQuorum: { ...outage, kind: 'writesStopped', says: ['has no quorum', 'had no quorum'] },
  noLeader: { ...outage, kind: 'writesStopped', says: ['has no leader', 'had no leader'] },
  notCommitting: { ...outage, kind: 'writesStopped', says: ['is not committing writes', 'did not commit writes'] },
  putsRefused: { ...outage, kind: 'writesStopped', says: ['refuses puts', 'refused puts'] },
  clientsNotServed: { ...outage, kind: 'clientsNotServed', says: ['serves no clients', 'served no clients'] },
  certificatesExpired: {
    kind: 'certificates',
    level: 'bad',
    says: ['has expired certificates', 'had expired certificates'],
  },
  alarmStopsVotes: { kind: 'alarm', level: 'bad', says: ['cannot vote', 'could not vote'] },
  alarmStopsPuts: { kind: 'alarm', level: 'bad', says: ['refuses puts', 'refused puts'] },
  silence: { kind: 'silence', level: 'warn', ifPlanned: 'expected', says: ['does not answer', 'did not answer'] },
  nodeDown: { ...down, says: ['is down', 'was down'] },
  nodeFrozen: { ...down, says: ['is frozen', 'was frozen'] },
  diskHangs: { kind: 'nodeDown', level: 'warn', says: ['has a disk that hangs', 'had a disk that hung'] },
  nodeSilent: { ...down, says: ['does not answer', 'did not answer'] },
  nodeCutOff: { ...down, says: ['is cut off from the leader', 'was cut off from the leader'] },
  alarm: { kind: 'alarm', level: 'bad', says: ['raises an alarm', 'raised an alarm'] },
  hostBad: { kind: 'host', level: 'bad', says: ['has a problem', 'had a problem'] },
  clientsImpaired: {
    kind: 'clientsImpaired',
    level: 'warn',
    ifPlanned: 'harmlessIfIdle',
    says: ['fails some of its clients', 'failed some of its clients'],
  },
  noMargin: {
    kind: 'noMargin',
    level: 'warn',
    ifPlanned: 'expected',
    says: ['tolerates no further failure', 'tolerated no further failure'],
  },
  slowCommits: {
    kind: 'slowCommits',
    level: 'warn',
    ifPlanned: 'harmlessIfIdle',
    says: ['commits slowly', 'committed slowly'],
  },
  quotaNearlyFull: { kind: 'alarm', level: 'warn', says: ['is near its quota', 'was near its quota'] },
  backupFailed: { kind: 'backup', level: 'warn', says: ['has a backup that fails', 'had a backup that failed'] },
  backupOverdue: { kind: 'backup', level: 'warn', says: ['has an overdue backup', 'had an overdue backup'] },
  certificatesExpiring: {
    kind: 'certificates',
    level: 'warn',
    says: ['has certificates that expire soon', 'had certificates that were about to expire'],
  },
} as const satisfies Record<string, Condition>;
export type ConditionName = keyof typeof table;

/** The first one that holds names an incident. */
export const conditions: Readonly<Record<ConditionName, Condition>> = table;
export const conditionNames = Object.keys(table) as ConditionName[];

/** No client can write. */
export function isOutage({ kind }: { readonly kind: IncidentKind }): boolean {
  return kind === 'writesStopped' || kind === 'clientsNotServed';
}

/** A disk hangs if a write has been pending for this long. A slow or busy disk takes far less. */
export const DISK_HANGS_AFTER_MS = 5000;

/** Certificates that expire sooner than this should be replaced. */
export const RENEW_CERTIFICATES_BEFORE_MS = 30 * 86_400_000;
