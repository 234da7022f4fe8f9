/**
 * Heals faults. Each node that may have the fault is told to end it, then queried to confirm that it has. An
 * unreachable node stays `unknown` until its deadline has certainly passed. Finally the operation waits for the cut
 * links to carry messages again, and names the nodes for which they do not.
 */
import { pluralize, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ActiveFault, Link } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { FaultView } from '../../../contract/model/model.ts';
import { isolateMember } from '../../../shared/partitions.ts';
import { AgentError } from '../../hosts/agents/agent-error.ts';
import { type CommandFaultView, isOpenCommandFault } from '../../monitoring/faults/command-view.ts';
import { clusterStatusOf, hostNameOf } from '../../monitoring/status/cluster-status.ts';
import { CutLinks } from '../../monitoring/status/links.ts';
import {
  possiblyActiveFaults,
  type DesiredMember,
  type ObservedCluster,
} from '../../monitoring/status/observed-cluster.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import type { ChangeOutcome } from '../runner/change.ts';
import { joinChangeOutcomes } from '../runner/outcomes.ts';
import type { FaultAccess } from './fault-port.ts';
import { whyCannotInject } from './holders.ts';

const HEAL = 'Remove the fault and verify';
const HEAR = 'Wait for peers to reconnect';
const STILL_HELD = 'stillHeld';
/** A peer counts as connected if it was heard within this time. Heartbeats are much more frequent. */
const HEARD_MS = 1000;

/** Body of a `faultHeal` operation on one fault. */
export async function healFault(port: FaultAccess, run: OperationRun, at: { clusterId: string; faultId: string }) {
  const fault = port.ledger.get(at.faultId);
  if (isOpenCommandFault(fault)) return undoCommand(port, run, fault);
  const observed = port.observed(at.clusterId);
  const named = port.ledger.get(at.faultId)?.nodes.filter((node) => node.state !== 'healed') ?? [];
  const nodes = observed.members.filter((member) => named.some((node) => node.nodeId === member.nodeId));
  return healOnAll(port, run, { observed, nodes, faultIds: async () => [at.faultId], known: [at.faultId] });
}

/**
 * Body of a `faultHeal` operation on all faults: every node is asked for its faults, including those that this console
 * does not know about.
 */
export async function healAllFaults(port: FaultAccess, run: OperationRun, at: { clusterId: string; search?: boolean }) {
  const onNodes = Promise.allSettled([healNodes(port, run, at)]);
  return combineHealResults([...(await undoCommands(port, run, at)), ...(await onNodes)]);
}

async function healNodes(port: FaultAccess, run: OperationRun, at: { clusterId: string }) {
  const observed = port.observed(at.clusterId);
  const known = possiblyActiveFaults(port.ledger.list(at.clusterId)).flatMap((fault) =>
    fault.command ? [] : fault.faultId,
  );
  return healOnAll(port, run, {
    observed,
    nodes: observed.members,
    known,
    faultIds: async (node) => {
      const faults = await faultsOn(port, node);
      return faults?.map((fault) => fault.faultId) ?? null;
    },
  });
}

interface Healing {
  readonly observed: ObservedCluster;
  readonly nodes: readonly DesiredMember[];
  /** The faults to end on this node. null: it is not running. */
  readonly faultIds: (node: DesiredMember) => Promise<string[] | null>;
  /** The faults that the ledger knew when healing began. */
  readonly known: readonly string[];
}

