/** The dependencies and the types of a cluster file's plan. */
import type { ContractRouterClient } from '@orpc/contract';
import type { ClusterFileStep } from '../../../contract/changes/cluster-files.ts';
import type { ClusterPlan } from '../../../contract/changes/clusters.ts';
import type { Contract } from '../../../contract/contract.ts';
import type { Risk } from '../../../contract/changes/risks.ts';
import type { Operation } from '../../../contract/model/model.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import type { SshConfigEnvironment } from '../../hosts/ssh/config/world.ts';
import type { HostChangeDeps } from '../hosts/address/host-change.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { ChangeCall } from '../runner/admission.ts';
import { type Change, type ReadOnlyChangeContext, type ChangeStepContext } from '../runner/change.ts';
import { beginChange } from '../runner/runner.ts';

export type ClusterFileContract = {
  hosts: Pick<Contract['hosts'], 'add' | 'remove' | 'trustKey' | 'label'>;
  cas: Pick<Contract['cas'], 'list' | 'ofCluster'>;
  changes: Contract['changes'];
  fleet: Pick<Contract['fleet'], 'get'>;
};

export interface ClusterFileDeps extends HostChangeDeps {
  /** For previews, and for calls that begin no operation. They also check their input. */
  readonly calls: ContractRouterClient<ClusterFileContract>;
  readonly world: SshConfigEnvironment;
}

export type ClusterFilePlanContext = ReadOnlyChangeContext<ClusterFileDeps>;
export type ClusterFileApplyContext = ChangeStepContext<ClusterFileDeps, null>;

/** Begins the same change as the corresponding command, with the same checks, but under the lock of the file's apply. */
export async function beginSubChange<Order, Facts>(
  { deps, asPart }: ClusterFileApplyContext,
  change: Change<Order, Facts, ProvisioningDeps>,
  request: ChangeCall<Order>,
): Promise<Operation[]> {
  return [await beginChange(deps, change, { ...request, ...asPart })];
}

/** An earlier step may have created the cluster, after the plan was made. "": there is none. */
export function clusterIdOf({ deps }: ClusterFileApplyContext, name: string): string {
  return deps.store.listClusters().find((cluster) => cluster.name === name)?.clusterId ?? '';
}

export interface PlanObjections {
  readonly refusals?: readonly string[];
  readonly warnings?: readonly string[];
  readonly risks?: readonly Risk[] | undefined;
  readonly remedies?: readonly Remedy[] | undefined;
}

/** One of the changes that bring a cluster to the file's state. */
export interface ClusterFilePlanStep extends Partial<ClusterFileStep>, PlanObjections {
  readonly title: string;
  /** The step changes only duties, so it does not complete hosts that an earlier step skipped. */
  readonly isDuty?: boolean;
  /** The step changes what a standby takes over from its source. */
  readonly changesService?: boolean;
  /** Sentences for the outcome of the whole apply, once the step has run. */
  readonly outcome?: readonly string[];
  /** Makes the change, and returns the operations that it has started. */
  readonly begin: (work: ClusterFileApplyContext) => Promise<readonly Operation[]>;
}

export interface ClusterFilePlanDraft {
  readonly steps: readonly ClusterFilePlanStep[];
  /** null: the hosts were not examined, or need no change. */
  readonly onHosts: ClusterPlan | null;
  /** Objections in addition to the steps' own objections. */
  readonly objections: readonly PlanObjections[];
}
