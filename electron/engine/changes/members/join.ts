/**
 * Adds a node to a running cluster: installs it, adds it as a learner, which does not vote, and makes it a voter when
 * it has caught up. A failure in between does not affect the cluster.
 */
import { posix } from 'node:path';
import { dataDirUnder } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { loginForInstallMode } from '../../hosts/port/host-port.ts';
import { memberById } from '../../monitoring/status/cluster-status.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { loggedAddressOf, type StoredMember } from '../../state/store/records.ts';
import { captureBaselinesOfHosts } from '../install/cluster/phases.ts';
import {
  type ClusterStep,
  type ClusterStepContext,
  stepNamesForHosts,
  CLUSTER_WIDE_STEP,
} from '../install/cluster/rollout.ts';
import { HostApplier, hostStepTitlesOf, stepNameOnHost } from '../install/host/host-apply.ts';
import { requireCatchUp } from '../runner/catch-up.ts';
import { sharedStepValue } from '../runner/change.ts';
import { catchUpTargetSlot } from '../runner/follow.ts';
import { incomingMemberOf, type MembershipFacts } from './facts.ts';
import { removeEmptyFolders } from './move-scripts.ts';
import { desiredNewMemberHost, newMemberOf, refuseIfShortOfMemory } from './newcomer.ts';
import { memberIn, reconfigureMembers } from './reconfigure.ts';
import { putMember } from './work.ts';

const TAKE_IN = { ...CLUSTER_WIDE_STEP, step: 'Take in as a learner' };
const PROMOTE = { ...CLUSTER_WIDE_STEP, step: 'Make it a voter' };

export interface JoinSteps
  extends Record<'choose' | 'check' | 'enlist' | 'install' | 'takeIn' | 'start' | 'promote', ClusterStep> {
  /** The new node. Known after `choose`. */
  readonly node: () => StoredMember;
}

/** The steps for the new node. `sequences.ts` puts them in order. */
export function joinSteps(facts: MembershipFacts): JoinSteps {
  const { change, host } = incomingMemberOf(facts);
  const [node, setNode] = sharedStepValue<StoredMember>();
  const [apply, setApply] = sharedStepValue<HostApplier>();
  const rows = stepNamesForHosts([host], ...hostStepTitlesOf('present', facts.cluster.place));
  const catchUp = stepNameOnHost(host, 'Catch up');
  const begun = memberById(facts.status, facts.begun?.nodeId);
  const isTakenIn = begun !== undefined && begun.standing !== 'outside';
  const isRunning = begun?.alive === true;
  const votes = begun?.standing === 'voter';
  return {
    node,
    choose: {
      id: 'chooseNewNode',
      title: 'Choose the new node',
      effect: 'none',
      run: async (work) => setNode(await newMemberOf(work, change)),
    },
    check: {
      id: 'checkNewHost',
      title: 'Check the host of the new node',
      effect: 'none',
      rows: rows.slice(0, 2),
      run: async (work) => setApply(await checked(work, node())),
    },
    enlist: { id: 'storeNewNode', title: 'Store the new node', run: (work) => enlistMember(work, node()) },
    install: {
      id: 'installNewNode',
      title: 'Install the new node',
      says: `${host.name}: put runtime, program, configuration and certificates of a new node there`,
      isDone: isRunning || (begun?.fresh === true && (isTakenIn || 'ifStored')),
      rows: rows.slice(2, -2),
      async run({ deps, cluster }) {
        const keys = deps.keysOf(cluster.clusterId);
        await keys.ensure();
        await apply().planWith({ keys: await keys.ofNode(node()) });
        await apply().put();
      },
    },
    takeIn: {
      id: 'addLearner',
      title: TAKE_IN.step,
      says: 'add the new node to the configuration as a learner, which does not vote',
      isDone: isTakenIn,
      rows: [TAKE_IN],
      run: (work) => takeIn(work, node()),
    },
    start: {
      id: 'startNewNode',
      title: 'Start the new node',
      says: `${host.name}: ${isRunning ? 'wait until the new node' : 'start the new node, and wait until it'} has caught up`,
      isDone: isRunning && votes,
      rows: [...rows.slice(-2), catchUp],
      async run(work) {
        const {
          deps: { nodes },
          cluster: { clusterId },
          run,
        } = work;
        await apply().start();
        await apply().verify();
        const wanted = {
          clusterId,
          nodeId: node().nodeId,
          head: catchUpTargetSlot(nodes.status(clusterId)),
          signal: run.signal,
        };
        await run.step(catchUp, (report) => requireCatchUp(nodes, { ...wanted, report }, 'was started'));
        refuseIfShortOfMemory(work, node());
      },
    },
    promote: {
      id: 'promote',
      title: PROMOTE.step,
      says: 'promote the new node to a voter',
      isDone: votes,
      rows: [PROMOTE],
      done: () => `${node().name} is a voter.`,
      run: (work) => promote(work, node()),
    },
  };
}

