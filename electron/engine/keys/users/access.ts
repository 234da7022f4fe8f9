/** Reads and changes a cluster's users, roles and authentication. Changes are previewed, and recorded in the audit. */
import { MAX_LISTED_TRAFFIC_ROWS } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import {
  type AccessChange,
  type AccessChangeRequest,
  type AccessPreview,
  type AccessState,
  needsPassword,
} from '../../../contract/keys/users.ts';
import type { ClientTrafficQuery, ClientTrafficReport } from '../../../contract/monitoring/clients.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { newId } from '../../state/store/ids.ts';
import { askNodes, type NodesToAsk, withKnownCause } from '../kv/ask-nodes.ts';
import type { KvDeps } from '../kv/nodes-to-ask.ts';
import { findAffectedCallers } from './callers.ts';
import { planAccessChange } from './plan.ts';
import { type AccessRules, readAccessRules } from './read-access.ts';
import type { AccessStep } from './steps.ts';
import { type ChangeCall, catchRefusal, previewOfPlan, refusalError } from '../../changes/runner/admission.ts';
import type { ChangeCalls } from '../../changes/runner/change-calls.ts';
import { refuseIfConflicting } from '../../changes/runner/conflicts.ts';
import { refuseUnacceptedRisks } from '../../changes/runner/risks.ts';
import type { LiveFleetContext } from '../../monitoring/live/context.ts';
import { pluralize } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { updateLastSeen } from '../../monitoring/telemetry/last-seen.ts';

export interface AccessChangeDeps extends KvDeps, Pick<LiveFleetContext, 'store' | 'operations' | 'keysOf'> {
  readonly trafficOf: (question: ClientTrafficQuery) => Promise<ClientTrafficReport>;
  readonly clock: () => number;
}

const LATELY_MS = 3_600_000;
const CHECK = 'Once the cluster responds again, check the users and roles, and make the changes that are missing.';

export async function getAccessState(
  deps: KvDeps,
  asked: { clusterId: string; asKnownBy: string | null },
): Promise<AccessState> {
  return stateOf(await deps.nodesFor(asked), asked.asKnownBy !== null);
}

/** The steps are calls of etcd's API and need no host, so the change has no operation and takes no lock. */
export const accessChangeCalls: ChangeCalls<AccessChangeRequest, AccessChangeDeps, AccessPreview, { outcome: string }> =
  {
    preview: async (deps, order) => previewOf(deps, order, await planAccess(deps, order)),
    begin: applyAccessChange,
  };

type Planned = Awaited<ReturnType<typeof planAccess>>;

async function previewOf(deps: AccessChangeDeps, order: AccessChangeRequest, { plan, before, refusals }: Planned) {
  const { title, steps } = plan;
  const after = steps.reduce((rules: AccessRules, step) => step.after(rules), before);
  const concernsNobody =
    refusals.length > 0 || steps.length === 0 || !after.isEnabled || order.change.kind === 'roleAdd';
  const { reports, doubts } = concernsNobody ? { reports: [], doubts: [] } : await latestCallers(deps, order.clusterId);
  const callers = findAffectedCallers(reports, { before, after });
  const refused = callers.filter(({ verdict }) => verdict === 'refused' || verdict === 'partlyRefused').length;
  const text = `${pluralize(refused, 'client')} that called in the last hour would be refused.`;
  // Taking access away is the purpose of every other change that has this effect.
  const kind = order.change.kind === 'authEnable' ? 'lockout' : 'consequence';
  const risks = refused === 0 ? [] : [{ kind, text } as const];
  const shown = previewOfPlan({ title, steps: [], refusals, warnings: [...plan.warnings, ...doubts], risks });
  return { ...shown, runs: steps.map((step) => step.text), callers };
}

