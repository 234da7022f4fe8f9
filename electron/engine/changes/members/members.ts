/**
 * Adds, removes, replaces and moves members, one at a time, while the cluster is running. The desired state is stored
 * before any host is changed, and each step first checks whether it was already done. So repeating the request resumes
 * an interrupted change.
 */

import type { MembersChange, MembersPreview } from '../../../contract/members.ts';
import type { Operation } from '../../../contract/model.ts';
import { readRecordStep } from '../install/cluster/phases.ts';
import type { ProvisioningParts } from '../install/cluster/rollout.ts';
import { planChange, previewOfPlan } from '../runner/admission.ts';
import type { AcceptedRisks, Change, ReadOnlyContext, ChangePlan } from '../runner/change.ts';
import { beginChange } from '../runner/runner.ts';
import { consequencesOf } from './consequences.ts';
import { type MembersFacts, type MembersChangeInput, observeMembers } from './facts.ts';
import { moveNodeSequence } from './move.ts';
import { addNodeSequence, remedyFor, removeNodeSequence, replaceNodeSequence } from './sequences.ts';
import { type StepSequence } from './work.ts';

export const membersChanges = {
  add: changeOf('addNode', addNodeSequence),
  remove: changeOf('removeNode', removeNodeSequence),
  replace: changeOf('replaceNode', replaceNodeSequence),
  move: changeOf('moveNode', moveNodeSequence),
} satisfies Record<MembersChange['kind'], unknown>;

function changeOf(
  name: string,
  sequenceOf: (facts: MembersFacts) => StepSequence,
): Change<MembersChangeInput, MembersFacts, ProvisioningParts> {
  return {
    name,
    conflictsAsRefused: true,
    observe: observeMembers,
    plan: (_, facts) => planOf(facts, sequenceOf(facts)),
  };
}

function planOf(facts: MembersFacts, sequence: StepSequence): ChangePlan<ProvisioningParts> {
  const { change, cluster, member, behind, missingKey } = facts;
  const { title, refusals, warnings, consent } = consequencesOf(facts);
  // A move issues no certificate.
  const ofKey = missingKey === null || change.kind === 'move' ? [] : [missingKey];
  const deleted = change.kind === 'move' ? null : member;
  return {
    kind: 'membersChange',
    title,
    cluster,
    nodeId: member?.nodeId ?? null,
    resume: { order: remedyFor(facts) },
    // If another console has changed the cluster, all other refusals may rest on outdated knowledge.
    ...(behind === null ? { refusals: [...refusals, ...ofKey] } : { refusals: [behind], unfinished: 'judged' }),
    warnings,
    consent,
    confirms: deleted && {
      name: deleted.name,
      refusal: `${deleted.name} would be deleted with its data, and its name was not typed to confirm that.`,
    },
    // `enlist` takes the lock after it has stored the new node, so that the node's host is locked too.
    lock: 'hostId' in change ? 'byStep' : 'majority',
    ...sequence,
    steps: [readRecordStep, ...sequence.steps],
  };
}

/** `askedBy`: the running operation that asks for the change. Throws FailureError `notFound`. */
export async function previewMembers(
  parts: ReadOnlyContext<ProvisioningParts>,
  order: MembersChangeInput,
  askedBy?: string,
): Promise<MembersPreview> {
  const { facts, plan } = await planChange(parts, membersChanges[order.kind], { order, askedBy });
  const { quorums, survival, stopsWrites, consent } = consequencesOf(facts);
  return { ...previewOfPlan(plan), ...(survival.length > 0 && { survival }), quorums, stopsWrites, consent };
}

export type MembersRequest = AcceptedRisks & { readonly change: MembersChange };

/** Throws FailureError `refused`, `consentOutdated`, `notConfirmed`, `notAgreed`, `notFound`, `noAuthorityKey`. */
export function beginMembersChange(
  parts: ProvisioningParts,
  { change, ...accepted }: MembersRequest,
): Promise<Operation> {
  return beginChange(parts, membersChanges[change.kind], { ...accepted, order: change });
}
