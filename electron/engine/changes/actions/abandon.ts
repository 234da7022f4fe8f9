/**
 * Abandons unfinished changes. Usually only the desired state changes, so this works in any state of the hosts: the
 * next plan shows the effect on them, and an apply carries it out. A restore or recovery is rolled back on the hosts
 * immediately.
 */

import { createHash } from 'node:crypto';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { workToAbandon, unfinishedWorkOf } from '../../monitoring/status/unfinished.ts';
import { unfinishedAttempt } from '../../state/store/pure/reseed-states.ts';
import { type Advice, remediesOf } from '../../state/failures/pure/advice.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import type { ConsequenceDraft } from './draft.ts';
import { estimatedRestartMs } from './on-node.ts';

export const abandonChangeAction: ActionKind<ActionOf<'abandon'>> = {
  recordedAs: 'membersChange',
  title: ({ cluster }) => `Abandon the unfinished change to ${cluster.name}`,
  words: () => ({ run: 'Abandon' }),
  alias: 'give up cancel undo unfinished',
  offers(status) {
    const { given, refusals } = abandonmentOf(status);
    const isOffered = refusals.length === 0 && given.some(({ kind, ifAbandoned }) => ifAbandoned || kind === 'apply');
    return isOffered ? [{ kind: 'abandon', clusterId: status.cluster.clusterId }] : [];
  },
  already: (status) =>
    status.configId > 0 && unfinishedWorkOf(status).length === 0
      ? `Every change to ${status.cluster.name} has already finished`
      : null,
  consequence(status) {
    const { kind, given, refusals, effects } = abandonmentOf(status);
    const undo =
      kind === 'destruction'
        ? 'Destroy it again.'
        : 'Make the change again. Nothing happens on the hosts until the plan is applied.';
    const what = [status.cluster.order?.generation, given.flatMap((one) => one.ifAbandoned ?? [])];
    const abandons = createHash('sha256').update(JSON.stringify(what)).digest('hex');
    const after = connectivityNow(status);
    const dropsCa = status.keys?.ifAbandoned !== 'sameAuthority';
    const lockout = dropsCa && given.find((one) => one.kind === 'certificates' && one.ifAbandoned)?.ifAbandoned;
    const warnings = effects.map((text): Advice => (text === lockout ? { kind: 'lockout', text } : text));
    const draft = { refusals, warnings, after, undo, abandons };
    // Drop the warnings if the action is refused, because they describe what abandoning would do.
    if (refusals.length > 0) return { ...draft, warnings: [] };
    return kind === 'reseed' ? takingBack(status, draft) : draft;
  },
  runs(port, status) {
    const { clusterId, name: host } = status.cluster;
    const { kind, refusals } = abandonmentOf(status);
    const takesBack = kind === 'reseed' && refusals.length === 0;
    return takesBack ? port.previewAbandonment(clusterId).map((what) => ({ host, what })) : [];
  },
  touches: () => 'all',
  endsOrders: true,
  disrupts: true,
  async run(port, run, { clusterId }) {
    const status = port.nodes.status(clusterId);
    const { name: cluster, beforeDestroy } = status.cluster;
    const { kind, given, effects, staying } = abandonmentOf(status);
    const outcome = await port.abandon(clusterId, given, run);
    if (outcome !== null) return outcome;
    if (kind === 'destruction' && beforeDestroy === 'provisioned') return `${cluster} is left unchanged.`;
    if (kind === 'destruction') {
      run.recommend([{ kind: 'applyPlan', cluster }]);
      return `${cluster} is kept. Apply the plan to start the nodes that were stopped and to inform other consoles.`;
    }
    if (kind && given.every((one) => one.kind === 'steps')) return effects.join(' ');
    run.recommend([
      { kind: 'showPlan', cluster },
      { kind: 'applyPlan', cluster },
      ...(remediesOf(staying.map(({ advice }) => advice)).remedies ?? []),
    ]);
    return [...effects, 'Abandoning does not change any host: review the plan and apply it.'].join(' ');
  },
};

/** `given`: the abandoned changes. `kind`: the first change's kind. `staying`: certificate work that remains. */
function abandonmentOf(status: ClusterStatus) {
  const unfinished = unfinishedWorkOf(status);
  const given = workToAbandon(unfinished);
  const staying = unfinished.filter((one) => one.kind === 'certificates' && !given.includes(one));
  const effects = [
    ...given.flatMap(({ ifAbandoned }) => ifAbandoned ?? []),
    ...(status.keys?.replacement && staying.length > 0 ? ['The certificate replacement is not affected.'] : []),
  ];
  if (effects.length === 0)
    effects.push('Nothing can be reverted: the remaining steps bring all hosts to the same state.');
  const refusals = given.find(({ stays }) => stays?.length)?.stays ?? [];
  return { kind: given[0]?.kind, given, refusals, effects, staying };
}

/** What abandoning a restore or recovery means for the nodes and their clients. */
function takingBack(status: ClusterStatus, draft: ConsequenceDraft): ConsequenceDraft {
  const { cluster, members } = status;
  const isBegun = unfinishedAttempt(cluster)?.hasBegun === true;
  const hasRun = isBegun && members.some(({ sample }) => sample?.generation === cluster.generation?.number);
  const silent = isBegun ? members.filter(({ fresh }) => !fresh) : [];
  const warnings = [
    ...draft.warnings,
    ...(hasRun
      ? [
          'Clients that have read the new data saw a higher revision than the old data has: restart the clients that use watches.',
        ]
      : []),
    ...silent.map(({ name }) => `${name} is not reporting. Unless its disk can be read, nothing is abandoned.`),
  ];
  const starts = ({ nodeId, fresh }: MemberStatus) =>
    fresh && cluster.order?.fenced.some((one) => one.nodeId === nodeId && one.didRun);
  const alive = [...new Set([...draft.after.alive, ...members.filter(starts).map(({ memberSlot }) => memberSlot)])];
  return {
    ...draft,
    ...(isBegun && {
      stopsAll: 'This stops all nodes, so clients get no responses in the meantime.',
      interruptionMs: estimatedRestartMs(status),
    }),
    after: { ...draft.after, alive },
    warnings,
    undo: 'Run the restore or recovery again.',
  };
}
