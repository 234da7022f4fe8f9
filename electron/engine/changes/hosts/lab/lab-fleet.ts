/**
 * Manages the lab as part of the fleet ("Try it on this computer"): starts hosts, creates a cluster on them, and
 * removes everything. Each is one operation. Synod creates the keys of these hosts itself. So they have their own
 * known_hosts file, which is not used for other hosts.
 */
import { existsSync } from 'node:fs';
import type { z } from 'zod';
import { pluralize } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { labStatusSchema } from '../../../../contract/changes/lab.ts';
import type { Operation } from '../../../../contract/model/model.ts';
import { type LabStatus, labDown, labStatus, labUp } from '../../../hosts/lab/lab.ts';
import type { LabState } from '../../../hosts/lab/lab-state.ts';
import { labResidue, type LabResidueScope, settledLabResidue } from '../../../hosts/lab/residue.ts';
import { whyCannotHostNodes } from '../../../state/computer/system.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import type { StoredHost } from '../../../state/store/records.ts';
import { createClusterChange } from '../../clusters/new-cluster.ts';
import { clusterApplyChange } from '../../clusters/provisioning.ts';
import { destroyClusterChange, LAST_WRITES_LOST } from '../../install/cluster/removal.ts';
import { type ProvisioningDeps, CLUSTER_WIDE_STEP } from '../../install/cluster/rollout.ts';
import { forgetOrphanedNodesIn } from '../../members/returned-host.ts';
import { refuseIfConflicting } from '../../runner/conflicts.ts';
import { stepResultOf } from '../../runner/outcomes.ts';
import { runChangeInOperation } from '../../runner/runner.ts';
import { labPortsOf } from './lab-scope.ts';

const CLUSTER_NAME = 'demo';
const LAB_CLUSTER = { peerPort: null, clientPort: null, place: 'home', dataFolders: {} } as const;

export interface LabDeps extends ProvisioningDeps {
  /** The lab's folder. */
  readonly root: string;
}

export async function viewLab(deps: LabDeps): Promise<z.infer<typeof labStatusSchema>> {
  if (whyCannotHostNodes !== null) return { running: false, hosts: [], residue: [], obstacle: whyCannotHostNodes };
  const { root, store } = deps;
  const { running, state } = await labStatus(root);
  const residue = running ? [] : await labResidue(root, { hosts: state?.hosts ?? [], ports: labPortsOf(store) });
  return {
    running,
    hosts: (state?.hosts ?? []).map((host) => ({
      name: host.name,
      address: host.address,
      port: host.sshPort,
      running,
      home: host.home,
    })),
    residue: residue.map((left) => `${left.kind} ${left.what}`),
  };
}

/** Throws FailureError `noLab` on other systems than Linux, and `busy` while an operation runs on the lab or its clusters. */
function refuseUnlessReady(deps: LabDeps): void {
  if (whyCannotHostNodes !== null) throw new FailureError({ kind: 'noLab', ...whyCannotHostNodes });
  const ofLab = deps.store.listClusters().flatMap((one) => (one.origin === 'lab' ? one.clusterId : []));
  refuseIfConflicting(deps.operations, { cluster: null, touches: { reserves: ['lab', ...ofLab] } });
}

export function beginLabUp(deps: LabDeps, hosts: number): Operation {
  refuseUnlessReady(deps);
  const title = `Start ${hosts} hosts on this computer`;
  return deps.operations.begin({ kind: 'labUp', title, reserves: ['lab'] }, async (run) => {
    const added = await bringUp(deps, hosts, run);
    return `${added.length} hosts are running on this computer.`;
  });
}

/** Starts hosts and creates a cluster on them. If the lab already has a cluster, provisions that one again. */
export function beginTrialCluster(deps: LabDeps, nodes: number): Operation {
  refuseUnlessReady(deps);
  const title = `Try it on this computer with ${pluralize(nodes, 'node')}`;
  return deps.operations.begin({ kind: 'labUp', title, reserves: ['lab'] }, async (run) => {
    const hosts = await bringUp(deps, nodes, run);
    const existing = deps.store.listClusters().find((one) => one.origin === 'lab' && one.lifecycle !== 'destroying');
    const hostIds = hosts.slice(0, nodes).map((host) => host.hostId);
    if (existing === undefined)
      return runChangeInOperation(deps, createClusterChange, {
        order: { ...LAB_CLUSTER, name: freeName(deps), hostIds },
        run,
      });
    run.concerns(existing.clusterId);
    return runChangeInOperation(deps, clusterApplyChange, { order: { clusterId: existing.clusterId }, run });
  });
}

function freeName(deps: LabDeps): string {
  const taken = new Set(deps.store.listClusters().map((cluster) => cluster.name));
  let name = CLUSTER_NAME;
  for (let number = 2; taken.has(name); number++) name = `${CLUSTER_NAME}-${number}`;
  return name;
}

