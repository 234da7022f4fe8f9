/** Ends a replacement of certificates: connects as a client, then says what was done and what is left to do. */
import { readFile } from 'node:fs/promises';
import { isMajority } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../../contract/model/certificates.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import { EtcdClient } from '../../hosts/etcd/client.ts';
import type { EtcdEndpoint } from '../../hosts/etcd/open-session.ts';
import { type ClusterStatus, isServing } from '../../monitoring/status/cluster-status.ts';
import type { ConsoleTls } from '../../state/certificates/cluster-keys.ts';
import { chainExpiry, isoDayOf } from '../../state/certificates/issuer.ts';
import type { KeyRotationFacts } from '../../state/certificates/next-round.ts';
import { certificateExpiry, certificateFingerprint, isDueForRenewal } from '../../state/certificates/validity.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import {
  type Advice,
  advice,
  asNextStep,
  joinAdvice,
  remediesOf,
  seeLogAdvice,
  adviceText,
} from '../../state/failures/pure/advice.ts';
import type { OperationStepResult } from '../../state/operations/operations.ts';
import { mapHostsInParallel } from '../install/cluster/all-hosts.ts';
import { type NodeOnHost, reachedRecipients, describeSkippedNodes } from '../install/cluster/node-files.ts';
import { describeIssuer } from '../install/cluster/planned-cas.ts';
import { type ClusterStep, type ClusterStepContext, CLUSTER_WIDE_STEP } from '../install/cluster/rollout.ts';
import { stepNameOnHost } from '../install/host/host-apply.ts';
import { memberOf } from '../runner/follow.ts';
import { waitWhileProgressing } from '../runner/progress-monitor.ts';
import type { CertificateRotationProgress } from './rotation-round.ts';

interface Done extends ClusterStepContext, CertificateRotationProgress {
  readonly before: KeyRotationFacts;
}

/** Also excludes the nodes in `hosts.down`, because a sample taken during a failed start still reports "running". */
function runningNodes({ deps, cluster }: ClusterStepContext, { hosts }: CertificateRotationProgress): NodeOnHost[] {
  const status = deps.nodes.status(cluster.clusterId);
  return reachedRecipients(hosts).filter(
    (one) => !hosts.down.has(one) && memberOf(status, one.member.nodeId).service?.state === 'running',
  );
}

/** Fails with `notServing`. */
export const verifyClientConnectionStep = (progress: CertificateRotationProgress): ClusterStep => ({
  id: 'connectAsClient',
  title: 'Connect as a client',
  effect: 'none',
  says: 'connect to each running node as a client',
  async run(work) {
    const files = work.deps.keysOf(work.cluster.clusterId).access();
    const [ca = '', cert = '', key = ''] = await Promise.all(
      [files.ca, files.cert, files.key].map((path) => readFile(path, 'utf8')),
    );
    await mapHostsInParallel(runningNodes(work, progress), async (one) => {
      await work.run.step(stepNameOnHost(one.host, 'Connect as a client'), () => connect(work, one, { ca, cert, key }));
    });
  },
});

/** The certificates are in place either way, so a missing quorum is reported and is no failure. */
export const quorumAfterRotationStep = (progress: CertificateRotationProgress): ClusterStep => ({
  id: 'awaitQuorum',
  title: 'Wait for a quorum',
  effect: 'none',
  async run(work) {
    const { state } = await work.run.step({ ...CLUSTER_WIDE_STEP, step: 'Quorum' }, () => seeQuorum(work, progress));
    progress.hasQuorum = state === 'succeeded';
  },
});

export async function describeCertificateRotation(done: Done): Promise<string> {
  const { cluster, run, hasQuorum } = done;
  const noQuorum = advice(`${cluster.name} does not appear to have a quorum.`, {
    kind: 'showStatus',
    cluster: cluster.name,
  });
  const said = joinAdvice([
    ...(await describeEnding(done)),
    ...(await describeIntermediate(done)),
    ...describeHosts(done),
    ...(hasQuorum ? [] : [noQuorum]),
  ]);
  run.recommend(remediesOf([said]).remedies);
  return adviceText(said);
}

/** Needs no quorum and no right to write: any answer shows that both sides accept each other's certificates. */
async function connect(
  { deps, cluster }: ClusterStepContext,
  { member, host }: NodeOnHost,
  tls: ConsoleTls,
): Promise<OperationStepResult> {
  const route = deps.routes.toPort(cluster, member, tls);
  const reason = await whyNotConnected(route);
  const where = route.routeTaken() === 'tunnel' ? ', from its host but not from this computer' : '';
  if (reason === null) return { state: 'succeeded', detail: `${route.endpoint}${where}` };
  throw new FailureError({
    kind: 'notServing',
    host: host.name,
    message: `The certificates were replaced, but a client cannot connect to ${member.name} with them: ${reason}.`,
    ...asNextStep(seeLogAdvice({ cluster: cluster.name, node: member.name }), {
      text: "Check the cluster's health for other reasons why clients cannot connect.",
      remedies: [{ kind: 'showStatus', cluster: cluster.name }],
    }),
  });
}

