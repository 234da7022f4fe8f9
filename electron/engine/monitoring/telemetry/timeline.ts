/**
 * Writes the timeline: events of nodes (on the engine's clock), hosts that were lost or came back, and operations. If
 * several nodes report the same event, it appears once. Events of faults come from the fault ledger, which knows all
 * nodes.
 */

import * as z from 'zod';
import type { NodeEvent } from '../../../../cluster-node/shared/contract/calls/admin.ts';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Operation } from '../../../contract/model/model.ts';
import type { TimelineEvent } from '../../../contract/state/timeline-event.ts';
import type { AgentState, ReceivedNodeEvents } from '../../hosts/agents/agent-session.ts';
import type { StoredMember } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { LeaderChange, LeaderChanges } from './leader-changes.ts';

/** If several nodes report the same about a peer within this time, it is one event. */
const SAME_EVENT_MS = 5000;

/** Clock offsets are only known to some milliseconds. */
const CLOCK_DOUBT_MS = 250;
/** After an operation has ended a node, its peers may take this long to notice. */
const NOTICED_WITHIN_MS = 5000;
/** A longer time without a leader is not shown in milliseconds. */
const LONG_GAP_MS = 10_000;
const ENDINGS_KEPT = 50;
const endingKinds: ReadonlySet<Operation['kind']> = new Set(['nodeStop', 'nodeRestart', 'nodeKill', 'clusterDestroy']);

/**
 * Nodes send their past events to every new engine. These documents store which ones are already in the timeline: the
 * last event for each node id, and the leader's highest ballot for each cluster id.
 */
const REPORTED_DOCUMENT = 'told';

/** Identifies an event of a node: start of the node, and number within it. */
const eventPlaceSchema = z.object({ boot: z.number(), sequence: z.number() });
type EventPlace = z.infer<typeof eventPlaceSchema>;
/** `others`: the last event of each of the node's other runs, which a flight record can bring again. */
const reportedSchema = eventPlaceSchema.extend({ others: z.array(eventPlaceSchema).default([]) });
const RUNS_KEPT = 50;

export interface TimelineRecorderOptions {
  readonly store: FleetStore;
  readonly leaders: LeaderChanges;
}

export class TimelineRecorder {
  readonly #options: TimelineRecorderOptions;
  /** Keyed by node id: the last event that was handled. */
  readonly #cursors = new Map<string, EventPlace>();
  /** Keyed by cluster id: leaders up to this ballot were written by an earlier engine. */
  readonly #reportedBallots = new Map<string, number>();
  /** When each peer's loss was last written to the timeline, keyed like `#disconnected`. */
  readonly #lastReported = new Map<string, number>();
  /** Lost hosts whose loss is in the timeline. */
  readonly #lost = new Set<string>();
  readonly #ready = new Set<string>();
  /** Disconnected peers that are in the timeline: "c-…/node-1". */
  readonly #disconnected = new Set<string>();
  readonly #begun = new Set<string>();
  /**
   * Times of operations that end nodes. Connections that are lost meanwhile are not written to the timeline. Newest
   * last.
   */
  readonly #endings = new Map<string, { clusterId: string; nodeId: string | null; from: number; to: number | null }>();

  constructor(options: TimelineRecorderOptions) {
    this.#options = options;
    for (const { clusterId } of options.store.listClusters())
      this.#reportedBallots.set(clusterId, this.#lastReportedBallot(clusterId));
  }

