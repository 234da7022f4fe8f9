/**
 * Every call passes here. If it writes to one side of a pair, the table's objections are added to its preview, and its
 * run is refused. The gate stands before the runner, because writes of keys, users and drills do not go through that.
 */
import { os } from '@orpc/server';
import * as z from 'zod';
import { type ChangeRequest, changeRequestSchema } from '../contract/change-kinds.ts';
import { wantedSettingsSchema } from '../contract/changes/clusters.ts';
import type { ChangePreview } from '../contract/changes/preview.ts';
import { acceptedSchema } from '../contract/changes/risks.ts';
import { type Objections, pairObjections, type Row } from './changes/pairs/situation.ts';
import { callRows, changeRows, isUnaffected, kindsJudgedByPreview, type PreviewFacts } from './changes/pairs/table.ts';
import { waitForStatus } from './changes/runner/follow.ts';
import { refuseUnacceptedRisks } from './changes/runner/risks.ts';
import type { ClusterRecordSyncer } from './changes/sharing/adoption/follower.ts';
import { clusterIdsOfCall, subjectOfCall } from './following-calls.ts';
import type { LiveFleetContext } from './monitoring/live/context.ts';
import type { ClusterStatus } from './monitoring/status/cluster-status.ts';
import type { DesiredCluster } from './monitoring/status/observed-cluster.ts';
import { currentRoleOf } from './monitoring/status/pair-status.ts';
import { rulesOfCall } from './role-gate.ts';
import {
  adviceText,
  failureAsAdvice,
  isRisk,
  refusalAndWarningFields,
  remediesOf,
} from './state/failures/pure/advice.ts';
import { otherClusterIdsOf, sourceOf } from './state/store/pure/pairs.ts';

/** A side that is away must not delay the other for long. */
const REPORTS_WITHIN_MS = 2000;

type Deps = Pick<LiveFleetContext, 'store' | 'nodes' | 'background'>;
type Follower = Pick<ClusterRecordSyncer, 'followOnce'>;
type AnyRow = Row | ((request: unknown, cluster: DesiredCluster, preview: PreviewFacts) => Row);

const kindSchema = z.object({ kind: z.string() });
const notedSchema = z.looseObject({ notes: z.array(z.string()) });
const runSchema = z.object({ accepted: acceptedSchema.prefault({}) });

export function withPairGate(deps: Deps, follower: Follower, previewOf: (request: ChangeRequest) => Promise<object>) {
  const { store, nodes } = deps;
  const firstReports = new Map<string, Promise<unknown>>();
  const awaitFirstReport = (clusterId: string) =>
    firstReports.getOrInsertComputed(clusterId, () => firstReportOf(deps, follower, clusterId));
  const isPaired = (clusterId: string) => store.cluster(clusterId).pairs ?? currentRoleOf(nodes.status(clusterId));

  return os.middleware(async ({ next, path, procedure }, input: unknown, answer) => {
    const call = path.join('.');
    const subject = subjectOfCall(path, input);
    const row = rowOf(call, subject);
    if (row === undefined || isUnaffected(row)) return next();
    const rules = rulesOfCall(procedure, input);
    const clusterIds = clusterIdsOfCall(store, subject, rules).filter(isPaired);
    if (clusterIds.length === 0) return next();
    const schema = path[0] === 'changes' ? changeRequestSchema : wantedSettingsSchema;
    const request = typeof row === 'function' ? schema.safeParse(subject) : undefined;
    // The call's own validation reports the error.
    if (request?.success === false) return next();
    const judge = (preview: PreviewFacts = {}): Required<Objections> => {
      const all = clusterIds.map((clusterId) => {
        const cells = typeof row === 'function' ? row(request?.data, store.cluster(clusterId), preview) : row;
        return pairObjections(deps, clusterId, cells);
      });
      return { refusal: all.find(({ refusal }) => refusal)?.refusal, warnings: all.flatMap((one) => one.warnings) };
    };
    // The nodes may have finished a promotion while no console ran. A promotion does not wait for a lost source.
    const kind = kindSchema.safeParse(subject).data?.kind ?? '';
    const isPromotion = kind === 'standbyPromote';
    const others = (path[0] === 'changes' ? clusterIds : []).flatMap((clusterId) => {
      const cluster = store.cluster(clusterId);
      return otherClusterIdsOf(cluster).filter((id) => !(isPromotion && id === sourceOf(cluster)?.clusterId));
    });
    if (path[0] === 'changes' || judge().refusal) await Promise.all([...clusterIds, ...others].map(awaitFirstReport));
    const { refusal, warnings: presumed } = judge();
    if (rules.isPreview) {
      const { output } = await (async () => next())().catch((error: unknown) => Promise.reject(refusal ?? error));
      const preview = output as Partial<ChangePreview> & PreviewFacts;
      return answer(withObjections(preview, judge(preview)));
    }
    if (refusal) throw refusal;
    const needsFacts = kindsJudgedByPreview.has(kind) && presumed.some(isRisk);
    const warnings = needsFacts ? judge(await previewOf(subject as ChangeRequest)).warnings : presumed;
    refuseUnacceptedRisks(warnings.filter(isRisk), runSchema.safeParse(input).data?.accepted.risks ?? []);
    const result = await next();
    // A command that is confirmed in advance shows no preview, but the notes of its result.
    const noted = notedSchema.safeParse(result.output).data;
    return noted ? answer({ ...noted, notes: [...warnings.map(adviceText), ...noted.notes] }) : result;
  });
}

function rowOf(call: string, subject: unknown): AnyRow | undefined {
  const isChange = call === 'changes.preview' || call === 'changes.run';
  const [rows, name] = isChange ? [changeRows, kindSchema.safeParse(subject).data?.kind ?? ''] : [callRows, call];
  return Object.hasOwn(rows, name) ? (rows as Record<string, AnyRow>)[name] : undefined;
}

/** The change's own refusals are dropped, because their advice would not help. */
function withObjections(preview: Partial<ChangePreview>, { refusal, warnings }: Required<Objections>) {
  if (refusal) {
    const { failure } = refusal;
    return { ...preview, remedies: undefined, ...refusalAndWarningFields([failureAsAdvice(failure)], []), failure };
  }
  const added = refusalAndWarningFields([], warnings);
  const risks = [...(added.risks ?? []), ...(preview.risks ?? [])];
  return {
    ...preview,
    warnings: [...added.warnings, ...(preview.warnings ?? [])],
    ...(risks.length > 0 && { risks }),
    ...remediesOf([added, preview]),
  };
}

async function firstReportOf({ store, nodes, background }: Deps, follower: Follower, clusterId: string) {
  if (store.getCluster(clusterId) === null) return;
  const { signal } = background;
  const followed = background.track("follow a cluster's record", follower.followOnce(clusterId));
  const hasReported = ({ members, hosts, upgrade }: ClusterStatus) =>
    upgrade || members.every(({ fresh, hostId }) => fresh || hosts.get(hostId)?.failure) ? true : null;
  const status = await waitForStatus(nodes, { clusterId, timeoutMs: REPORTS_WITHIN_MS, signal }, (now) =>
    hasReported(now) ? now : null,
  ).catch(() => null);
  if (status?.members.some(({ fresh }) => fresh)) await followed;
}
