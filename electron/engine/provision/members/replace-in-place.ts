/**
 * Replaces a node on the same host, if its data is lost or damaged. The old node is removed first, because the new
 * one uses its ports. So the cluster has one voter less until the new one has caught up, and the host is checked
 * before anything is removed. The store contains both nodes until the end. So requesting the same change again
 * continues it.
 */

import { failureOf } from '../../failures/failure.ts';
import { advice, failureAsAdvice, textOf } from '../../status/advice.ts';
import type { StoredMember } from '../../store/records.ts';
import { stepName } from '../apply/host-apply.ts';
import { WHOLE } from '../rollout/rollout.ts';
import { CHECK_IN_PLACE, checkInPlace } from './check-in-place.ts';
import { enlist } from './enlist.ts';
import { bringIn, checked, PROMOTE, promote, stepsOfJoining } from './join.ts';
import { leave, REMOVE, stepsOfCleaning, takeOff } from './leave.ts';
import { type Coming, newcomerOf } from './newcomer.ts';
import { type MembersWork, sayTolerance, seeItServe, seen, stopped } from './work.ts';

/** Returns the outcome. Throws FailureError with how to continue. */
export async function replaceInPlace(work: MembersWork, leaving: StoredMember, change: Coming): Promise<string> {
  const { claim, cluster, parts } = work;
  const host = parts.hosts.get(change.hostId);
  claim.run.announce([
    stepName(host, CHECK_IN_PLACE),
    { ...WHOLE, step: REMOVE },
    ...stepsOfCleaning(host, cluster.place),
    ...stepsOfJoining(host, cluster.place),
    { ...WHOLE, step: PROMOTE },
    ...seen,
  ]);
  const coming = await newcomerOf(work, change);
  await claim.run.step(stepName(host, CHECK_IN_PLACE), async () => {
    await checkInPlace(work, leaving, coming);
    return { state: 'succeeded', detail: `${coming.name} can run there` };
  });
  await enlist(work, coming);
  await leave(work, leaving);
  const left = await whatIsLeft(work, { ...leaving, isLeaving: true });
  try {
    await bringIn(work, await checked(work, coming));
    await promote(work, coming);
  } catch (error) {
    const names = { cluster: cluster.name, node: leaving.name, host: host.name };
    throw stopped(error, {
      done: `${leaving.name} is out of ${cluster.name}${left === null ? ' and its data are deleted' : ''}. Until ${coming.name} votes, the cluster has one voter less.`,
      goOn: advice(`Replace ${leaving.name} again to continue.`, {
        kind: 'replaceNode',
        ...names,
        folder: coming.dataFolder ?? undefined,
      }),
    });
  }
  await seeItServe(work, coming);
  if (left === null) parts.store.removeMember(leaving.nodeId);
  const outcome = `${coming.name} votes in place of ${leaving.name}, on the same host ${host.name}.`;
  return [outcome, await sayTolerance(work), ...(left === null ? [] : [left])].join(' ');
}

/** What remains of the old node, or null. If its data cannot be deleted, the new node is created anyway. */
async function whatIsLeft(work: MembersWork, member: StoredMember): Promise<string | null> {
  try {
    await takeOff(work, member);
    return null;
  } catch (error) {
    if (work.claim.run.signal.aborted) throw error;
    const failure = failureOf(error);
    work.claim.run.recommend(failure.remedies);
    return textOf(failureAsAdvice(failure));
  }
}
