/**
 * Moves a node's data to another folder of its host, for example on another disk: stops the node, copies the data,
 * compares digests, and starts the node with the copy. The old folder is renamed first. Otherwise a restart of the
 * host could start the node with the old data, and it would forget its latest votes. The old folder is deleted when
 * the node has caught up.
 */

import { type ClusterStatus, isServing } from '../../monitoring/status/cluster-status.ts';
import { nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { advice, asNextStep, joinAdvice, seeLogAdvice } from '../../state/failures/pure/advice.ts';
import type { StoredMember } from '../../state/store/records.ts';
import { requestServiceState, describeService } from '../actions/node-service.ts';
import { type ClusterStepContext, stepNamesForHosts } from '../install/cluster/rollout.ts';
import { waitForAgentReady } from '../install/host/agent-ready.ts';
import { HostApplier, hostStepTitlesOf, stepNameOnHost } from '../install/host/host-apply.ts';
import { requireCatchUp } from '../runner/catch-up.ts';
import { sharedStepValue } from '../runner/change.ts';
import { consentOf } from '../runner/consent.ts';
import { catchUpTargetSlot } from '../runner/follow.ts';
import { withPartialProgress } from '../runner/outcomes.ts';
import { checkNodeCanStop } from '../runner/stop-voter.ts';
import { type MembershipFacts, outgoingMemberOf } from './facts.ts';
import { handOverLeadership } from './leave.ts';
import {
  checkDataMove,
  copyNodeData,
  finishDataMove,
  DATA_MOVE_STEPS,
  type DataMove,
  desiredHostOf,
} from './move-folders.ts';
import { retryMembershipChangeRemedy } from './sequences.ts';
import { checkServingStep, putMember, type StepSequence, clusterForOneNode } from './work.ts';

const STOP = 'Stop node';
const CATCH_UP = 'Catch up';

export function moveNodeSequence(facts: MembershipFacts): StepSequence {
  const { member, host } = outgoingMemberOf(facts);
  const { cluster, change, status } = facts;
  if (change.kind !== 'move') throw new Error('the change moves no node');
  const { name, nodeId } = member;
  const to = change.dataFolder;
  const [move, setMove] = sharedStepValue<DataMove>();
  const wasCopied = member.moving?.isCopied === true;
  const isNotCopied = () => !move().moving.isCopied;
  const moved = () => ({ ...move().member, dataFolder: to, moving: { ...move().moving, isCopied: true } });
  let isStored = false;
  // The node was asked to stop, by this run or an earlier one.
  let isTouched = member.moving !== null;
  return {
    steps: [
      {
        id: 'checkDirectories',
        title: 'Check the directories',
        effect: 'none',
        says: `${host.name}: check that there is enough space`,
        isDone: wasCopied,
        rows: stepNamesForHosts([host], DATA_MOVE_STEPS.room),
        run: async (work) => setMove(await checkDataMove(work, member, to)),
      },
      {
        id: 'storeMove',
        title: 'Store the move',
        done: `${name} lost no data. The cluster runs without it until it has caught up.`,
        async run(work) {
          putMember(work, { ...move().member, moving: move().moving });
          isStored = true;
          await work.claim.recordProgress();
        },
      },
      {
        id: 'prepareStop',
        title: 'Prepare the stop',
        says: `transfer leadership if ${name} is the leader`,
        isDone: wasCopied,
        applies: isNotCopied,
        run: (work) => prepareStop(work, member),
      },
      {
        id: 'stopNode',
        title: 'Stop the node',
        effect: 'stopsVoter',
        stops: { nodeId, verb: 'stop' },
        rows: stepNamesForHosts([host], STOP),
        applies: isNotCopied,
        run(work) {
          isTouched = true;
          return stop(work, member);
        },
      },
      {
        id: 'copyData',
        title: DATA_MOVE_STEPS.copy,
        effect: 'touchesData',
        says: `${host.name}: stop ${name}, copy its data and verify the copy with SHA-256`,
        isDone: wasCopied,
        rows: stepNamesForHosts([host], DATA_MOVE_STEPS.copy),
        applies: isNotCopied,
        run: (work) => copyNodeData(work, move()),
      },
      {
        id: 'markCopyComplete',
        title: 'Store that the copy is complete',
        applies: isNotCopied,
        async run(work) {
          putMember(work, moved());
          await work.claim.recordProgress();
        },
      },
      {
        id: 'startOnCopy',
        title: 'Start the node on the copy',
        says: `${host.name}: start the node with the copied data, and wait until it has caught up`,
        rows: stepNamesForHosts([host], ...hostStepTitlesOf('present', cluster.place), CATCH_UP),
        run: (work) => startOnCopy(work, moved(), { wasDown: isServing(status) === false }),
      },
      {
        id: 'deleteOldCopy',
        title: DATA_MOVE_STEPS.forget,
        effect: 'touchesData',
        says: `${host.name}: delete the old copy`,
        rows: stepNamesForHosts([host], DATA_MOVE_STEPS.forget),
        run: (work) => finishDataMove(work, moved()),
      },
      checkServingStep(() => member),
    ],
    onFailure(work, error, done) {
      if (isStored && !isTouched) putMember(work, member);
      // Copying again would not help.
      const refusesData = error instanceof FailureError && error.failure.exitReason === 'dataRefused';
      if (!isTouched || refusesData || !work.deps.store.getMember(nodeId)?.moving) return error;
      const again = 'To continue the move, move the node to the same directory again.';
      return withPartialProgress(error, done, advice(again, retryMembershipChangeRemedy(facts)));
    },
    outcome: () =>
      `${name} on ${host.name} has caught up and now uses ${move().folders.new}; the old copy was deleted.`,
  };
}

/** Checks the stop first, so that leadership is not handed over in vain. */
async function prepareStop(work: ClusterStepContext, member: StoredMember): Promise<void> {
  const { deps, cluster, run } = work;
  const consent = work.consent ?? consentOf(deps.nodes.status(cluster.clusterId), { outage: false });
  const { working } = await checkNodeCanStop(deps.nodes, {
    nodeId: member.nodeId,
    verb: 'stop',
    consent,
    signal: run.signal,
  });
  if (working.some((slot) => slot !== member.memberSlot)) await handOverLeadership(work, member);
  await waitForAgentReady(deps.agents, deps.hosts.get(member.hostId), run.signal);
}

async function stop({ deps, cluster, run, log }: ClusterStepContext, member: StoredMember): Promise<void> {
  const { clusterId, nodeId, hostId, name } = member;
  const host = deps.hosts.get(hostId);
  await run.step(stepNameOnHost(host, STOP), async () => {
    const service = await log.record(host.name, `agent: stop ${nodeId}`, () =>
      requestServiceState(deps.nodes, { clusterId, nodeId, hostId, call: 'stop', wanted: 'stopped' }, run.signal),
    );
    if (service?.state === 'stopped') return { state: 'succeeded', detail: describeService(service) };
    throw new FailureError({
      kind: 'nodeRuns',
      host: host.name,
      message: `${name} could not be stopped: ${service === null ? 'its host is not reporting' : describeService(service)}. Its data was not touched.`,
      ...asNextStep(seeLogAdvice({ cluster: cluster.name, node: name })),
    });
  });
}

async function startOnCopy(
  work: ClusterStepContext,
  member: StoredMember,
  { wasDown }: { wasDown: boolean },
): Promise<void> {
  const { deps, claim, run, log } = work;
  const { nodes } = deps;
  const { clusterId, nodeId } = member;
  const desired = await desiredHostOf(work, member, clusterForOneNode(work));
  const apply = new HostApplier(deps, desired, { run, log, fence: claim.fence });
  await apply.check();
  await apply.put();
  const head = catchUpTargetSlot(nodes.status(clusterId));
  await apply.start();
  await apply.verify();
  await run.step(stepNameOnHost(desired.host, CATCH_UP), async (report) => {
    // The move may restore a lost quorum, for example if the node's disk was full.
    const untilUnixMs = nodes.clock() + progressTimeoutsMs.election;
    let lacksQuorum = false;
    const isPointless = (now: ClusterStatus) =>
      (lacksQuorum = wasDown && nodes.clock() >= untilUnixMs && isServing(now) === false);
    const wanted = { clusterId, nodeId, head, signal: run.signal, report, isPointless };
    const result = await requireCatchUp(nodes, wanted, 'is running with the new data directory');
    if (lacksQuorum) throw withoutQuorum(nodes.status(clusterId), member);
    return result;
  });
}

/**
 * Only a quorum can prove that the new folder works. The move fails rather than waiting for a quorum, because waiting
 * would hold the lock and block a repair.
 */
function withoutQuorum(status: ClusterStatus, { name }: StoredMember): FailureError {
  return new FailureError({
    kind: 'notLevel',
    message: `${name} is running with the new data directory. The old copy is kept, because ${status.cluster.name} has no quorum.`,
    ...asNextStep(joinAdvice(['Bring the quorum back first.', ...nextStepsOf(status)])),
  });
}