async function whyNotConnected(route: EtcdEndpoint): Promise<string | null> {
  const client = new EtcdClient(route);
  try {
    await client.status();
    return null;
  } catch (error) {
    return error instanceof EtcdCallError && error.kind !== 'notSent' ? null : failureOf(error).message;
  } finally {
    client.close();
  }
}

async function seeQuorum(
  work: ClusterStepContext,
  progress: CertificateRotationProgress,
): Promise<OperationStepResult> {
  const { deps, cluster, run } = work;
  const { hosts } = progress;
  const running = runningNodes(work, progress).length;
  const isExpected = isMajority(running, hosts.all.length);
  const timeoutMs = isExpected ? progressTimeoutsMs.start : progressTimeoutsMs.nextSample;
  const wait = { clusterId: cluster.clusterId, timeoutMs, signal: run.signal };
  // If no quorum is expected, count only new samples: the last samples of hosts that have just failed still show a quorum.
  const sinceUnixMs = isExpected ? 0 : deps.nodes.clock();
  const heardOf = ({ members }: ClusterStatus) =>
    members.filter(({ observation }) => (observation?.observedAtUnixMs ?? 0) > sinceUnixMs).length;
  const status = await waitWhileProgressing(deps.nodes, wait, (now) =>
    isServing(now) && heardOf(now) >= now.quorumSize ? now : null,
  );
  if (status === null)
    return { state: 'skipped', detail: `no quorum observed; ${running} of ${hosts.all.length} nodes are running` };
  return { state: 'succeeded', detail: `${status.working.length} of ${status.voters.length} voters are working` };
}

const dateOf = (certificate: string) => isoDayOf(certificateExpiry(certificate));

async function describeEnding(done: Done): Promise<Advice[]> {
  const { deps, ending, before, renewed } = done;
  const { name: cluster, clusterId } = done.cluster;
  const keys = deps.keysOf(clusterId);
  const { ca, cert, key } = keys.access();
  const files = `${ca}, ${cert}, ${key}${renewed.size > 1 ? ", and the users' certificates next to them" : ''}`;
  const pair = await keys.clientsAuthority();
  const authority = pair.certificate;
  const finish = { kind: 'finishAuthority', cluster } as const;
  const onlyCopy = advice('This computer has the only copy of the new key: export it.', { kind: 'saveKeys', cluster });
  // Do not advise an export during a pause, because it would still contain the old key.
  const exportIt = ending === 'paused' || keys.isCopied(pair) ? [] : [onlyCopy];
  const named = `a new CA, ${certificateFingerprint(authority)}`;
  const [reached, all] = [reachedRecipients(done.hosts).length, done.hosts.all.length];
  // The other nodes may have a quorum that this console cannot reach, and would refuse the new files.
  if (ending === 'keptFormer' && !isMajority(reached, all))
    return [
      advice(
        `Only ${reached} of ${all} nodes of ${cluster} trust ${named}, so clients must keep their files for now. If the other hosts are permanently lost, you can now recover the cluster.`,
        { kind: 'recoverCluster', cluster },
      ),
      ...exportIt,
    ];
  if (ending === 'paused' || ending === 'keptFormer')
    return [
      advice(
        `The nodes of ${cluster} trust ${named}, in addition to the old CA, so clients can use either the old or the new files. Distribute the new files to clients now (${files}), then finish the replacement. After that, the old files are refused.`,
        finish,
      ),
      ...exportIt,
    ];
  if (ending === 'replaced' || !before.hasKey) {
    const why = before.hasKey && before.validAuthority === null ? 'Its CA was no longer valid. ' : '';
    const old = ending === 'replaced' ? '; certificates from the old CA are refused' : '';
    const text = `${why}${cluster} now uses certificates from ${named}${old}. Clients need the current versions of these files: ${files}.`;
    return [text, ...exportIt];
  }
  const ends = `Its CA expires on ${dateOf(authority)}, and all certificates expire with it. Replace the CA before then.`;
  return [
    `${cluster} now uses new certificates.`,
    renewed.size === 0
      ? `The clients' files are unchanged; their certificate is valid until ${dateOf(await readFile(cert, 'utf8'))}.`
      : `Clients that use copies need these new certificates, each with the key file next to it: ${[...renewed].join(', ')}.`,
    ...(isDueForRenewal(authority, deps.clock()) ? [advice(ends, { kind: 'replaceAuthority', cluster })] : []),
  ];
}

async function describeIntermediate({ deps, cluster }: Done): Promise<Advice[]> {
  const issuer = await deps.keysOf(cluster.clusterId).issuers.last();
  if (issuer === null) return [];
  const kept = ' Its key is not on this console, so the nodes keep the certificates that it has signed.';
  const text = `${describeIssuer(issuer, deps.clock())}${issuer.key === null ? kept : ''}`;
  const isFine = issuer.key !== null && chainExpiry(issuer) - deps.clock() >= RENEW_CERTIFICATES_BEFORE_MS;
  return [isFine ? text : advice(text, { kind: 'importCa' }, { kind: 'useCa', cluster: cluster.name })];
}

function describeHosts({ cluster, hosts }: Done): Advice[] {
  const left = describeSkippedNodes(hosts);
  const again = advice('Run this again once the problem is fixed.', {
    kind: 'rotateCertificates',
    cluster: cluster.name,
  });
  return left.length === 0 ? [] : [...left, again];
}