/** Checks the node's host, and records its state for the comparison after a removal. Throws FailureError. */
async function checked(work: ClusterStepContext, member: StoredMember): Promise<HostApplier> {
  const { deps, claim, run, log } = work;
  const at = { run, log, fence: claim.fence, isMidway: claim.isTaken };
  const apply = new HostApplier(deps, await desiredNewMemberHost(work, member), at);
  await apply.check();
  await captureBaselinesOfHosts(deps, [apply]);
  return apply;
}

function takeIn(work: ClusterStepContext, member: StoredMember): Promise<void> {
  const { memberSlot: wanted, ...joining } = loggedAddressOf(member);
  const { nodeId, name } = member;
  return reconfigureMembers(work, TAKE_IN, {
    isDone: (now) => memberIn(now, nodeId) !== undefined,
    change: { kind: 'addLearner', member: joining },
    failed: `${name} could not be added as a learner`,
    onDone(now) {
      const memberSlot = memberIn(now, nodeId)?.memberSlot ?? wanted;
      if (memberSlot === wanted) return;
      putMember(work, { ...member, memberSlot });
      throw new FailureError({
        kind: 'changedMeanwhile',
        message: `Someone else changed the members of ${work.cluster.name} in the meantime: ${name} is member ${memberSlot}, not ${wanted}.`,
        nextStep: 'Find out who made the change: another console, or someone with an etcd client.',
      });
    },
  });
}

function promote(work: ClusterStepContext, { memberSlot, nodeId, name }: StoredMember): Promise<void> {
  return reconfigureMembers(work, PROMOTE, {
    isDone: (now) => memberIn(now, nodeId)?.role === 'voter',
    change: { kind: 'promote', memberSlot },
    failed: `${name} could not be promoted to a voter`,
  });
}

/**
 * The first step of adding a node. Stores the node and then locks the cluster, so that the lock covers the node's host.
 * If locking throws FailureError, the node's stored entry is rolled back.
 */
async function enlistMember(work: ClusterStepContext, member: StoredMember): Promise<void> {
  const { store } = work.deps;
  const before = store.getMember(member.nodeId);
  putMember(work, member);
  try {
    await work.claim.takeWith(member);
  } catch (error) {
    if (before === null) store.removeMember(member.nodeId);
    else store.putMember(before);
    throw error;
  }
  if (before?.dataFolder && before.dataFolder !== member.dataFolder) await tidy(work, member, before.dataFolder);
}

/** Removes the empty folders that an earlier attempt made in another data folder, if that disk allows it. */
async function tidy(
  { deps, cluster, run, log }: ClusterStepContext,
  member: StoredMember,
  folder: string,
): Promise<void> {
  const { signal } = run;
  const data = dataDirUnder(folder, member.nodeId);
  const paths = [data, posix.dirname(data), posix.dirname(posix.dirname(data))];
  await deps.port
    .run(removeEmptyFolders, paths, {
      login: loginForInstallMode(cluster, member),
      signal,
      log,
      what: `clean up ${folder}`,
    })
    .catch(() => signal.throwIfAborted());
}