async function healOnAll(port: FaultAccess, run: OperationRun, healing: Healing): Promise<ChangeOutcome> {
  const { observed, nodes } = healing;
  const began = port.clock();
  const faultIds = new Set(healing.known);
  run.announce(nodes.map((node) => ({ ...placeOf(observed, node), step: HEAL })));
  for (const faultId of faultIds) port.ledger.beginHealing(faultId);
  const results = await Promise.allSettled(
    nodes.map((node) =>
      run.step({ ...placeOf(observed, node), step: HEAL }, async () => {
        let ids = await healing.faultIds(node);
        const idle = { state: 'unchanged', healed: false } as const;
        if (ids === null) return { ...idle, detail: `${node.name} is not running and has no active fault` };
        if (ids.length === 0) return { ...idle, detail: `${node.name} has no active fault` };
        let healed = false;
        const asked = new Set<string>();
        while (ids.length > 0) {
          for (const faultId of ids) {
            asked.add(faultId);
            faultIds.add(faultId);
            port.ledger.beginHealing(faultId);
            if ((await healFaultOnNode(port, { faultId, node })) === 'readBack') healed = true;
          }
          // A paused node can report its other faults only after it has resumed.
          ids = ((await healing.faultIds(node)) ?? []).filter((faultId) => !asked.has(faultId));
        }
        return healed
          ? { state: 'succeeded', healed, detail: `${node.name} no longer has the fault` }
          : { ...idle, detail: `${node.name} is not running: the fault ended when its process exited` };
      }),
    ),
  );
  const faults = [...faultIds].flatMap((faultId) => port.ledger.get(faultId) ?? []);
  for (const faultId of faultIds) port.ledger.release(faultId);
  for (const result of results)
    if (result.status === 'rejected' && failureOf(result.reason).kind === STILL_HELD) throw result.reason;
  const unhealed = nodes.filter((_, at) => results[at]?.status === 'rejected').map((node) => node.name);
  const tookMs = Math.round(port.clock() - began);
  if (unhealed.length > 0)
    return {
      state: 'unknown',
      outcome: `${formatList(unhealed)} could not be reached: the fault expires there automatically at its deadline. The other nodes are healed.`,
    };
  if (faultIds.size === 0) return 'No node has an active fault.';
  const healed = results.filter((result) => result.status === 'fulfilled' && result.value.healed).length;
  const wasSilent = faults.some((fault) => fault.links.length > 0 || silencesNodes(fault));
  const heard = wasSilent ? await hearAgain(port, run, { clusterId: observed.cluster.clusterId, faults }) : '';
  return `${healed === 0 ? 'The fault is no longer active on any node' : `Healed on ${pluralize(healed, 'node')} in ${tookMs} ms`}. ${heard}`.trim();
}

function placeOf(observed: ObservedCluster, node: DesiredMember) {
  return { hostId: node.hostId, host: hostNameOf(observed, node) };
}

/**
 * Ends one fault on one node and verifies that it is gone. `notRunning`: the node has no process that could have it.
 * Throws AgentError if the node cannot be reached; the ledger then marks the fault as unknown on that node. Throws
 * FailureError `stillHeld` if the node still reports the fault.
 */
export async function healFaultOnNode(
  port: FaultAccess,
  at: { faultId: string; node: DesiredMember },
): Promise<'readBack' | 'notRunning'> {
  const { nodeId, hostId } = at.node;
  let faults: ActiveFault[] | null;
  let wasHeld: boolean;
  try {
    const answer = await port.agents.call(hostId, 'healFault', { nodeId, faultId: at.faultId }).catch(ignoreNotRunning);
    wasHeld = answer?.healed === true;
    faults = await faultsOn(port, at.node);
  } catch (error) {
    port.ledger.note(at.faultId, { nodeId, state: 'unknown', failure: failureOf(error) });
    throw error;
  }
  const held = faults?.find((fault) => fault.faultId === at.faultId);
  if (held) throw stillHeld(at.node, held);
  port.ledger.note(at.faultId, { nodeId, state: 'healed' });
  return faults === null && !wasHeld ? 'notRunning' : 'readBack';
}

function stillHeld(node: DesiredMember, fault: ActiveFault): FailureError {
  const seconds = Math.ceil(fault.remainingMs / 1000);
  return new FailureError({
    kind: STILL_HELD,
    command: `synod-node agent: healFault ${node.nodeId}`,
    message: `${node.name} was asked to remove the fault, but the fault is still active.`,
    nextStep: `Heal the fault again. It expires automatically in ${seconds} s, and restarting ${node.name} removes it immediately.`,
  });
}

