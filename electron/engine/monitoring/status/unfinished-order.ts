/** What the status says about a restore or recovery that did not finish. Pure. */
import type { Remedy } from '../../../contract/model/remedies.ts';
import type { ReseedCommand } from '../../../contract/model/reseed-command.ts';
import { formatZonedTime } from '../../../shared/times.ts';
import { type Advice, advice, joinAdvice } from '../../state/failures/pure/advice.ts';
import { committedGenerationOf } from '../../state/store/pure/generation-order.ts';
import { type PairedCluster, successorOf } from '../../state/store/pure/pairs.ts';
import { type ReseededCluster, unfinishedReseed } from '../../state/store/pure/reseed-states.ts';
import type { ClusterStatus } from './cluster-status.ts';

type Cluster = ReseededCluster & PairedCluster & { readonly name: string };

const words: Readonly<Record<ReseedCommand['kind'], readonly [what: string, effect: string]>> = {
  restore: ['A restore', 'replaces all keys with the keys in the backup'],
  undoRestore: ['A rollback to earlier data', 'replaces all keys with the earlier keys'],
  recover: ['A recovery', 'lets the remaining nodes serve the recovered data'],
};

/** Why an attempt cannot be abandoned. `isCertain`: it has committed. */
export function describeAbandonRefusal(cluster: string, isCertain: boolean): string {
  return `The new data of ${cluster} ${isCertain ? 'has' : 'may have'} received writes, so the change cannot be abandoned.`;
}

export function continueInsteadAdvice(cluster: string, command: ReseedCommand): Advice {
  const text = 'Continue the change, which keeps any such writes. Afterwards you can roll back to the previous data.';
  return advice(text, { kind: 'continueChange', cluster, command });
}

/** The state of an unfinished restore or recovery, with its remedies. null: there is none, or it still runs. */
export function describeUnfinishedReseed(cluster: Cluster): Advice | null {
  const found = unfinishedReseed(cluster);
  if (found === null || cluster.lifecycle === 'provisioning' || cluster.lifecycle === 'destroying') return null;
  const { kind, stage, sinceUnixMs, command } = found;
  const isStandby = command.kind === 'restore' && command.isStandby;
  const [what, effect] = isStandby ? ['The change to a standby', "replaces all keys with the source's"] : words[kind];
  const ofTime = `${what} (${formatZonedTime(sinceUnixMs, 'UTC')})`;
  const remedy = (to: Remedy['kind']) => ({ kind: to, cluster: cluster.name });
  const [abandon, apply] = [remedy('abandonChange'), remedy('applyPlan')];
  const left = `${ofTime} did not finish`;
  const goOn = { kind: 'continueChange', cluster: cluster.name, command } as const;
  // A cluster that was replaced meanwhile refuses a restore, because that would open a second side.
  const successor = isStandby || kind === 'recover' ? undefined : successorOf(cluster);
  switch (stage) {
    case 'served':
      return advice(
        `${left}, but its nodes have already served clients. Continue it or apply the plan: both options keep their writes.`,
        goOn,
        apply,
      );
    case 'abandoning':
      return advice(`${ofTime} is partly abandoned. Abandon it again to finish.`, abandon);
    case 'abandoned':
      return advice(
        `${ofTime} was abandoned while a host was not responding, so the node on that host cannot start. Abandon the change again when the host is back.`,
        abandon,
      );
    default:
      if (cluster.order?.cannotBeAbandoned) return advice(`${left}. Continue it, which ${effect}.`, goOn);
      if (successor)
        return advice(`${left}, and cannot continue because ${successor.name} has taken over. Abandon it.`, abandon);
      return advice(
        `${left}. Continue it, which ${effect}. Or abandon it, so that the nodes start with their previous data.`,
        goOn,
        abandon,
      );
  }
}

/**
 * What the status advises, and why an abandonment is refused (null: it is not). Unlike `describeUnfinishedReseed`, this
 * uses the samples, which show a write shortly before the store records it.
 */
export function assessUnfinishedReseed(
  status: Pick<ClusterStatus, 'cluster' | 'members'>,
): { said: Advice; refusal: Advice | null } | null {
  const { cluster, members } = status;
  const [found, said] = [unfinishedReseed(cluster), describeUnfinishedReseed(cluster)];
  if (found === null || said === null) return null;
  const { stage, command } = found;
  const samples = members.flatMap(({ sample }) => sample ?? []);
  const hasCommitted =
    stage === 'served' || (stage === 'begun' && committedGenerationOf(cluster, samples) === cluster.generation?.number);
  if (hasCommitted || cluster.order?.cannotBeAbandoned) {
    const refusal = joinAdvice([
      describeAbandonRefusal(cluster.name, hasCommitted),
      continueInsteadAdvice(cluster.name, command),
    ]);
    return { said: hasCommitted && stage === 'begun' ? refusal : said, refusal };
  }
  if (stage === 'begun' && isHeldBack(status)) {
    const text = `${words[found.kind][0]} did not finish, and former members have returned with data that may be newer. Abandon it, so that the nodes start with their previous data.`;
    return { said: advice(text, { kind: 'abandonChange', cluster: cluster.name }), refusal: null };
  }
  return { said, refusal: null };
}

/** The recovered nodes refuse writes, because the majority that was taken for lost has returned. */
export function isHeldBack({ cluster, members }: Pick<ClusterStatus, 'cluster' | 'members'>): boolean {
  return members.some(
    ({ sample }) =>
      sample?.generation === cluster.generation?.number &&
      sample?.activeAlarms.some(({ kind }) => kind === 'formerQuorum'),
  );
}

/** Like `describeUnfinishedReseed`, but only while nodes are kept from starting on their data. */
export function unfinishedGenerationAdvice(cluster: Cluster): Advice | null {
  const stage = unfinishedReseed(cluster)?.stage;
  return stage === 'served' || stage === 'abandoned' ? null : describeUnfinishedReseed(cluster);
}
