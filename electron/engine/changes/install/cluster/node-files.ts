/**
 * The step that delivers files which running nodes reload: certificates, trust or duties. It writes only those files,
 * whatever else is pending, and needs no quorum. A host that fails is skipped with a reason; the others continue.
 */
import { asSentence } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { attachHostAgent } from '../../../hosts/agents/host-agent.ts';
import { loginForInstallMode } from '../../../hosts/port/host-port.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import type { OperationStepResult } from '../../../state/operations/operations.ts';
import type { StoredCluster, StoredHost, StoredMember } from '../../../state/store/records.ts';
import { memberOf } from '../../runner/follow.ts';
import { waitWhileProgressing } from '../../runner/progress-monitor.ts';
import { waitForAgentReady } from '../host/agent-ready.ts';
import { stepNameOnHost } from '../host/host-apply.ts';
import { hostPathsOf } from '../host/inspect-host.ts';
import { scriptFailure } from '../host/script-failure.ts';
import { applyHostSteps } from '../host/step-script.ts';
import { type HostResource, resourceLabel } from '../plan/resources.ts';
import { mapHostsInParallel } from './all-hosts.ts';
import type { ClusterStep, ClusterStepContext, ProvisioningDeps } from './rollout.ts';

export interface NodeOnHost {
  readonly member: StoredMember;
  readonly host: StoredHost;
}

export interface ClusterNodesFacts {
  readonly cluster: StoredCluster;
  readonly nodes: readonly NodeOnHost[];
}

/** Throws FailureError `notFound`. */
export function observeNodes(
  { store, hosts }: Pick<ProvisioningDeps, 'store' | 'hosts'>,
  id: string,
): ClusterNodesFacts {
  const cluster = store.cluster(id);
  return { cluster, nodes: store.listMembers(id).map((member) => ({ member, host: hosts.get(member.hostId) })) };
}

/** The nodes to which a change delivers files. Once a node is skipped, all later steps skip it too. */
export interface FileRecipients {
  readonly all: readonly NodeOnHost[];
  /** The skipped nodes, each with its error. */
  readonly leftOut: Map<NodeOnHost, unknown>;
}

export function reachedRecipients({ all, leftOut }: FileRecipients): NodeOnHost[] {
  return all.filter((one) => !leftOut.has(one));
}

export function describeSkippedNodes({ leftOut }: FileRecipients): string[] {
  return [...leftOut].map(
    ([{ member }, error]) => `${member.name} was skipped: ${asSentence(failureOf(error).message)}`,
  );
}

/**
 * Runs `action` on each remaining host, and shows the result in the progress row `row`. A host that fails is skipped.
 * Throws the first error if no host remains.
 */
export async function onEachHost(
  { run }: ClusterStepContext,
  { to, row }: { to: FileRecipients; row: string },
  action: (one: NodeOnHost) => Promise<OperationStepResult>,
): Promise<void> {
  const orLeftOut = (one: NodeOnHost) =>
    action(one).catch((error: unknown): OperationStepResult => {
      const { kind, message } = failureOf(error);
      if (run.signal.aborted || kind === 'lockLost') throw error;
      to.leftOut.set(one, error);
      return { state: 'skipped', detail: message };
    });
  await mapHostsInParallel(
    reachedRecipients(to),
    async (one) => void (await run.step(stepNameOnHost(one.host, row), () => orLeftOut(one))),
  );
  if (reachedRecipients(to).length === 0) throw [...to.leftOut.values()][0];
}

type Sample = NonNullable<MemberStatus['sample']>;

interface NodeFiles {
  readonly resourcesIn: (place: HostPaths) => HostResource[];
  /** The version that the node reports once it has loaded the files. */
  readonly version: string | number;
}

/** `notSeen`: the node did not report the new version in time. */
export type FileLoadResult = 'loaded' | 'down' | 'notSeen';

