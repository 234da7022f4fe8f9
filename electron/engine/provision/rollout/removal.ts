/** Removes a cluster from its hosts. Each host goes its own way, so that one that fails does not hold up the others. */
import type { CommandLog } from '../../audit/command-log.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import { wayToForget } from '../../hosts/host-in-use.ts';
import { asNextStep, joined, nextStepOf } from '../../status/advice.ts';
import type { StoredCluster, StoredMember } from '../../store/records.ts';
import { compareWithCapture, forgetCapture } from '../apply/capture.ts';
import { HostApply, hostStepsOf, stepName } from '../apply/host-apply.ts';
import type { HostWish } from '../apply/host-wish.ts';
import { executorOn } from '../apply/look.ts';
import { isAlone } from '../plan/gone.ts';
import type { Claim } from '../record/claim.ts';
import { allHosts } from './all-hosts.ts';
import { captureOf } from './phases.ts';
import type { ProvisioningParts } from './rollout.ts';

/**
 * Removes a cluster. Members are deleted from the store as soon as their hosts are clean, and the keys at the end.
 * Throws FailureError `incomplete` with what remains.
 */
export async function removeFromHosts(
  parts: ProvisioningParts,
  { cluster, claim }: { cluster: StoredCluster; claim: Claim },
  log: CommandLog,
): Promise<string> {
  const { store } = parts;
  const { run } = claim;
  const membersLeft = () => [...store.listMembers(cluster.clusterId), ...store.listLeaving(cluster.clusterId)];
  const wishes = membersLeft().map((member) => goneWish(parts, cluster, member));
  run.announce(wishes.flatMap(({ host }) => hostStepsOf('gone', cluster.place).map((step) => stepName(host, step))));
  const work = wishes.map((wish) => new HostApply(parts, wish, { run, log, fence: claim.fence }));
  // If a host has two nodes, the second one also removes the files that both used.
  const byHost = [...Map.groupBy(work, (one) => one.wish.host.hostId).values()];
  const proofs: string[] = [];
  const takeOff = async (one: HostApply) => {
    await one.check();
    await one.remove();
    await one.verify();
    const proof = await prove(parts, one);
    if (proof !== null) proofs.push(proof);
    store.removeMember(one.wish.member.nodeId);
  };
  try {
    await allHosts(byHost, async (onHost) => {
      for (const one of onHost) await takeOff(one);
    });
  } catch (error) {
    const kept = new Set(membersLeft().map((member) => member.nodeId));
    const left = work.filter((one) => kept.has(one.wish.member.nodeId));
    const away = [...new Set(left.map(({ wish }) => wish.host))].filter(
      (host) => !parts.hosts.isReachable(host.hostId),
    );
    throw incomplete(
      cluster,
      { left: await Promise.all(left.map(sayLeft)), away: away.map(({ name }) => name) },
      error,
    );
  }
  const gone = `${cluster.name} is gone from ${byHost.length === 1 ? 'its host' : `all ${byHost.length} hosts`}.`;
  return [gone, ...proofs.toSorted()].join(' ');
}

export function goneWish(parts: ProvisioningParts, cluster: StoredCluster, member: StoredMember): HostWish {
  return {
    intent: 'gone',
    cluster,
    member,
    members: [member],
    moved: [],
    host: parts.hosts.get(member.hostId),
    keys: null,
    seed: null,
  };
}

/**
 * Compares the host with its state before Synod, in one sentence. null: other nodes remain, or that state is unknown.
 */
export async function prove(parts: ProvisioningParts, { wish, looked }: HostApply): Promise<string | null> {
  if (!isAlone(looked.gone, looked.observed)) return null;
  const request = captureOf(wish, looked);
  const proof = await compareWithCapture(parts.store, await executorOn(parts, wish), request);
  if (proof === null) return null;
  forgetCapture(parts.store, wish.host.hostId);
  const since = new Date(proof.takenAtUnixMs).toISOString();
  const { name } = wish.host;
  return proof.differences.length === 0
    ? `${name} equals what it was at ${since} (${proof.compared} files, users, units and rules compared).`
    : `${name} differs from what it was at ${since} in ${proof.differences.length} of ${proof.compared}: ${proof.differences.slice(0, 5).join(', ')}.`;
}

/** Describes what remains on a host. */
async function sayLeft(one: HostApply): Promise<string> {
  const { host, member, cluster } = one.wish;
  const left = await one.left();
  const where = cluster.place === 'home' ? `~/.synod/nodes/${member.nodeId}` : `/etc/synod/nodes/${member.nodeId}`;
  if (left === null) return `${host.name}: ${where} as far as known; the host cannot be checked`;
  return `${host.name}: ${left.length === 0 ? 'nothing' : left.slice(0, 10).join(', ')}`;
}

function incomplete(
  cluster: StoredCluster,
  { left, away }: { left: readonly string[]; away: readonly string[] },
  cause: unknown,
): FailureError {
  const failure = failureOf(cause);
  return new FailureError(
    {
      ...failure,
      kind: 'incomplete',
      message: `${cluster.name} is not gone everywhere: ${failure.message.replace(/\.?$/, '.')} Left on the hosts: ${left.join('; ')}.`,
      ...asNextStep(
        joined([nextStepOf(failure), 'Then destroy it again, which removes the rest.']),
        ...away.map(wayToForget),
      ),
    },
    { cause },
  );
}
