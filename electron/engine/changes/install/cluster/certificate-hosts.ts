/** The steps that deliver certificates to a cluster's nodes, and start the nodes that are down. */
import {
  formatDuration,
  formatList,
  roundDuration,
} from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { isBlockedByAttempt } from '../../../monitoring/status/unfinished-order.ts';
import { type CertificateRenewalPolicy, nodeKeysDigestOf } from '../../../state/certificates/node-keys.ts';
import { validityOnHostClock } from '../../../state/certificates/validity.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { asNextStep, seeLogAdvice } from '../../../state/failures/pure/advice.ts';
import type { OperationStepResult } from '../../../state/operations/operations.ts';
import { memberOf } from '../../runner/follow.ts';
import { nodesStoppedOnPurpose } from '../../runner/stopped-nodes.ts';
import { HostApplier } from '../host/host-apply.ts';
import { sha256 } from '../host/inspect-host.ts';
import { certificateResources } from '../plan/desired.ts';
import { deliverFiles, type NodeOnHost, onEachHost, type FileRecipients } from './node-files.ts';
import type { ClusterStep, ClusterStepContext } from './rollout.ts';

export interface CertificateRecipients extends FileRecipients {
  /** Nodes that were down when they last got files. All but `leftStopped` could not start, and are not tried again. */
  readonly down: Map<NodeOnHost, 'failed' | 'superseded' | 'leftStopped'>;
}

export function certificateRecipientsOf(all: readonly NodeOnHost[]): CertificateRecipients {
  return { all, leftOut: new Map(), down: new Map() };
}

/**
 * `authority`: the signing CA, or null for a new CA. Fails with `wrongClock`, or the first error if no host answers.
 */
export function checkClocks(to: FileRecipients, authority: string | null): ClusterStep {
  const run = async (work: ClusterStepContext) => {
    const { port, clock } = work.deps;
    const wrong: { host: string; text: string }[] = [];
    await onEachHost(work, { to, row: 'Check host' }, async ({ host }) => {
      const { hostUnixMs } = await port.gather(host.hostId, work.run.signal, { again: true });
      if (hostUnixMs === null) return { state: 'unknown', detail: 'the host did not report its time' };
      const nowUnixMs = clock();
      const seen = validityOnHostClock({ hostUnixMs, nowUnixMs, authority });
      if (seen === null) return { state: 'succeeded', detail: 'new certificates are valid according to its clock' };
      const off = `${formatDuration(roundDuration(Math.abs(hostUnixMs - nowUnixMs)))} ${hostUnixMs < nowUnixMs ? 'behind' : 'ahead of'}`;
      const verdict = seen === 'expired' ? 'expired or about to expire' : 'not valid yet';
      wrong.push({ host: host.name, text: `${off} this computer's: new certificates would be ${verdict} there` });
      return { state: 'skipped', detail: `its clock is ${off} this computer's` };
    });
    if (wrong.length === 0) return;
    const names = wrong.map(({ host }) => host);
    throw new FailureError({
      kind: 'wrongClock',
      message: `${wrong.map(({ host, text }) => `The clock of ${host} is ${text}.`).join(' ')} Nothing was changed.`,
      nextStep: `Compare \`date -u\` on ${formatList(names)} and on this computer, and correct the clock that is wrong. Then run this again.`,
      remedies: [{ kind: 'checkHosts', hosts: names }],
    });
  };
  return {
    id: 'compareClocks',
    title: "Compare the hosts' clocks",
    effect: 'none',
    says: "compare the hosts' clocks with this computer's",
    run,
  };
}

interface Installation {
  /** The prefix of the step and row titles. */
  readonly stage: string;
  /** The stage's line in the preview. */
  readonly says: string;
  readonly renews: CertificateRenewalPolicy;
}

/** After this step, each node that is not left out uses its files, or will at its next start. */
export function installCertificates(to: CertificateRecipients, { stage, says, renews }: Installation): ClusterStep {
  return deliverFiles({
    title: `${stage}: bring the nodes their files`,
    says,
    to,
    rows: { write: `${stage}: Certificates`, load: `${stage}: Load` },
    async filesOf({ deps, cluster }, member) {
      const keys = await deps.keysOf(cluster.clusterId).ofNode(member, renews);
      return {
        resourcesIn: (place) => certificateResources({ place, member, keys, digest: sha256 }),
        version: nodeKeysDigestOf(keys),
      };
    },
    versionIn: ({ certificates }) => certificates.digest,
    judge(work, one, loading) {
      if (loading === 'notSeen') throw notLoaded(work, one);
      if (loading === 'down') return start(work, one, to.down);
      to.down.delete(one);
      return { state: 'succeeded', detail: `${one.member.name} has loaded the certificates` };
    },
  });
}

function notLoaded({ deps, cluster }: ClusterStepContext, { member, host }: NodeOnHost): FailureError {
  const { sample, service } = memberOf(deps.nodes.status(cluster.clusterId), member.nodeId);
  const alarm = sample?.activeAlarms.find(({ kind }) => kind === 'certificatesUnusable')?.text;
  const why =
    sample === null ? (service?.reason ?? 'it does not respond') : (alarm ?? 'it reports different certificates');
  return new FailureError({
    kind: 'notAsWanted',
    host: host.name,
    message: `${member.name} received the certificate files, but did not confirm loading them: ${why}.`,
    ...asNextStep(seeLogAdvice({ cluster: cluster.name, node: member.name })),
  });
}

/** The node may be down because of its old certificates. */
async function start(
  work: ClusterStepContext,
  one: NodeOnHost,
  down: CertificateRecipients['down'],
): Promise<OperationStepResult> {
  const { deps, cluster, claim, run, log } = work;
  const { name, nodeId } = one.member;
  const { disabledBy } = memberOf(deps.nodes.status(cluster.clusterId), nodeId);
  const isStopped = disabledBy.length > 0 || nodesStoppedOnPurpose(deps, cluster.clusterId).has(nodeId);
  // Start no node during an unfinished restore or recovery, which decides on which data the node starts.
  const isSuperseded = isBlockedByAttempt(cluster);
  const before = down.get(one) ?? 'leftStopped';
  if (before !== 'leftStopped' || isStopped || isSuperseded) {
    down.set(one, before);
    return { state: 'skipped', detail: `${name} is not running, and will load the certificates when it starts` };
  }
  try {
    down.delete(one);
    const desired = { ...one, intent: 'present', cluster, members: [], moved: [], keys: null, seed: null } as const;
    return await new HostApplier(deps, desired, { run, log, fence: claim.fence }).ask('start');
  } catch (error) {
    run.signal.throwIfAborted();
    const { message, exitReason } = failureOf(error);
    down.set(one, exitReason === 'superseded' ? exitReason : 'failed');
    const [why] = message.split('\n', 1);
    return { state: 'skipped', detail: `${name} received the certificate files, but cannot start: ${why}` };
  }
}