interface Delivery {
  readonly title: string;
  readonly says: string;
  readonly to: FileRecipients;
  /** Without `write`, the `load` row covers both writing and loading. */
  readonly rows: { readonly write?: string; readonly load: string };
  readonly filesOf: (work: ClusterStepContext, member: StoredMember) => NodeFiles | Promise<NodeFiles>;
  readonly versionIn: (sample: Sample) => NodeFiles['version'];
  /** If this throws, the node is skipped. */
  readonly judge: (
    work: ClusterStepContext,
    one: NodeOnHost,
    loading: FileLoadResult,
  ) => OperationStepResult | Promise<OperationStepResult>;
}

/** Writes the files on the hosts, and waits for the nodes to load them. */
export function deliverFiles({ title, says, to, rows, filesOf, versionIn, judge }: Delivery): ClusterStep {
  return {
    id: 'deliverFiles',
    title,
    says,
    async run(work) {
      const versions = new Map<NodeOnHost, NodeFiles['version']>();
      const write = async (one: NodeOnHost): Promise<OperationStepResult> => {
        const { resourcesIn, version } = await filesOf(work, one.member);
        await writeOnHost(work, one, resourcesIn);
        versions.set(one, version);
        return { state: 'succeeded', detail: 'written' };
      };
      if (rows.write !== undefined) await onEachHost(work, { to, row: rows.write }, write);
      await onEachHost(work, { to, row: rows.load }, async (one) => {
        if (rows.write === undefined) await write(one);
        const loadingIn = (status: MemberStatus) => loadingOf(status, { version: versions.get(one), versionIn });
        return judge(work, one, await awaitLoading(work, one, loadingIn));
      });
    },
  };
}

/** Fails if the node is not installed. Throws SshError, FailureError. */
async function writeOnHost(
  { deps, cluster, claim, log, run: { signal } }: ClusterStepContext,
  { member, host }: NodeOnHost,
  resourcesIn: NodeFiles['resourcesIn'],
): Promise<void> {
  const place = hostPathsOf(cluster, deps.hosts.get(host.hostId).facts?.home ?? '');
  const { config, runDir } = place.node(member.nodeId);
  const resources = resourcesIn(place);
  const [what = ''] = resources.map(resourceLabel);
  const steps = resources.map((resource) => ({ resource, change: 'update', diff: null, why: '' }) as const);
  const input = { steps, place: place.name, runDir, fence: claim.fence(place), onlyWith: config };
  const call = { login: loginForInstallMode(cluster, host), signal, log, what: `update ${what}` };
  await deps.port.run(applyHostSteps, input, call).catch((error: unknown) => {
    const failure = scriptFailure(error, { host: host.name, what });
    // A host that came back after the lock was acquired was never locked. `lockLost` then does not mean that another
    // console took the lock.
    throw failureOf(failure).kind === 'lockLost' && claim.guardOn({ host, place }) === null ? notLocked(host) : failure;
  });
}

function notLocked({ name }: StoredHost): FailureError {
  const message = `${name} did not respond when the cluster was locked.`;
  return new FailureError({ kind: 'unreachable', host: name, message, nextStep: 'Run this again.' });
}

/** null: not known yet. */
function loadingOf(
  { sample, service }: MemberStatus,
  { version, versionIn }: Pick<Delivery, 'versionIn'> & { version: NodeFiles['version'] | undefined },
): FileLoadResult | null {
  if (sample === null) return service === null || ['running', 'unknown'].includes(service.state) ? null : 'down';
  return versionIn(sample) === version ? 'loaded' : null;
}

async function awaitLoading(
  { deps, cluster, run: { signal } }: ClusterStepContext,
  { member, host }: NodeOnHost,
  loadingIn: (status: MemberStatus) => FileLoadResult | null,
): Promise<FileLoadResult> {
  attachHostAgent(deps, host.hostId);
  await waitForAgentReady(deps.agents, host, signal);
  const wait = { clusterId: cluster.clusterId, timeoutMs: progressTimeoutsMs.start, signal };
  return (await waitWhileProgressing(deps.nodes, wait, (now) => loadingIn(memberOf(now, member.nodeId)))) ?? 'notSeen';
}
