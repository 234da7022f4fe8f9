/**
 * Changes which clients a cluster accepts: additional CAs and revoked certificates. This is desired state, so a later
 * apply delivers it to skipped hosts. Nodes also exchange revocations with each other.
 */

import type { TrustChange, TrustChangeRequest } from '../../../contract/changes/cas.ts';
import { deleteRevokedCertificates } from '../../state/certificates/client-files.ts';
import {
  EMPTY_CLIENT_TRUST,
  planClientTrustChange,
  type ClientTrustPlan,
} from '../../state/certificates/client-trust.ts';
import { noAuthorityKeyError } from '../../state/certificates/cluster-keys.ts';
import { readTlsKeyMetadata } from '../../state/certificates/key-notes.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import {
  type Advice,
  advice,
  asNextStep,
  failureAsAdvice,
  joinAdvice,
  remediesOf,
  adviceText,
} from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { certificateRecipientsOf, installCertificates } from '../install/cluster/certificate-hosts.ts';
import {
  type ClusterNodesFacts,
  observeNodes,
  type FileRecipients,
  describeSkippedNodes,
} from '../install/cluster/node-files.ts';
import type { ClusterStep, ClusterStepContext, ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { ClusterContext } from '../install/host/context.ts';
import type { Change } from '../runner/change.ts';
import { mapStepErrors } from '../runner/outcomes.ts';
import { trustLockouts } from './trust-lockouts.ts';
import type { Risk } from '../../../contract/changes/risks.ts';

const BRING = 'The nodes apply the change without a restart.';

interface Facts extends ClusterNodesFacts {
  readonly meaning: ClientTrustPlan;
  readonly lockouts: readonly Risk[];
  readonly authority: 'here' | 'withoutKey' | 'none';
}

/** `observe` throws FailureError `badCa`, `notFound`. */
export const trustChange: Change<TrustChangeRequest, Facts, ProvisioningDeps> = {
  name: 'trust',
  async observe(deps, { clusterId, change }) {
    const { cluster, nodes } = observeNodes(deps, clusterId);
    const meaning = await meaningOf(deps, cluster, change);
    const { pair, certificates } = await deps.keysOf(clusterId).authorityHere();
    const authority = pair !== null ? 'here' : certificates.length > 0 ? 'withoutKey' : 'none';
    const trust = { before: cluster.trust ?? EMPTY_CLIENT_TRUST, after: meaning.after };
    const lockouts = change.kind === 'clientCaAdd' ? [] : trustLockouts(trust, await deps.recentClientsOf(clusterId));
    return { cluster, nodes, meaning, lockouts, authority };
  },
  plan({ change }, facts) {
    const { cluster, nodes, meaning } = facts;
    const hosts = certificateRecipientsOf(nodes);
    const isRevocation = change.kind === 'revokeFile' || change.kind === 'revokeSerial';
    const apply = { kind: 'applyPlan', cluster: cluster.name } as const;
    const notTaken = (error: unknown) => {
      const { kind, message } = failureOf(error);
      const again = advice('The change is stored. Once the hosts respond, apply the plan.', apply);
      return new FailureError({ kind, message: `No node has confirmed the change. ${message}`, ...asNextStep(again) });
    };
    const later = isRevocation
      ? 'A node that was left out receives the change as soon as it reaches another node. The next apply copies the file to its host.'
      : 'A node that was left out continues without the change. Apply the plan once its host responds.';
    const deliver = installCertificates(hosts, { stage: 'Trust', says: BRING, renews: 'none' });
    return {
      kind: 'certificatesRotate',
      title: meaning.title,
      cluster,
      refusals: refusalsOf(facts),
      warnings: meaning.warnings,
      risks: facts.lockouts,
      touches: { changes: ['nodes'] },
      lock: 'some',
      steps: [
        {
          id: 'storeTrustSettings',
          title: 'Store the trust settings',
          says: meaning.runs,
          run: (work) => storeTrust(work, change),
        },
        mapStepErrors(deliver, notTaken),
        ...(isRevocation ? [] : [noteLeftOut(hosts)]),
      ],
      outcome({ run }) {
        const left = describeSkippedNodes(hosts);
        const said = joinAdvice([
          `Done: ${meaning.runs.join(' ')}`,
          ...left,
          ...(left.length > 0 ? [advice(later, apply)] : []),
        ]);
        run.recommend(remediesOf([said]).remedies);
        return adviceText(said);
      },
    };
  },
};

function refusalsOf({ cluster: { name }, authority }: Facts): readonly Advice[] {
  if (authority === 'here') return [];
  if (authority === 'withoutKey') return [failureAsAdvice(failureOf(noAuthorityKeyError(name)))];
  return [advice(`${name} has no certificates yet. Apply its plan first.`, { kind: 'applyPlan', cluster: name })];
}

async function meaningOf(deps: ClusterContext, cluster: StoredCluster, change: TrustChange): Promise<ClientTrustPlan> {
  const keys = deps.keysOf(cluster.clusterId);
  const { certificates: authorities } = await keys.authorityHere();
  const [before, nowUnixMs] = [cluster.trust ?? EMPTY_CLIENT_TRUST, deps.clock()];
  const issued = await keys.issuedCertificates(before.revoked);
  return planClientTrustChange(change, { cluster: cluster.name, before, authorities, issued, nowUnixMs });
}

/** Rereads the store, because an adoption since the plan may have added revocations that must be kept. */
async function storeTrust(
  { deps, cluster: { clusterId }, claim }: ClusterStepContext,
  change: TrustChange,
): Promise<void> {
  const keys = deps.keysOf(clusterId);
  const cluster = deps.store.cluster(clusterId);
  const { after } = await meaningOf(deps, cluster, change);
  deps.store.putCluster({ ...cluster, trust: after });
  await claim.recordProgress();
  await deleteRevokedCertificates(keys.dir, after.revoked);
  await keys.ensure();
}

function noteLeftOut({ leftOut }: FileRecipients): ClusterStep {
  const run = ({ deps, cluster }: ClusterStepContext) => {
    const keys = deps.keysOf(cluster.clusterId);
    const nodeIds = [...leftOut.keys()].map(({ member }) => member.nodeId);
    return keys.noteLeftOut([...new Set([...readTlsKeyMetadata(keys.dir).leftOut, ...nodeIds])]);
  };
  return { id: 'noteLeftOut', title: 'Note the nodes that were left out', effect: 'none', run };
}
