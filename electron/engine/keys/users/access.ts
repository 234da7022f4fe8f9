/** Reads and changes a cluster's users, roles and authentication. Changes are previewed, and recorded in the audit. */
import { MAX_LISTED_TRAFFIC_ROWS } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type {
  AccessChangeRequest,
  AccessPreview,
  AccessPreviewRequest,
  AccessState,
} from '../../../contract/keys/users.ts';
import type { ClientTrafficQuery, ClientTrafficReport } from '../../../contract/monitoring/clients.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { newId } from '../../state/store/ids.ts';
import { askNodes, type NodesToAsk } from '../kv/ask-nodes.ts';
import type { KvDeps } from '../kv/nodes-to-ask.ts';
import { findAffectedCallers } from './callers.ts';
import { planAccessChange } from './plan.ts';
import { type AccessRules, readAccessRules } from './read-access.ts';
import type { AccessStep } from './steps.ts';

export interface AccessControlDeps extends KvDeps {
  readonly trafficOf: (question: ClientTrafficQuery) => Promise<ClientTrafficReport>;
  readonly clock: () => number;
}

const LATELY_MS = 3_600_000;
const CHECK = 'Once the cluster has a quorum, check the users and roles, and make the changes that are missing.';

export async function getAccessState(
  deps: AccessControlDeps,
  asked: { clusterId: string; asKnownBy: string | null },
): Promise<AccessState> {
  return stateOf(await deps.nodesFor(asked), asked.asKnownBy !== null);
}

export async function previewAccessChange(
  deps: AccessControlDeps,
  question: AccessPreviewRequest,
): Promise<AccessPreview> {
  const { plan, before } = await planAccess(deps, question);
  const { title, steps, refusals, warnings } = plan;
  const shown = { title, runs: steps.map(({ text }) => text), refusals: [...refusals] };
  const after = steps.reduce((rules: AccessRules, step) => step.after(rules), before);
  const concernsNobody =
    refusals.length > 0 || steps.length === 0 || !after.isEnabled || question.change.kind === 'roleAdd';
  if (concernsNobody) return { ...shown, warnings: [...warnings], callers: [] };
  const { reports, doubts } = await latestCallers(deps, question.clusterId);
  return { ...shown, warnings: [...warnings, ...doubts], callers: findAffectedCallers(reports, { before, after }) };
}

export async function applyAccessChange(
  deps: AccessControlDeps,
  order: AccessChangeRequest,
): Promise<{ outcome: string }> {
  const { plan, nodes } = await planAccess(deps, order);
  const { title, steps, refusals } = plan;
  if (refusals.length > 0) {
    const nextStep = 'Nothing was changed. Fix the problem, then try again.';
    throw new FailureError({ kind: 'refused', message: refusals.join(' '), nextStep });
  }
  if (steps.length === 0) return { outcome: 'This is already the case. Nothing was changed.' };
  const about = { operationId: newId('a'), kind: order.change.kind, title, why: order.why, plan: null };
  const outcome = await deps.audit.of({ ...about, cluster: nodes.cluster }, async () => {
    for (const [at, step] of steps.entries())
      await make(nodes, step, order.password ?? '').catch((error: unknown) => {
        throw at === 0 ? error : stoppedAt(at, steps, error);
      });
    return `Done: ${textOf(steps)}`;
  });
  return { outcome };
}

async function planAccess(deps: AccessControlDeps, { clusterId, change }: AccessPreviewRequest) {
  const nodes = await deps.nodesFor({ clusterId });
  const before = await stateOf(nodes, false);
  return { nodes, before, plan: planAccessChange(before, change) };
}

/** Running nodes report more of the last minute's clients than their flight records store. */
async function latestCallers({ trafficOf, clock }: AccessControlDeps, clusterId: string) {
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

function stoppedAt(at: number, steps: readonly AccessStep[], error: unknown): FailureError {
  const { kind, message } = failureOf(error);
  const cause = kind === 'noAnswer' ? 'No majority of the nodes responded.' : message;
  const said = `Done: ${textOf(steps.slice(0, at))} Not confirmed: ${textOf(steps.slice(at))} ${cause}`;
  return new FailureError({ kind, message: said, nextStep: CHECK }, { cause: error });
}

function textOf(steps: readonly AccessStep[]): string {
  return steps.map(({ text }) => text).join(' ');
}