async function applyAccessChange(
  deps: AccessChangeDeps,
  { order, risks = [], why = null }: ChangeCall<AccessChangeRequest>,
): Promise<{ outcome: string }> {
  if (needsPassword(order.change) !== (order.password !== undefined))
    throw refusalError({ refusals: ['A password is required if the change sets one, and is not allowed otherwise.'] });
  refuseIfConflicting(deps.operations, { cluster: deps.store.cluster(order.clusterId), touches: { needs: ['data'] } });
  const planned = await planAccess(deps, order);
  const { plan, nodes, refusals } = planned;
  const { title, steps } = plan;
  if (refusals[0] instanceof FailureError) throw refusals[0];
  if (refusals.length > 0) throw refusalError({ refusals: plan.refusals });
  if (steps.length === 0) return { outcome: 'This is already the case. Nothing was changed.' };
  if (order.change.kind === 'authEnable')
    refuseUnacceptedRisks((await previewOf(deps, order, planned)).risks ?? [], risks);
  const about = { operationId: newId('a'), kind: order.change.kind, title, why, plan: null };
  const outcome = await deps.audit.of({ ...about, cluster: nodes.cluster }, async () => {
    for (const [at, step] of steps.entries())
      await make(nodes, step, order.password ?? '').catch((error: unknown) => {
        throw at === 0 ? error : stoppedAt(error, nodes, { at, steps });
      });
    const { isEnabled } = steps.reduce((rules: AccessRules, step) => step.after(rules), planned.before);
    updateLastSeen(deps.store, order.clusterId, { isAuthEnabled: isEnabled });
    return `Done: ${textOf(steps)}`;
  });
  return { outcome };
}

async function planAccess(deps: AccessChangeDeps, { clusterId, change }: AccessChangeRequest) {
  const nodes = await deps.nodesFor({ clusterId });
  const before = await stateOf(nodes, false);
  const { settings, lastApplied } = deps.store.cluster(clusterId);
  const isCertificateOptional = [settings, lastApplied?.settings].some((one) => one?.clientCertificates === 'optional');
  const plan = planAccessChange({ ...before, isCertificateOptional }, change);
  const missingKey =
    grantsAccess(change) && (await catchRefusal(deps.keysOf(clusterId).refuseWithoutKey(nodes.cluster)));
  return { nodes, before, plan, refusals: missingKey ? [missingKey] : plan.refusals };
}

/** Only a console with the CA key may do that. Any console may take access away, as an emergency can require. */
function grantsAccess(change: AccessChange): boolean {
  if (change.kind === 'userRoles') return change.grant.length > 0;
  if (change.kind === 'authEnable') return change.hasPassword;
  return !['userDelete', 'roleDelete', 'roleRevoke'].includes(change.kind);
}

/** Running nodes report more of the last minute's clients than their flight records store. */
async function latestCallers({ trafficOf, clock }: AccessChangeDeps, clusterId: string) {
  const period = { fromUnixMs: clock() - LATELY_MS, toUnixMs: clock() };
  const reports = await Promise.all([trafficOf({ clusterId }), trafficOf({ clusterId, period })]);
  const isCut = reports.some(
    (report) =>
      report.clients.length >= MAX_LISTED_TRAFFIC_ROWS || report.clients.some(({ address }) => address === ''),
  );
  const doubts = [
    ...reports[0].notKnown.map((text) => `The list of clients may be incomplete: ${text}`),
    ...(isCut ? ['The nodes list only the busiest clients, so there may be more.'] : []),
  ];
  return { reports, doubts };
}

async function stateOf(nodes: NodesToAsk, serializable: boolean): Promise<AccessState> {
  const { value, member } = await askNodes(nodes, (client) => readAccessRules(client, { serializable }));
  return { node: member.name, ...value };
}

/** If a step gets no reply, reads its result back instead of retrying, because a retry could undo another user's change. */
async function make(nodes: NodesToAsk, step: AccessStep, password: string): Promise<void> {
  try {
    await askNodes({ ...nodes, mayChange: true, isUnguarded: true, check: CHECK }, (client) =>
      step.send(client, password),
    );
  } catch (error) {
    if (failureOf(error).kind !== 'changeUnknown') throw error;
    const now = await stateOf(nodes, false).catch(() => null);
    if (now === null || !step.isDone(now)) throw error;
  }
}

function stoppedAt(
  error: unknown,
  nodes: NodesToAsk,
  { at, steps }: { at: number; steps: readonly AccessStep[] },
): FailureError {
  const { kind, message } = failureOf(error);
  const cause = kind === 'noAnswer' ? 'The cluster did not respond in time.' : message;
  const said = `Done: ${textOf(steps.slice(0, at))} Not confirmed: ${textOf(steps.slice(at))} ${cause}`;
  const nextStep = kind === 'noAnswer' || kind === 'changeUnknown' ? withKnownCause(nodes, CHECK) : CHECK;
  return new FailureError({ kind, message: said, nextStep }, { cause: error });
}

function textOf(steps: readonly AccessStep[]): string {
  return steps.map(({ text }) => text).join(' ');
}