/** The node's active faults. null: the node is not running, and its faults have ended with its process. Throws AgentError. */
async function faultsOn(port: FaultAccess, node: DesiredMember): Promise<ActiveFault[] | null> {
  const { nodeId, hostId } = node;
  const answer = await port.agents.call(hostId, 'listFaults', { nodeId }).catch(ignoreNotRunning);
  port.ledger.noteHeld(nodeId, answer ?? { faults: [], isComplete: true });
  return answer?.faults ?? null;
}

export function ignoreNotRunning(error: unknown): undefined {
  // A node that is still starting has no faults yet.
  if (error instanceof AgentError && (error.kind === 'notRunning' || error.kind === 'starting')) return undefined;
  throw error;
}

/**
 * Waits until messages flow again on each link that the faults had silenced and whose ends are both running. Returns
 * the result as a sentence.
 */
async function hearAgain(
  port: FaultAccess,
  run: OperationRun,
  { clusterId, faults }: { clusterId: string; faults: readonly FaultView[] },
): Promise<string> {
  let sentence = '';
  await run.step({ hostId: null, host: null, step: HEAR }, async () => {
    const { members } = port.observed(clusterId);
    const slots = members.map(({ memberSlot }) => memberSlot);
    const silenced = members.filter(({ nodeId }) => faults.some((fault) => silences(fault, nodeId)));
    const cut = faults.flatMap((fault) => fault.links);
    const links = [...cut, ...silenced.flatMap(({ memberSlot }) => isolateMember(memberSlot, slots))];
    const healedAt = port.clock();
    const deafNow = () => deafNodes(port.observed(clusterId), { links, healedAt, silenced });
    const wait = { clusterId, timeoutMs: progressTimeoutsMs.election, signal: run.signal };
    const heard = await port.observations.waitFor(() => (deafNow().length === 0 ? true : null), wait);
    const deaf = deafNow();
    const unseen = unseenEnds(port.observed(clusterId), links);
    const names = formatList(silenced.map(({ name }) => name));
    const all =
      cut.length === 0 && silenced.length > 0
        ? names
        : unseen.some
          ? 'Every other link that was cut'
          : 'Every link that was cut';
    const seen = heard
      ? `${all} ${all === names && silenced.length > 1 ? 'are' : 'is'} connected again.`
      : `${formatList(deaf)} ${deaf.length === 1 ? 'does' : 'do'} not receive messages from all peers yet.`;
    sentence = [unseen.sentence, ...(heard && unseen.all ? [] : [seen])].join(' ').trim();
    // The outcome ends with the sentence.
    return heard && !unseen.some
      ? { state: 'succeeded', detail: 'confirmed by the nodes' }
      : { state: 'unknown', detail: sentence };
  });
  return sentence;
}

function silencesNodes({ pausesNodes, disables }: FaultView): boolean {
  return pausesNodes || disables === 'process';
}

function silences(fault: FaultView, nodeId: string): boolean {
  return silencesNodes(fault) && fault.nodes.some((node) => node.nodeId === nodeId);
}

/** Links with an end that is not running. They are silent whether or not they are cut. */
function unseenEnds(observed: ObservedCluster, links: readonly Link[]) {
  const silent = clusterStatusOf(observed).members.filter((one) => one.alive !== true);
  const isUnseen = (link: Link) => silent.some(({ memberSlot }) => memberSlot === link.from || memberSlot === link.to);
  const ends = silent.filter(({ memberSlot }) =>
    links.some(({ from, to }) => from === memberSlot || to === memberSlot),
  );
  const sentences = ends.map((one) => `${one.name} ${whyCannotInject(observed, one)}: its links cannot be checked.`);
  return { some: ends.length > 0, all: links.every(isUnseen), sentence: sentences.join(' ') };
}