async function bringUp(deps: LabDeps, count: number, run: OperationRun): Promise<StoredHost[]> {
  const { root, resources } = deps;
  const script = resources.labServerPath;
  if (script === null || !existsSync(script))
    throw new FailureError({
      kind: 'noLab',
      message: 'Hosts on this computer are not available: the program that runs them is missing.',
      nextStep: 'Add your own hosts.',
    });
  run.announce([
    { ...CLUSTER_WIDE_STEP, step: 'Start hosts' },
    { ...CLUSTER_WIDE_STEP, step: 'Add hosts' },
  ]);
  const { lab } = await run.step({ ...CLUSTER_WIDE_STEP, step: 'Start hosts' }, async () => {
    const before = await labStatus(root);
    const lab = await labUp({ root, hosts: count, server: { execPath: resources.nodeExecutable, script } });
    const isUnchanged = before.running && before.state?.hosts.length === lab.hosts.length;
    return { state: isUnchanged ? 'unchanged' : 'succeeded', detail: `${lab.hosts.length} SSH servers`, lab };
  });
  const added = await run.step({ ...CLUSTER_WIDE_STEP, step: 'Add hosts' }, async () => {
    const hosts = await Promise.all(lab.hosts.map((host) => addHost(deps, lab, host)));
    return { state: 'succeeded', detail: hosts.map((host) => host.name).join(', '), hosts };
  });
  return added.hosts;
}

/** Adds the host to the fleet, or updates its port, which may change when a lab is started again. */
async function addHost({ store, hosts }: LabDeps, lab: LabState, host: LabState['hosts'][number]): Promise<StoredHost> {
  const known = store.listHosts().find((one) => one.origin === 'lab' && one.name === host.name);
  const address = {
    name: host.name,
    address: host.address,
    port: host.sshPort,
    user: lab.user,
    auth: { kind: 'key' as const, path: lab.clientKeyPath },
  };
  const isSame = known?.port === address.port && known.address === address.address;
  if (known && !isSame) await hosts.move(known.hostId, address);
  const hostId = known?.hostId ?? (await hosts.add(address, 'lab')).hostId;
  if (isSame) await hosts.connection(hostId);
  const { reachability } = hosts.view(hostId);
  if (reachability.failure) throw new FailureError(reachability.failure);
  return hosts.get(hostId);
}

export function beginLabDown(deps: LabDeps): Operation {
  refuseUnlessReady(deps);
  const title = 'Remove the hosts on this computer';
  return deps.operations.begin({ kind: 'labDown', title, reserves: ['lab'] }, (run) => takeDown(deps, run));
}

async function takeDown(deps: LabDeps, run: OperationRun): Promise<string> {
  const { root, store } = deps;
  const labHosts = store.listHosts().filter((host) => host.origin === 'lab');
  const before = await statusBeforeDown(deps);
  const scope: LabResidueScope = { hosts: before.state?.hosts ?? [], ports: labPortsOf(store) };
  if (before.running) await destroyClusters(deps, labHosts, run);
  await run.step({ ...CLUSTER_WIDE_STEP, step: 'Remove hosts' }, async () => {
    await Promise.all(labHosts.map((host) => deps.agents.detach(host.hostId)));
    const { processesEnded } = await labDown(root);
    forgetOrphanedNodesIn(store, before.state?.root ?? root);
    await forget(deps, labHosts);
    return {
      state: 'succeeded',
      detail: `${processesEnded} ${processesEnded === 1 ? 'process' : 'processes'} terminated`,
    };
  });
  await run.step({ ...CLUSTER_WIDE_STEP, step: 'Verify' }, async () => {
    const residue = await settledLabResidue(root, scope, run.signal);
    if (residue.length === 0) return { state: 'succeeded', detail: 'nothing is left' };
    throw new FailureError({
      kind: 'residue',
      message: `Still on this computer: ${residue.map((left) => `${left.kind} ${left.what}`).join('; ')}.`,
      nextStep: 'Run it again. If anything is still left, remove it manually.',
    });
  });
  return 'The hosts on this computer were removed, with everything on them.';
}

/** The lab can be removed even if lab.json is damaged. */
async function statusBeforeDown(deps: LabDeps): Promise<Pick<LabStatus, 'running' | 'state'>> {
  try {
    return await labStatus(deps.root);
  } catch (error) {
    if (failureOf(error).kind !== 'labUnreadable') throw error;
    return { running: false, state: null };
  }
}

/** Destroys the clusters like on other hosts. If that fails, removing the hosts is enough. */
async function destroyClusters(deps: LabDeps, labHosts: readonly StoredHost[], run: OperationRun): Promise<void> {
  const { store } = deps;
  const ids = new Set(labHosts.flatMap((host) => store.listMembersOnHost(host.hostId).map((one) => one.clusterId)));
  for (const clusterId of ids) {
    const { name } = store.cluster(clusterId);
    await run.step({ ...CLUSTER_WIDE_STEP, step: `Destroy ${name}` }, async () => {
      try {
        const outcome = await runChangeInOperation(deps, destroyClusterChange, {
          order: { clusterId },
          risks: [{ kind: 'deletion', subject: name }, LAST_WRITES_LOST],
          run,
        });
        return stepResultOf(outcome);
      } catch (error) {
        run.signal.throwIfAborted();
        return { state: 'unknown', detail: failureOf(error).message };
      }
    });
  }
}

/** Forgets the hosts, and clusters without members elsewhere. */
async function forget({ store, hosts, keysOf }: LabDeps, labHosts: readonly StoredHost[]): Promise<void> {
  for (const host of labHosts) {
    for (const member of store.listMembersOnHost(host.hostId)) {
      store.removeMember(member.nodeId);
      if (store.listMembers(member.clusterId).length > 0) continue;
      store.removeCluster(member.clusterId);
      await keysOf(member.clusterId).remove();
    }
    await hosts.remove(host.hostId);
  }
}
