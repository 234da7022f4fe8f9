/**
 * Adds, removes, replaces and moves members, one at a time, while the cluster is running. The desired state is stored
 * before any host is changed, and each step first checks whether it was already done. So repeating the request resumes
 * an interrupted change.
 */

import type { MembershipChange, MembershipPreview } from '../../../contract/changes/members.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { readClusterRecordStep } from '../install/cluster/phases.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import { type ChangeCall, planChange, previewOfPlan } from '../runner/admission.ts';
import type { ChangeCalls } from '../runner/change-calls.ts';
import type { Change, ReadOnlyChangeContext, ChangePlan } from '../runner/change.ts';
import { beginChange } from '../runner/runner.ts';
import { membershipConsequencesOf } from './consequences.ts';
import { type MembershipFacts, type MembershipChangeInput, observeMembers } from './facts.ts';
import { moveNodeSequence } from './move.ts';
import { addNodeSequence, retryMembershipChangeRemedy, removeNodeSequence, replaceNodeSequence } from './sequences.ts';
import { type StepSequence } from './work.ts';
import type { Risk } from '../../../contract/changes/risks.ts';

export const membershipChangesByKind = {
  add: changeOf('addNode', addNodeSequence),
  remove: changeOf('removeNode', removeNodeSequence),
  replace: changeOf('replaceNode', replaceNodeSequence),
  move: changeOf('moveNode', moveNodeSequence),
} satisfies Record<MembershipChange['kind'], unknown>;

function changeOf(
  name: string,
  sequenceOf: (facts: MembershipFacts) => StepSequence,
): Change<MembershipChangeInput, MembershipFacts, ProvisioningDeps> {
  return {
    name,
    observe: observeMembers,
    plan: (_, facts) => planOf(facts, sequenceOf(facts)),
  };
}

function planOf(facts: MembershipFacts, sequence: StepSequence): ChangePlan<ProvisioningDeps> {
  const { change, cluster, member, behind, missingKey } = facts;
  const { title, refusals, warnings, consent } = membershipConsequencesOf(facts);
  // A move issues no certificate.
  const ofKey = missingKey === null || change.kind === 'move' ? [] : [missingKey];
  const deleted = change.kind === 'move' ? null : member;
  return {
    kind: 'membersChange',
    title,
    cluster,
    nodeId: member?.nodeId ?? null,
    resume: { order: retryMembershipChangeRemedy(facts) },
    // If another console has changed the cluster, all other refusals may rest on outdated knowledge.
    ...(behind === null ? { refusals: [...refusals, ...ofKey] } : { refusals: [behind], unfinished: 'judged' }),
    warnings,
    consent,
    risks: deleted ? [nodeDeletionRisk(deleted.name)] : [],
    // `enlist` takes the lock after it has stored the new node, so that the node's host is locked too.
    lock: 'hostId' in change ? 'byStep' : 'majority',
    ...sequence,
    steps: [readClusterRecordStep, ...sequence.steps],
  };
}

export function nodeDeletionRisk(name: string): Risk {
  return { kind: 'deletion', subject: name, text: `This deletes ${name} and its data.` };
}

/** Throws FailureError `notFound`. */
export async function previewMembershipChange(
  deps: ReadOnlyChangeContext<ProvisioningDeps>,
  order: MembershipChangeInput,
): Promise<MembershipPreview> {
  const { facts, plan } = await planChange(deps, membershipChangesByKind[order.kind], { order });
  const { quorums, survival, stopsWrites, consent } = membershipConsequencesOf(facts);
  return { ...previewOfPlan(plan), ...(survival.length > 0 && { survival }), quorums, stopsWrites, consent };
}

/** Throws FailureError `refused`, `consentOutdated`, `notConfirmed`, `notAgreed`, `notFound`, `noAuthorityKey`. */
export function beginMembershipChange(
  deps: ProvisioningDeps,
  request: ChangeCall<MembershipChange>,
): Promise<Operation> {
  return beginChange(deps, membershipChangesByKind[request.order.kind], request);
}

export const membershipCalls: ChangeCalls<{ change: MembershipChange }, ProvisioningDeps, MembershipPreview> = {
  preview: (deps, { change }) => previewMembershipChange(deps, change),
  begin: (deps, request) => beginMembershipChange(deps, { ...request, order: request.order.change }),
};