/**
 * Running nodes that do not yet hear a running peer on a healed link. Includes nodes without a sample since the
 * healing, and nodes that were paused or down and do not answer yet.
 */
function deafNodes(
  observed: ObservedCluster,
  at: { links: readonly Link[]; healedAt: number; silenced: readonly DesiredMember[] },
): string[] {
  const { members } = clusterStatusOf(observed);
  const stillCut = new CutLinks(possiblyActiveFaults(observed.faults).flatMap((fault) => fault.links));
  const running = new Set(members.filter((one) => one.alive === true).map((one) => one.memberSlot));
  const expected = at.links.filter(({ from, to }) => running.has(from) && running.has(to) && !stillCut.cuts(from, to));
  return members
    .filter((member) => {
      const wasSilenced = at.silenced.some(({ nodeId }) => nodeId === member.nodeId);
      const isKept = member.service?.state === 'running' || member.service?.state === 'restarting';
      if (wasSilenced && isKept && member.sample === null) return true;
      const sources = expected.filter((link) => link.to === member.memberSlot).map((link) => link.from);
      if (sources.length === 0) return false;
      if ((member.observation?.observedAtUnixMs ?? 0) <= at.healedAt) return true;
      const peers = member.sample?.peers ?? [];
      return !sources.every((from) =>
        peers.some((peer) => peer.memberSlot === from && peer.heardMsAgo !== null && peer.heardMsAgo <= HEARD_MS),
      );
    })
    .map((member) => member.name);
}

/**
 * Heals an operator's command: the host runs the undo, and only its success counts.
 * Throws FailureError `stillHeld` if the undo fails.
 */
async function undoCommand(port: FaultAccess, run: OperationRun, fault: CommandFaultView): Promise<ChangeOutcome> {
  const { hostId, host, undo } = fault.command;
  const { state, detail } = await run.step({ hostId, host, step: `Undo ${fault.faultId}` }, async () => {
    const after = await port.commands.heal(fault, run.signal);
    if (after?.endedAtUnixMs) return { state: 'succeeded', detail: `${fault.title} is undone.` } as const;
    const failure = after?.command?.failure;
    if (failure?.kind === 'stillHeld') {
      const { message, nextStep } = failure;
      throw new FailureError({ kind: 'stillHeld', host, command: undo, message, nextStep });
    }
    const why = failure ? ` ${failure.message} ${failure.nextStep}` : '';
    return { state: 'unknown', detail: `The undo of ${fault.title} is not confirmed.${why}` } as const;
  });
  return state === 'succeeded' ? detail : { state, outcome: detail };
}

/**
 * On each host the newest is undone first, because a command may build on an earlier one. A failure stops no other undo.
 * `search`: afterwards, also undo what other consoles have begun.
 */
async function undoCommands(
  port: FaultAccess,
  run: OperationRun,
  { clusterId, search }: { clusterId: string; search?: boolean },
): Promise<PromiseSettledResult<ChangeOutcome>[]> {
  const results = new Map<string, PromiseSettledResult<ChangeOutcome>>();
  const serially = async (faults: readonly CommandFaultView[]) => {
    for (const fault of faults.filter(({ faultId }) => !results.has(faultId)))
      results.set(fault.faultId, ...(await Promise.allSettled([undoCommand(port, run, fault)])));
  };
  const undoKnown = () => {
    const byHost = Map.groupBy(port.ledger.list(clusterId).filter(isOpenCommandFault), ({ command }) => command.hostId);
    return Promise.all([...byHost.values()].map(serially));
  };
  await undoKnown();
  if (search) await port.commands.search().then(undoKnown);
  return [...results.values()];
}

/** Combines the results of a heal operation's parts into one outcome. Throws the first failure. */
function combineHealResults(results: readonly PromiseSettledResult<ChangeOutcome>[]): ChangeOutcome {
  const outcomes = results.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
  return joinChangeOutcomes(outcomes);
}
