/** Reads and changes a cluster's users, roles and authentication. Changes are previewed, and recorded in the audit. */
import {
  type AccessChange,
  type AccessChangeRequest,
  type AccessPreview,
  type AccessState,
  needsPassword,
} from '../../../contract/keys/users.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { newId } from '../../state/store/ids.ts';
import { askNodes, type NodesToAsk, withKnownCause } from '../kv/ask-nodes.ts';
import type { KvDeps } from '../kv/nodes-to-ask.ts';
import { findAffectedCallers, type AccessTransition, narrowsAccess } from './callers.ts';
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
import type { RecentClients } from '../../monitoring/clients/recent-clients.ts';

export interface AccessChangeDeps extends KvDeps, Pick<LiveFleetContext, 'store' | 'operations' | 'keysOf'> {
  readonly recentClientsOf: (clusterId: string) => Promise<RecentClients>;
}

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

function transitionOf({ change }: AccessChangeRequest, { plan, before }: Planned): AccessTransition {
  const after = plan.steps.reduce((rules: AccessRules, step) => step.after(rules), before);
  return { before, after, newPasswordOf: change.kind === 'userPassword' ? change.user : undefined };
}

async function previewOf(deps: AccessChangeDeps, order: AccessChangeRequest, planned: Planned) {
  const { plan, refusals } = planned;
  const { title, steps } = plan;
  const transition = transitionOf(order, planned);
  const concernsNobody =
    refusals.length > 0 || steps.length === 0 || !transition.after.isEnabled || order.change.kind === 'roleAdd';
  const recent = concernsNobody ? null : await deps.recentClientsOf(order.clusterId);
  const callers = findAffectedCallers(recent?.clients ?? [], transition);
  const refused = callers.filter(({ verdict }) => verdict === 'refused' || verdict === 'partlyRefused').length;
  const text =
    refused > 0
      ? `${pluralize(refused, 'client')} that ${refused === 1 ? 'is' : 'are'} connected or called in the last hour would be refused.`
      : recent?.isComplete === false &&
        narrowsAccess(transition) &&
        'This takes access away, and Synod cannot list all clients that may use it.';
  const risks = text ? [{ kind: 'lockout', text } as const] : [];
  const warnings = [...plan.warnings, ...(recent?.doubts ?? [])];
  return {
    ...previewOfPlan({ title, steps: [], refusals, warnings, risks }),
    runs: steps.map((step) => step.text),
    callers,
  };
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
  const transition = transitionOf(order, planned);
  if (narrowsAccess(transition)) refuseUnacceptedRisks((await previewOf(deps, order, planned)).risks ?? [], risks);
  const about = { operationId: newId('a'), kind: order.change.kind, title, why, plan: null };
  const outcome = await deps.audit.of({ ...about, cluster: nodes.cluster }, async () => {
    for (const [at, step] of steps.entries())
      await make(nodes, step, order.password ?? '').catch((error: unknown) => {
        throw at === 0 ? error : stoppedAt(error, nodes, { at, steps });
      });
    updateLastSeen(deps.store, order.clusterId, { isAuthEnabled: transition.after.isEnabled });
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
