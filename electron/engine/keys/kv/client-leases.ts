/** Previews and revokes the leases of one client. The nodes select them, so no list of ids is transferred. */
import type { RevokedLeases } from '../../../../cluster-node/shared/contract/clients/console-writes.ts';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { formatKeyCount } from '../../../contract/keys/change-list.ts';
import type {
  LeaseRevocationPreview,
  LeaseRevocationProgress,
  LeaseRevocationRequest,
  LeaseRevocationStep,
} from '../../../contract/keys/client-leases.ts';
import { FailureError, type FailureFacts, failureOf } from '../../state/failures/failure.ts';
import { newId } from '../../state/store/ids.ts';
import { askLeader, askNodes, underlyingRefusal } from './ask-nodes.ts';
import { rawKeyToText } from './key-forms.ts';
import type { KvDeps } from './nodes-to-ask.ts';

const leaseCount = (count: number) => pluralizeWithCommas(count, 'lease');
const titleOf = (by: string) => `Revoke the leases of ${by}`;
const unattributedNote = (count: number) =>
  count > 0 && `Not included: ${leaseCount(count)} whose grantor is unknown, as after an upgrade or a restore.`;

export async function previewLeaseRevocation(
  { nodesFor }: KvDeps,
  asked: LeaseRevocationRequest,
): Promise<LeaseRevocationPreview> {
  const { by } = asked;
  const { value } = await askNodes(await nodesFor(asked), (client) =>
    client.inspect('GrantedLeases', { by, serializable: false }),
  );
  const { grantors, generation, grantedUpTo, attachedUpTo, lockKeys, renewed } = value;
  const total = grantors.reduce((sum, { leases }) => sum + leases, 0);
  return {
    title: titleOf(by),
    runs: [
      ...grantors.map(({ name, leases }) => `Revoke ${leaseCount(leases)} granted by ${name}.`),
      ...(value.keyCount > 0 ? [`Delete the ${formatKeyCount(value.keyCount)} attached to them.`] : []),
    ],
    refusals: [],
    warnings: [
      renewed > 0 && `This includes ${leaseCount(renewed)} renewed at least once, which may still be in use.`,
      lockKeys > 0 &&
        `This deletes ${formatKeyCount(lockKeys)} used by locks or elections. A holder that is still running may keep working at the same time as the next holder.`,
      total > 0 && 'A revocation does not prevent the client from granting new leases, and cannot be undone.',
      unattributedNote(value.unattributed),
    ].filter((warning) => warning !== false),
    plan: { by, generation, grantedUpTo, attachedUpTo, total, unattributed: value.unattributed },
    grantors,
    keyCount: value.keyCount,
    keys: value.keys.map(rawKeyToText),
  };
}

export async function runLeaseRevocationStep(
  { nodesFor, audit }: KvDeps,
  step: LeaseRevocationStep,
): Promise<LeaseRevocationProgress> {
  const { plan, why, before } = step;
  const title = titleOf(plan.by);
  const nodes = await nodesFor({ ...step, why: why ?? title });
  const { revocationId, revoked: revokedBefore } = before ?? { revocationId: newId('a'), revoked: 0 };
  const about = { operationId: revocationId, kind: 'leaseRevoke', title, cluster: nodes.cluster, why };
  let isLowerBound = before?.isLowerBound ?? false;
  const verb = () => (isLowerBound ? 'Revoked at least' : 'Revoked');
  const standing = (revoked: number) => `${verb()} ${revoked.toLocaleString('en-US')} of ${leaseCount(plan.total)}.`;
  if (before === null) audit.progress(about, { result: 'unknown', outcome: standing(0) });
  const fail = (facts: FailureFacts, cause?: unknown): never => {
    const error = new FailureError(facts, { cause });
    const result = facts.kind === 'changeUnknown' ? 'unknown' : 'failed';
    audit.progress(about, { result, outcome: facts.message, failure: error.failure });
    throw error;
  };
  const check = 'Once the cluster responds again, revoke the leases of this client again.';
  const unchanged = 'This batch revoked no leases.';
  const { value, isRepeated } = await askLeader({ ...nodes, mayChange: true, check, unchanged }, (client) =>
    client.revokeGranted({ ...plan, total: Math.max(0, plan.total - revokedBefore) }),
  ).catch((error: unknown) => {
    const cause = causeOf(error, nodes.cluster);
    return fail({ ...cause, message: `${standing(revokedBefore)} The next batch failed: ${cause.message}` }, error);
  });
  const { isComplete, isOutdated, remaining, spared } = value;
  const revoked = revokedBefore + value.revoked;
  isLowerBound = (isLowerBound || isRepeated) && revoked < plan.total;
  if (isOutdated)
    fail({
      kind: 'consentOutdated',
      message: `${standing(revoked)} Since the preview, ${nodes.cluster} was restored or recovered, or has identified more leases of ${plan.by}.`,
      nextStep: 'Revoke the leases again for a new preview.',
    });
  if (isComplete && spared > 0)
    fail({
      kind: 'consentOutdated',
      message: `${standing(revoked)} Kept ${leaseCount(spared)} to which keys were attached after the preview.`,
      nextStep: 'Revoke the leases again for a new preview. If a client keeps attaching keys, stop or block it first.',
    });
  const newlyUnattributed = value.unattributed - plan.unattributed;
  if (isComplete && revoked < plan.total && newlyUnattributed > 0)
    fail({
      kind: 'consentOutdated',
      message: `${standing(revoked)} The leader does not know yet who granted ${leaseCount(newlyUnattributed)}.`,
      nextStep: 'The leader learns this from the other nodes. Wait a minute, then revoke the leases again.',
    });
  const outcome = isComplete ? outcomeOf(verb(), plan, { ...value, revoked }) : standing(revoked);
  audit.progress(about, { result: isComplete ? 'succeeded' : 'unknown', outcome });
  return { revocationId, revoked, isLowerBound, remaining, isComplete, outcome };
}

function causeOf(error: unknown, cluster: string): FailureFacts {
  if (underlyingRefusal(error) !== 'notLeader') return failureOf(error);
  return {
    kind: 'noAnswer',
    message: `The leader of ${cluster}, which checks the leases, could not be reached.`,
    nextStep:
      'Make the leader reachable from this computer, or fail over to another node. Then revoke the leases again.',
    remedies: [{ kind: 'showStatus', cluster }],
  };
}

function outcomeOf(
  verb: string,
  { by, total }: LeaseRevocationStep['plan'],
  { revoked, remaining, unattributed }: RevokedLeases,
): string {
  return [
    `${verb} ${leaseCount(revoked)} of ${by}.`,
    revoked < total && unattributed === 0 && `The preview showed ${leaseCount(total)}; the rest no longer exist.`,
    remaining > 0 && `It has granted ${leaseCount(remaining)} since the preview: stop the client, then revoke again.`,
    unattributedNote(unattributed),
  ]
    .filter((sentence) => sentence !== false)
    .join(' ');
}
