/**
 * Replaces a node on the same host, if its data is lost or damaged. The old node is removed first, because the new
 * one uses its ports. So the cluster has one voter less until the new one has caught up. The store contains both
 * until the end. So requesting the same change again continues it.
 */

import { failureOf } from '../../failures/failure.ts';
import { failureAsAdvice, textOf } from '../../picture/advice.ts';
import type { StoredMember } from '../../store/records.ts';
import { WHOLE } from '../rollout/provisioning.ts';
import { join, PROMOTE, promote, stepsOfJoining } from './join.ts';
import { leave, REMOVE, stepsOfCleaning, takeOff } from './leave.ts';
import { type Coming, newcomerOf } from './newcomer.ts';
import { type MembersWork, putMember, sayTolerance, seeItServe, seen } from './work.ts';

/** Returns the outcome. Throws FailureError with how to continue. */
export async function replaceInPlace(work: MembersWork, leaving: StoredMember, change: Coming): Promise<string> {
  const { claim, cluster, parts } = work;
  const host = parts.hosts.get(change.hostId);
  claim.run.announce([
    { ...WHOLE, step: REMOVE },
    ...stepsOfCleaning(host, cluster.place),
    ...stepsOfJoining(host, cluster.place),
    { ...WHOLE, step: PROMOTE },
    ...seen,
  ]);
  const coming = await newcomerOf(work, change);
  putMember(work, coming);
  await claim.take();
  await leave(work, leaving);
  const left = await whatIsLeft(work, { ...leaving, isLeaving: true });
  const member = await join(work, coming);
  await promote(work, member);
  await seeItServe(work, member);
  if (left === null) parts.store.removeMember(leaving.nodeId);
  const outcome = `${member.name} votes in place of ${leaving.name}, on the same host ${host.name}.`;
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