  takeNodeEvents(received: ReceivedNodeEvents): void {
    const member = this.#options.store.getMember(received.nodeId);
    if (!member) return;
    for (const event of received.events) {
      const place = { boot: received.boot, sequence: event.sequence };
      if (isUpTo(this.#cursors.get(received.nodeId), place)) continue;
      this.#cursors.set(received.nodeId, place);
      this.#takeLeader(member, event);
      this.#tellNodeEvent(member, event, place);
    }
  }

  /** An event of a run that has ended, from the node's flight record. */
  takeRecordedEvent(member: StoredMember, boot: number, event: NodeEvent): void {
    // These events update the set of currently lost peers, which a past event must not change.
    if (event.kind === 'peerUp' || event.kind === 'peerDown') return;
    this.#takeLeader(member, event);
    this.#tellNodeEvent(member, event, { boot, sequence: event.sequence });
  }

  /** Ballots of an earlier generation say nothing about the present leader. */
  #takeLeader({ clusterId, memberSlot, former }: StoredMember, event: NodeEvent): void {
    const { store, leaders } = this.#options;
    const sinceUnixMs = store.getCluster(clusterId)?.generation?.startedAtUnixMs ?? 0;
    if (former === undefined && event.atUnixMs >= sinceUnixMs) leaders.take(clusterId, memberSlot, event);
  }

  /** Forgets a node or cluster that was removed. */
  forget(id: string): void {
    this.#reportedBallots.delete(id);
    this.#options.store.removeDocument(REPORTED_DOCUMENT, id);
  }

  #tellNodeEvent(member: StoredMember, event: NodeEvent, place: EventPlace): void {
    const { store } = this.#options;
    const { clusterId, hostId, nodeId } = member;
    // Called for old events as well, because it records which peers are lost.
    const wording = this.#wordingOf(member, event);
    const reported = store.getDocument(REPORTED_DOCUMENT, nodeId, reportedSchema);
    const runs = reported === null ? [] : [{ boot: reported.boot, sequence: reported.sequence }, ...reported.others];
    if (runs.some((last) => isUpTo(last, place))) return;
    if (wording) store.appendEvent({ clusterId, hostId, nodeId, atUnixMs: event.atUnixMs, ...wording });
    const others = runs.filter(({ boot }) => boot !== place.boot).slice(0, RUNS_KEPT);
    store.putDocument(REPORTED_DOCUMENT, nodeId, { ...place, others });
  }

