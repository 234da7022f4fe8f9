/**
 * Replaces a cluster's certificates, in whatever state it is. `next-round.ts` decides what is needed, `key-rotation.ts`
 * describes the phases, and `certificate-hosts.ts` brings each phase to the hosts. If one fails, the next run continues
 * it, because nodes in successive phases work together.
 */
import { listed } from '../../../../cluster-node/contract/wording.ts';
import type { RotateOrder } from '../../../contract/certificates.ts';
import { type ClusterKeys, noAuthorityKey } from '../../certificates/cluster-keys.ts';
import { namesInEffect } from '../../certificates/names.ts';
import type { Issuer } from '../../certificates/issuer.ts';
import type { Rotation, RotationPhase } from '../../certificates/key-rotation.ts';
import { type KeysCondition, nextRound, type Round } from '../../certificates/next-round.ts';
import type { Renews } from '../../certificates/node-keys.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import { wayWithout } from '../../hosts/host-in-use.ts';
import { advice, asNextStep, joined, nextStepOf } from '../../status/advice.ts';
import { whenSuperseded } from '../../status/keys-state.ts';
import type { StoredCluster } from '../../store/records.ts';
import { keepNodeKeys } from '../adoption/adopted-keys.ts';
import { findOnHost } from '../adoption/found-on-host.ts';
import type { ClusterChange } from '../record/cluster-changes.ts';
import { CertificateHosts, type CertificateWork, type NodeOnHost } from './certificate-hosts.ts';
import { bringIssuer, nextIssuer } from './next-issuer.ts';
import type { ProvisioningParts } from './rollout.ts';
import { type Ending, reportRotation } from './rotation-outcome.ts';
import { isMajority } from './some-hosts.ts';

interface Work extends CertificateWork {
  readonly order: RotateOrder;
  readonly keys: ClusterKeys;
  readonly hosts: CertificateHosts;
  /** Paths of the clients' certificates that were replaced. */
  readonly renewed: Set<string>;
  /** The intermediate that was asked for. null: none. Missing: it stays. */
  issuer?: Issuer | null;
}

interface Manner {
  readonly isExpired: boolean;
  /** The run is to end in the pause. */
  readonly hold: boolean;
}

const phaseNames: Readonly<Record<Exclude<RotationPhase, 'settle'>, string>> = {
  trustBoth: 'Trust both authorities',
  handOut: 'Trust both authorities',
  renew: 'New certificates',
  forgetOld: 'Trust the new authority only',
};

export async function rotationChange(
  parts: ProvisioningParts,
  cluster: StoredCluster,
  order: RotateOrder,
): Promise<ClusterChange> {
  const { pair, isSuperseded } = await parts.keysOf(cluster.clusterId).authorityHere();
  const isLost = order.authority && (pair === null || isSuperseded);
  return {
    kind: 'certificatesRotate',
    title: isLost
      ? `Replace the authority of ${cluster.name} without its key`
      : `Replace the certificates of ${cluster.name}`,
    cluster,
    why: order.why,
    needs: 'some',
    work: (claim, log) => rotateCertificates({ parts, cluster, claim, log }, order),
  };
}

/**
 * Returns the outcome. Throws FailureError `noAuthorityKey`, `rotationUnderWay`, `notConfirmed`, `refused`,
 * `caCannotSign`, `wrongClock`, `noMajority` before any change, and the errors of a phaseName.
 */
async function rotateCertificates(given: CertificateWork, order: RotateOrder): Promise<string> {
  const keys = given.parts.keysOf(given.cluster.clusterId);
  const work: Work = { ...given, order, keys, hosts: new CertificateHosts(given), renewed: new Set() };
  await work.claim.look();
  const before = await conditionOf(work);
  await refuseOrder(work, before);
  if (order.finish && before.former === 'none' && before.rotation === null && order.ca === undefined)
    return `Nothing to finish: the nodes of ${work.cluster.name} trust one authority.`;
  const first = nextRound(before, wantedBy(order));
  const issuer = await nextIssuer(work, { order, round: first, hasKey: before.hasKey });
  await work.hosts.check(first === 'renew' ? before.validAuthority : null);
  if (order.authority && before.validAuthority !== null && (first === 'newAuthority' || first === 'renew'))
    refuseMinority(work);
  await work.claim.take();
  if (!before.hasKey || before.former !== 'none') await fetchNodeKeys(work);
  if (order.ca !== undefined) await bringIssuer(work, (work.issuer = issuer));
  if (!before.hasKey) {
    await keys.noteLeftOut(work.hosts.all.map(({ member }) => member.nodeId));
    await keys.addOwnAuthority();
  }
  const wanted = { ...wantedBy(order), authority: order.authority && before.hasKey };
  for (;;) {
    const condition = await conditionOf(work);
    const ending = await runRound(work, nextRound(condition, wanted), condition);
    if (ending !== 'renewed' || !wanted.authority) return reportRotation({ ...work, ending, before });
  }
}

