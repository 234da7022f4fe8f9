/** The conditions and signs of clients that ask for more than a setting, a limit or a revocation allows. */
import { describeClientLimitEffect } from '../contract/clients/client-limits.ts';
import type { ClientFinding } from '../contract/clients/client-service.ts';
import {
  type ExcessiveResourceUse,
  findExcessiveResourceUse,
  formatResourceUse,
  type ClientResource,
  sumResourceUse,
} from '../contract/clients/resource-use.ts';
import { selectsKubeApiServer } from '../contract/clients/kubernetes.ts';
import { kubeApiServersIn, activeClientLimitsIn, lastingFailuresIn } from '../contract/clients/serving.ts';
import type { CauseName } from './causes/catalog.ts';
import { adviceOnClientLimit } from './causes/client-advice.ts';
import type { ClientDemand } from './causes/description.ts';
import { type RequestRefusalKind, requestRefusalDescriptions } from './causes/refusals.ts';
import {
  type HealthCondition,
  type ConditionOccurrence,
  tenselessOccurrence,
  type ClusterSituation,
} from './condition.ts';
import type { NodeEvidence } from './evidence.ts';
import { requestBacklogMs, hasRequestBacklog, type RequestWaits } from './stalls.ts';

type Known = Pick<ClusterSituation, 'nodes' | 'settings'>;

/** For each kind of client failure, the resources whose shortage causes it. */
const SCARCE: Partial<Record<ClientFinding['kind'], readonly ClientResource[]>> = {
  overloaded: ['watches', 'leases', 'bufferedBytes'],
  connectionLimit: ['connections'],
  closed: ['connections'],
};

/**
 * The refusal that each kind of finding proves. Other kinds have several possible causes, which a single observation
 * cannot distinguish.
 */
const ERRORS: Partial<Record<ClientFinding['kind'], RequestRefusalKind>> = {
  unauthenticated: 'unauthenticated',
  denied: 'denied',
  tooLarge: 'tooLarge',
  connectionLimit: 'overLimit',
};

export const clientDemandConditions = {
  clientHoldsMuch: {
    rule: (now) =>
      heavyResourceUsers(now).map((excess) => {
        const whole = excess.resource === 'leases' ? 'the quota' : "a node's capacity";
        const sign = signOf('clientHoarding', excess, now);
        return {
          ...tenselessOccurrence(`${excess.client} holds ${formatResourceUse(excess)}, a large part of ${whole}.`),
          sign,
        };
      }),
    health: 'note',
    says: ['has a client that holds too many resources', 'had a client that held too many resources'],
  },
  limitFailsRequests: {
    rule: (now) => limitsAt(now, { isHarmful: true }),
    health: 'warn',
    says: ['has a limit that makes requests fail', 'had a limit that made requests fail'],
  },
  clientLimited: {
    rule: (now) => limitsAt(now, { isHarmful: false }),
    health: 'note',
    says: ['limits a client', 'limited a client'],
  },
} as const satisfies Record<string, HealthCondition>;

/** An operator has decided on these refusals, so they leave the cluster healthy. But somebody must mend or stop the client. */
export const intendedRefusalConditions = {
  limitRefusesClient: {
    rule: refusedOnPurpose('limited', (client) => `A limit keeps refusing the requests of ${client}.`),
    health: 'note',
    says: ['refuses a limited client', 'refused a limited client'],
    advice: () => adviceOnClientLimit(null)[0],
    remedies: ['showStatus'],
    runbook: 'clients-not-served',
  },
  clientRevoked: {
    rule: refusedOnPurpose('revoked', (client) => `A revoked certificate is still in use by ${client}.`),
    health: 'note',
    says: ['refuses a revoked client', 'refused a revoked client'],
    advice: () => 'If the client should have access, issue a new certificate to it. Otherwise, stop the client.',
    remedies: ['showAccess'],
    runbook: 'clients-not-served',
  },
} as const satisfies Record<string, HealthCondition>;

function refusedOnPurpose(failure: 'limited' | 'revoked', say: (client: string) => string): HealthCondition['rule'] {
  return ({ nodes }) => {
    const all = nodes.flatMap(({ report }) => lastingFailuresIn(report?.serving));
    const errors = new Map(all.flatMap((one) => (one.failure === failure ? [[one.client, one.lastError]] : [])));
    return Array.from(errors, ([part, lastError]) => ({ ...tenselessOccurrence(say(part)), part, lastError }));
  };
}

/**
 * A limit is harmful if it makes requests fail. A block is meant to do that, so it is harmful only if it applies to a
 * Kubernetes API server.
 */
function limitsAt({ nodes }: ClusterSituation, { isHarmful }: { readonly isHarmful: boolean }): ConditionOccurrence[] {
  const reports = nodes.map(({ report }) => report?.serving);
  return activeClientLimitsIn(reports).flatMap((limit) => {
    const harms =
      Boolean(limit.failed) && (limit.rate > 0 || selectsKubeApiServer(limit.client, kubeApiServersIn(reports)));
    const sign = harms ? ({ name: 'requestRefused', details: { limit: limit.client } } as const) : undefined;
    return harms === isHarmful ? { ...tenselessOccurrence(describeClientLimitEffect(limit)), sign } : [];
  });
}

export function causeSignOfRefusal(
  { kind, failure, rejection }: ClientFinding,
  now: ClusterSituation,
): ConditionOccurrence['sign'] {
  const holder = heavyResourceUsers(now).find(({ resource }) => SCARCE[kind]?.includes(resource));
  if (holder) return signOf('clientHoarding', holder, now);
  const error = rejection ?? failure ?? ERRORS[kind];
  const refusal = error && requestRefusalDescriptions[error];
  if (!refusal) return undefined;
  // A node reports a common error only if one client keeps getting it.
  const { cause, demand, step, isCommon, symptomOf } = refusal;
  return demand ? signOf(cause, demand, now) : { name: cause, details: { step }, ...(isCommon && { symptomOf }) };
}

export function causeSignOfQuota(now: Known) {
  const holders = findExcessiveResourceUse(
    sumResourceUse(now.nodes.flatMap(({ report }) => report?.serving.largeHolders ?? [])),
  );
  return signOf('quotaReached', holders.find(({ resource }) => resource === 'leases') ?? { resource: 'keys' }, now);
}

function signOf(name: CauseName, demand: ClientDemand, { nodes, settings }: Known) {
  const apiServers = kubeApiServersIn(nodes.map(({ report }) => report?.serving));
  return { name, details: { demand: { ...demand, settings, apiServers } } };
}

/** The clients that hold a large part of a resource through their own behaviour. */
export function heavyResourceUsers({ nodes, quorum }: ClusterSituation): ExcessiveResourceUse[] {
  const waitsAt = ({
    slowSyncMs = 0,
    syncWaitMs = 0,
    pauseMs = 0,
    isDiskHanging,
    report,
  }: NodeEvidence): RequestWaits => ({
    medianSyncMs: slowSyncMs,
    isSyncStalled: isDiskHanging || requestBacklogMs(syncWaitMs, pauseMs) > 0,
    areCommitsStalled: quorum.hasQuorum === false || requestBacklogMs(report?.serving.stalledMs ?? 0, pauseMs) > 0,
  });
  const all = nodes.map(waitsAt);
  const holdings = nodes.flatMap((node) => {
    const rows = node.report?.serving.largeHolders ?? [];
    if (!hasRequestBacklog(waitsAt(node), all)) return rows;
    return rows.map((row) => ({ ...row, excessive: row.excessive?.filter((one) => one !== 'bufferedBytes') }));
  });
  return findExcessiveResourceUse(sumResourceUse(holdings));
}