  /** null: the event is already in the timeline, comes from another source, or is not useful for an operator. */
  #wordingOf(member: StoredMember, event: NodeEvent): Pick<TimelineEvent, 'level' | 'subject' | 'text'> | null {
    switch (event.kind) {
      case 'started':
        return { level: 'info', subject: member.name, text: 'started' };
      case 'steppedDown':
        return { level: 'leader', subject: member.name, text: event.text };
      case 'configurationChanged':
        return { level: 'info', subject: member.name, text: event.text };
      case 'transferFailed':
      case 'reconfigureRefused':
      case 'handingOver':
        return { level: 'warn', subject: member.name, text: event.text };
      case 'alarm':
        return { level: event.alarm?.isOver ? 'info' : 'bad', subject: member.name, text: event.text };
      case 'peerUp':
      case 'peerDown':
        return this.#wordingOfPeer(member, event);
      // Changes of leader are written once for all nodes, and faults by their ledger. An election appears as the time
      // without a leader.
      case 'becameLeader':
      case 'leaderChanged':
      case 'electionStarted':
      case 'faultInjected':
      case 'faultEnded':
        return null;
    }
  }

  /**
   * The loss of a peer is written once, even if several nodes report it. Its return is written only if its loss was.
   */
  #wordingOfPeer(member: StoredMember, event: NodeEvent) {
    const peer = this.#nameOf(member.clusterId, event.memberSlot ?? 0);
    const key = `${member.clusterId}/${peer}`;
    if (event.kind === 'peerUp')
      return this.#disconnected.delete(key)
        ? ({ level: 'info', subject: peer, text: `is connected to ${member.name} again` } as const)
        : null;
    if (this.#isExplained(member, event)) return null;
    const before = this.#lastReported.get(key) ?? Number.NEGATIVE_INFINITY;
    this.#lastReported.set(key, Math.max(before, event.atUnixMs));
    if (Math.abs(event.atUnixMs - before) < SAME_EVENT_MS) return null;
    this.#disconnected.add(key);
    return { level: 'warn', subject: peer, text: `is no longer connected to ${member.name}` } as const;
  }

  /** True if an operation ended one of the two nodes, or the whole cluster. */
  #isExplained(member: StoredMember, event: NodeEvent): boolean {
    const peer = this.#options.store.listMembers(member.clusterId).find((one) => one.memberSlot === event.memberSlot);
    const ended = new Set([null, member.nodeId, peer?.nodeId ?? null]);
    return [...this.#endings.values()].some(
      ({ clusterId, nodeId, from, to }) =>
        clusterId === member.clusterId &&
        ended.has(nodeId) &&
        event.atUnixMs >= from - CLOCK_DOUBT_MS &&
        (to === null || event.atUnixMs <= to + NOTICED_WITHIN_MS),
    );
  }

  #noteEnding({ operationId, kind, clusterId, nodeId, startedAtUnixMs, endedAtUnixMs }: Operation): void {
    if (!endingKinds.has(kind) || clusterId === null) return;
    this.#endings.delete(operationId);
    this.#endings.set(operationId, { clusterId, nodeId, from: startedAtUnixMs, to: endedAtUnixMs });
    const [oldest] = this.#endings.keys();
    if (oldest !== undefined && this.#endings.size > ENDINGS_KEPT) this.#endings.delete(oldest);
  }

  #nameOf(clusterId: string, memberSlot: number): string {
    const member = this.#options.store.listMembers(clusterId).find((one) => one.memberSlot === memberSlot);
    return member?.name ?? `member ${memberSlot}`;
  }

  takeAgentState(hostId: string, state: AgentState): void {
    const wasReady = this.#ready.has(hostId);
    if (state.kind === 'ready') this.#ready.add(hostId);
    else this.#ready.delete(hostId);
    const host = this.#options.store.getHost(hostId);
    const members = this.#options.store.listMembersOnHost(hostId);
    if (!host || state.kind === 'connecting' || wasReady === (state.kind === 'ready')) return;
    const names = members.map((member) => member.name).join(', ');
    const about = { clusterId: members[0]?.clusterId ?? null, hostId, nodeId: null, subject: host.name };
    if (state.kind === 'lost') {
      this.#lost.add(hostId);
      const why = state.reason instanceof Error ? ` (${state.reason.message})` : '';
      const what = names ? `: the state of ${names} is unknown until it reports again` : '';
      this.#options.store.appendEvent({ ...about, level: 'warn', text: `has stopped reporting${what}${why}` });
    } else if (this.#lost.delete(hostId))
      this.#options.store.appendEvent({ ...about, level: 'info', text: 'is reporting again' });
  }

  takeOperation(operation: Operation): void {
    const { operationId, clusterId, nodeId, title } = operation;
    const about = { clusterId, hostId: null, nodeId };
    this.#noteEnding(operation);
    if (operation.endedAtUnixMs === null) {
      if (this.#begun.has(operationId)) return;
      this.#begun.add(operationId);
      this.#options.store.appendEvent({
        ...about,
        level: 'action',
        subject: title,
        text: '(started)',
        atUnixMs: operation.startedAtUnixMs,
      });
      return;
    }
    this.#begun.delete(operationId);
    // The fault ledger writes active faults.
    if (operation.kind === 'faultInject' && operation.state === 'succeeded') return;
    this.#options.store.appendEvent({ ...about, ...describeEnd(operation), atUnixMs: operation.endedAtUnixMs });
  }

  /** Writes changes of leader that are final. Called once a second. */
  tick(): void {
    for (const change of this.#options.leaders.settled()) this.#tellLeader(change);
  }

  #lastReportedBallot(clusterId: string): number {
    return this.#options.store.getDocument(REPORTED_DOCUMENT, clusterId, z.number()) ?? 0;
  }

  #tellLeader(change: LeaderChange): void {
    const { clusterId, ballot } = change;
    if (ballot <= (this.#reportedBallots.get(clusterId) ?? 0)) return;
    const { store } = this.#options;
    const members = store.listMembers(clusterId);
    const leader = members.find((member) => member.memberSlot === change.memberSlot);
    const gap = change.gapIsCertain ? 'writes were stopped for' : 'there was no leader for';
    const { gapMs } = change;
    const waited = gapMs === null ? '' : ` · ${gap} ${gapMs < LONG_GAP_MS ? `${gapMs} ms` : formatDuration(gapMs)}`;
    store.appendEvent({
      clusterId,
      hostId: leader?.hostId ?? null,
      nodeId: leader?.nodeId ?? null,
      level: 'leader',
      subject: `${leader?.name ?? `member ${change.memberSlot}`} is the leader`,
      text: `from this time${waited}`,
      atUnixMs: change.atUnixMs,
    });
    // A change that was reported late may have a lower ballot.
    store.putDocument(REPORTED_DOCUMENT, clusterId, Math.max(ballot, this.#lastReportedBallot(clusterId)));
  }
}

function isUpTo(last: EventPlace | null | undefined, { boot, sequence }: EventPlace): boolean {
  return last?.boot === boot && sequence <= last.sequence;
}

/** One sentence: the outcome, with its first word in bold. If the operation did not succeed, starts with its title. */
function describeEnd({ kind, title, state, outcome }: Operation): Pick<TimelineEvent, 'level' | 'subject' | 'text'> {
  // A drill's outcome begins with its verdict, and does not name the drill.
  if (kind === 'drillRun' && state !== 'unknown' && outcome !== null)
    return { level: state === 'failed' ? 'bad' : 'action', subject: title, text: `ended. ${outcome}` };
  if (state === 'failed') return { level: 'bad', subject: title, text: `failed: ${outcome ?? 'reason unknown'}` };
  if (state === 'unknown') return { level: 'warn', subject: title, text: `has an unknown outcome: ${outcome ?? ''}` };
  const [, subject = title, text = 'done'] = /^(\S+) (.+)$/s.exec(outcome ?? '') ?? [];
  return { level: 'action', subject, text };
}