const wantedBy = ({ authority, finish = false }: RotateOrder) => ({ authority, finish });

function conditionOf({ keys, hosts }: Work): Promise<KeysCondition> {
  return keys.condition(hosts.all.map(({ member }) => member));
}

async function refuseOrder({ cluster, order, keys }: Work, { hasKey, rotation }: KeysCondition): Promise<void> {
  const { name } = cluster;
  const { certificates, isSuperseded } = await keys.authorityHere();
  if (certificates.length === 0)
    throw new FailureError({
      kind: 'pendingChanges',
      message: `${name} has no certificates yet.`,
      ...asNextStep(advice('Apply its plan, which creates them.', { kind: 'applyPlan', cluster: name })),
    });
  if (isSuperseded && !order.authority)
    throw new FailureError({
      kind: 'rotationUnderWay',
      message: `The nodes of ${name} trust a newer authority than this console's, and clients may have moved to it. Nothing was changed.`,
      ...asNextStep(whenSuperseded(name)),
    });
  if (!hasKey && !order.authority) throw noAuthorityKey(name);
  if (!hasKey && order.confirmName !== name)
    throw new FailureError({
      kind: 'notConfirmed',
      message: `The key of the authority of ${name} is not on this console. A new authority takes the cluster from any console that has that key; its name was not repeated.`,
      nextStep: `Type ${name} to confirm.`,
    });
  const canHold = rotation?.authority ? ['trustBoth', 'handOut'].includes(rotation.phase) : order.authority;
  if (!order.hold || (canHold && !order.finish)) return;
  throw new FailureError({
    kind: 'refused',
    message: `There is no point to pause at: ${order.finish ? 'the replacement is to be finished' : rotation?.authority ? 'the interrupted replacement is past it' : 'the authority is not replaced'}. Nothing was changed.`,
    nextStep: 'Replace the certificates without the pause.',
  });
}

/** Another console might make another authority with the other hosts. That risk is only taken if there is no other way. */
function refuseMinority({ cluster, hosts }: Work): void {
  if (isMajority(hosts.reached.length, hosts.all.length)) return;
  const away = listed([...hosts.left.keys()].map(({ host }) => host.name));
  throw new FailureError({
    kind: 'noMajority',
    message: `A new authority needs a majority of the hosts of ${cluster.name}. Not reached: ${away}. Nothing was changed.`,
    nextStep: 'Make the hosts reachable again. Until then, the certificates can be renewed without a new authority.',
    remedies: [{ kind: 'rotateCertificates', cluster: cluster.name }],
  });
}

/**
 * Clients of a lost authority work only while the nodes show its certificates, which cannot be issued again. So those
 * that the adoption could not read are read now.
 */
async function fetchNodeKeys({ parts, cluster, keys, hosts, claim }: Work): Promise<void> {
  for (const { member, host } of hosts.reached) {
    if ((await keys.known(member, namesInEffect(cluster))) !== null) continue;
    const found = await findOnHost(parts, host, { withKeys: true, signal: claim.run.signal });
    const nodes = found.flatMap((one) => one.nodes).filter(({ nodeId }) => nodeId === member.nodeId);
    await keepNodeKeys(keys.dir, nodes);
  }
}

async function runRound(work: Work, round: Round, condition: KeysCondition): Promise<Ending> {
  const { keys, order } = work;
  const { isExpired } = condition;
  if (round === 'keepFormer') {
    await runPhase(work, 'trustBoth', { isExpired, hold: false });
    // Hosts that are dead must not hold this up, because a recovery needs the key.
    if (workingLeftOut(work).length > 0) refuseToHandOut(work, { hold: false });
    await renewClients(work);
    return 'keptFormer';
  }
  // A pause is for clients of the old authority. If the nodes' certificates have expired, it renews them.
  const canHold = condition.validAuthority !== null && !order.finish;
  const authority = round === 'dropFormer' ? 'own' : round === 'newAuthority' ? 'new' : null;
  const resumed = round === 'continue' ? condition.rotation : null;
  const begun = resumed ?? (await keys.beginRotation({ authority, hold: order.hold, issuer: work.issuer }));
  const hold = canHold && (order.hold || (begun.hold === true && begun.phase === 'trustBoth'));
  for (let rotation = begun; ; rotation = await keys.rotation.advance(rotation)) {
    const { phase } = rotation;
    await keys.rotation.share(rotation);
    await keys.issuers.share();
    if (phase === 'settle') return settle(work, rotation);
    if (rotation.authority && (phase === 'renew' || phase === 'forgetOld')) {
      if (!isExpired) refuseToCutOff(work, phaseNames[phase]);
      // From here on the new authority signs, because hosts will soon know no other.
      await work.claim.recordProgress();
    }
    // A pause that is asked for again brings the files to hosts that were left out.
    if (phase !== 'handOut' || (hold && rotation === begun)) await runPhase(work, phase, { isExpired, hold });
    if (phase === 'trustBoth' && round !== 'dropFormer' && (hold || !isExpired)) refuseToHandOut(work, { hold });
    if (phase !== 'handOut') continue;
    await renewClients(work);
    if (hold) return 'paused';
  }
}

