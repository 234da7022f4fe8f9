/**
 * Giving up what did not finish. Mostly only the wanted state changes, so this works whatever the hosts are in. The next
 * plan shows what that means for them, and an apply does it. A restore or recovery is taken back on the hosts at once.
 */
import { notAppliedOf } from '../../../contract/settings.ts';
import { type ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { connectivityNow } from '../../monitoring/status/connectivity.ts';
import { nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { joiningOf, mayHaveJoined, unfinishedOf } from '../../monitoring/status/unfinished.ts';
import { type Abandoned, unfinishedKeys } from '../../state/certificates/pure/keys-state.ts';
import { remediesOf } from '../../state/failures/pure/advice.ts';
import { consequenceForOrder, hasOrder, whyOrderStays } from './abandon-order.ts';
import type { ActionKind, ActionOf } from './action-kind.ts';
import type { Draft } from './draft.ts';

const KEYS_STAY = 'The replacement of certificates stays as it is.';
const afterKeys: Readonly<Record<Abandoned, string>> = {
  sameAuthority: 'The nodes are to keep the certificates that were issued for them so far.',
  oldAuthority:
    "The replacement of the CA is given up, and the clients' files on this computer fit the present one again. After the apply, clients with files of the given-up CA are refused.",
  newAuthority:
    'The old CA cannot be brought back, so the new one is to be the only one, without further stages. After the apply, clients need the files that are on this computer, and writes may pause for some seconds.',
};

export const abandon: ActionKind<ActionOf<'abandon'>> = {
  recordedAs: 'membersChange',
  title: ({ cluster }) => `Abandon the unfinished change of ${cluster.name}`,
  words: () => ({ run: 'Abandon' }),
  alias: 'give up cancel undo unfinished',
  offers: (status) =>
    (hasMoreThanKeys(status) || keysGivenUp(status) !== null) && whyOrderStays(status).length === 0
      ? [{ kind: 'abandon', clusterId: status.cluster.clusterId }]
      : [],
  already: (status) =>
    status.configId > 0 && unfinishedOf(status).length === 0 && status.cluster.lastApplied === undefined
      ? `Every change of ${status.cluster.name} has finished`
      : null,
  consequence(status) {
    const draft = consequence(status);
    // Its warnings say what abandoning does.
    return { ...draft, ...(draft.refusals.length > 0 && { warnings: [] }), abandons: identify(status) };
  },
  runs(port, status) {
    const { clusterId, name: host } = status.cluster;
    const takesBack = hasOrder(status) && whyOrderStays(status).length === 0;
    return takesBack ? port.previewAbandonment(clusterId).map((what) => ({ host, what })) : [];
  },
  touches: () => 'all',
  endsOrders: true,
  async run(port, run, { clusterId }) {
    const status = port.nodes.status(clusterId);
    if (hasOrder(status)) return await port.abandonOrder(clusterId, run);
    const { name: cluster } = status.cluster;
    const isOfKeys = keysGivenUp(status) !== null;
    await port.abandon(clusterId, isOfKeys ? 'certificates' : joiningOf(status).map(({ nodeId }) => nodeId));
    if (
      !status.cluster.lastApplied &&
      unfinishedOf(status)
        .map(({ kind }) => kind)
        .join() === 'steps'
    )
      return effectsOf(status).join(' ');
    run.recommend([
      { kind: 'showPlan', cluster },
      { kind: 'applyPlan', cluster },
      ...(isOfKeys ? [] : (remediesOf(unfinishedKeys(status)).remedies ?? [])),
    ]);
    return [...effectsOf(status), 'Abandoning changes no host: review the plan and apply it.'].join(' ');
  },
};

const hasMoreThanKeys = (status: ClusterStatus) => unfinishedOf(status).some(({ kind }) => kind !== 'certificates');

function identify(status: ClusterStatus): string {
  const { members, cluster } = status;
  if (hasOrder(status)) return `order ${cluster.order?.generation.startedAtUnixMs ?? cluster.lifecycle}`;
  const nodeIds = [...joiningOf(status), ...members.filter(({ moving }) => moving)].map(({ nodeId }) => nodeId);
  const steps = status.storedChange?.skipsDone ? [status.storedChange.title] : [];
  return keysGivenUp(status) ?? [...nodeIds, ...steps, ...(cluster.lastApplied ? ['settings'] : [])].join(' ');
}

/** Clients may have new files already, so a replacement of certificates is never given up along with another change. */
function isOnlyKeys(status: ClusterStatus): boolean {
  return !hasMoreThanKeys(status) && status.cluster.lastApplied === undefined;
}

function keysGivenUp(status: ClusterStatus): Abandoned | null {
  return isOnlyKeys(status) ? (status.keys?.ifAbandoned ?? null) : null;
}

/** null: nothing stands in the way. */
function whyKeysStay(status: ClusterStatus): string | null {
  const { keys, members } = status;
  if (!keys?.replacement) return null;
  if (keys.ifAbandoned === undefined)
    return 'This replacement cannot be abandoned, because this computer does not have the key of the other CA.';
  const isEarlier = members.some(({ sample }) => sample !== null && sample.certificates === undefined);
  return keys.ifAbandoned === 'newAuthority' && isEarlier
    ? 'This replacement cannot be abandoned any more, because nodes of an earlier release must go through its stages.'
    : null;
}

function consequence(status: ClusterStatus): Draft {
  if (hasOrder(status)) return consequenceForOrder(status);
  const refusals = [];
  const keysStay = isOnlyKeys(status) ? whyKeysStay(status) : null;
  if (mayHaveJoined(status))
    refusals.push('Only a quorum knows whether the new node votes already.', ...nextStepsOf(status));
  else if (keysStay !== null) refusals.push(keysStay, ...unfinishedKeys(status));
  const after = connectivityNow(status);
  const undo = 'Make the change again. Nothing happens on the hosts until the plan is applied.';
  return { refusals, warnings: effectsOf(status), runs: [], after, interruptionMs: 0, quorumBackMs: null, undo };
}

function effectsOf(status: ClusterStatus): string[] {
  const { members, cluster, keys, storedChange } = status;
  const ofKeys = keysGivenUp(status);
  if (ofKeys !== null) return [afterKeys[ofKeys]];
  const effects = [
    ...(storedChange?.skipsDone ? [`The rest of “${storedChange.title}” is given up. What it has done stays.`] : []),
    ...joiningOf(status).map(({ name }) => `${name}, which does not vote, is to be removed with its data.`),
    ...members
      .filter(({ moving }) => moving)
      .map(({ name }) => `The data of ${name} are to stay where they are whole.`),
    ...(cluster.lastApplied
      ? [
          `Timeouts and settings go back to those that were last applied. Given up: ${notAppliedOf(cluster).join(', ')}.`,
        ]
      : []),
    ...(keys?.replacement ? [KEYS_STAY] : []),
  ];
  return effects.length > 0 ? effects : ['Nothing can be taken back: what is left makes all hosts alike.'];
}