async function runPhase(work: Work, phase: keyof typeof phaseNames, { isExpired, hold }: Manner): Promise<void> {
  const name = phaseNames[phase];
  const { keys, hosts } = work;
  try {
    // While the nodes show expired ones, those stay on record: the next run must know that no client is served.
    const renews: Renews = hold ? 'due' : !isExpired || phase === 'renew' ? 'invalid' : 'none';
    await hosts.install({ name, isExpired, keysOf: (member) => keys.ofNode(member, renews) });
    await keys.noteLeftOut([...hosts.left.keys()].map(({ member }) => member.nodeId));
  } catch (error) {
    throw stopped(work, { phaseName: name, hold }, error);
  }
}

async function settle(work: Work, rotation: Rotation): Promise<Ending> {
  const members = work.hosts.all.map(({ member }) => member);
  // Nodes that were left out get theirs from a later run or an apply.
  for (const member of members) await work.keys.ofNode(member, 'invalid');
  if (rotation.authority) await work.claim.recordProgress();
  await work.keys.rotation.settle(members.map(({ nodeId }) => nodeId));
  await work.keys.issuers.share();
  await renewClients(work);
  return rotation.authority ? 'replaced' : 'renewed';
}

async function renewClients({ keys, order, renewed }: Work): Promise<void> {
  const all = order.clients === true && renewed.size === 0;
  for (const path of await keys.renewClients({ all })) renewed.add(path);
}

/** Clients get certificates of the new authority only once most nodes accept them. */
function refuseToHandOut(work: Work, { hold }: Pick<Manner, 'hold'>): void {
  const { reached, all, left } = work.hosts;
  if (isMajority(reached.length, all.length)) return;
  const failure = failureOf([...left.values()][0]);
  const names = listed([...left.keys()].map(({ member }) => member.name));
  const message = `Only ${reached.length} of ${all.length} nodes trust the new authority, so clients must keep their files. Left out: ${names}. ${failure.message}`;
  throw stopped(work, { phaseName: phaseNames.trustBoth, hold }, new FailureError({ ...failure, message }));
}

/** The nodes that are left out but still work with the others, each with its error. */
function workingLeftOut({ parts, cluster, hosts }: Work): [NodeOnHost, unknown][] {
  const peers = parts.nodes.status(cluster.clusterId).members.flatMap(({ sample }) => sample?.peers ?? []);
  return [...hosts.left].filter(([{ member }]) =>
    peers.some(({ memberSlot, connected }) => connected && memberSlot === member.memberSlot),
  );
}

/** A node that is left out but still works with the others would be refused in the next phase. */
function refuseToCutOff(work: Work, phaseName: string): void {
  const { cluster } = work;
  for (const [{ member, host }, error] of workingLeftOut(work)) {
    const failure = failureOf(error);
    const message = `${member.name} works with the others, but cannot get its new files, and would be cut off. ${failure.message}`;
    const without = wayWithout({ cluster: cluster.name, node: member.name, host: host.name });
    const cause = new FailureError({ ...failure, message, ...asNextStep(nextStepOf(failure), without) });
    throw stopped(work, { phaseName, hold: false }, cause);
  }
}

function stopped(
  { cluster, claim }: Work,
  { phaseName, hold }: { phaseName: string; hold: boolean },
  cause: unknown,
): unknown {
  if (claim.run.signal.aborted) return cause;
  const failure = failureOf(cause);
  const again = advice('Then replace the certificates again, which continues where it stopped.', {
    kind: hold ? 'replaceAuthority' : 'rotateCertificates',
    cluster: cluster.name,
  });
  return new FailureError(
    {
      ...failure,
      message: `${failure.message} The replacement of certificates stopped in "${phaseName}".`,
      ...asNextStep(joined([nextStepOf(failure), again])),
    },
    { cause },
  );
}
