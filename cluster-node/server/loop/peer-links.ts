/** The connections to the other members: whom this node connects to, and where their messages go. */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { Logger } from 'pino';
import type { MemberEndpoint } from '../../kv/admin/admin-change.ts';
import type { FlightRecorder } from '../../monitoring/recorder/recorder.ts';
import type { PaxosCoreInput } from '../../paxos/interface.ts';
import {
  type MemberGossip,
  type MemberCall,
  type MemberCallFrame,
  parseMemberCall,
} from '../../shared/contract/calls/member-call.ts';
import type { Ballot, MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { Configuration } from '../../shared/contract/cluster/configuration.ts';
import { RecentNetworkPathProblems } from '../../shared/contract/cluster/link-problems.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import { OWN_PEER_RELEASE, type PeerRelease } from '../../shared/contract/cluster/peer-release.ts';
import { type SystemError, describeSystemError } from '../../shared/contract/common/system-error.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import type { NodeEventLog } from '../events/event-log.ts';
import { createPeerDiskChecks } from '../members/disk-checks.ts';
import { PeerMessageFilter } from '../members/peer-message-filter.ts';
import type { FormerQuorumDetector } from '../members/former-quorum.ts';
import type { KnownPeerDisks } from '../members/known-disks.ts';
import type { NodeMembership } from '../members/membership.ts';
import type { CertificateRevocations } from '../members/revocations.ts';
import type { StateDigestFrame, HelloFrame } from '../peer/codec.ts';
import type { PeerTls } from '../peer/identity.ts';
import type { LinkFaultFilter } from '../peer/link-filter.ts';
import type { LocalLogLength } from '../peer/reported-log-length.ts';
import { PeerTransport, type PeerTransportOptions } from '../peer/transport.ts';
import type { DivergenceMonitor } from '../state/replica-check.ts';
import type { NodeMeters } from '../telemetry/sample.ts';
import type { LogDiskMonitor } from './log-disk.ts';

export interface PeerLinksDeps {
  readonly hello: HelloFrame;
  readonly storage: LocalLogLength;
  readonly self: MemberAddress;
  readonly tls: PeerTls;
  /** The highest ballot that this node had promised when it started. */
  readonly promised: Ballot;
  readonly membership: NodeMembership;
  readonly disks: KnownPeerDisks;
  readonly revocations: CertificateRevocations;
  readonly filter: LinkFaultFilter;
  readonly check: Pick<DivergenceMonitor, 'logs' | 'onDigest' | 'onReport' | 'onConnected'>;
  readonly logDisk: LogDiskMonitor;
  readonly isLoopBacklogged: () => boolean;
  readonly isAbandoned: NonNullable<PeerTransportOptions['isAbandoned']>;
  readonly eventLog: NodeEventLog;
  readonly alarms: AlarmRegistry;
  readonly recorder: Pick<FlightRecorder, 'event'>;
  readonly meters: Pick<NodeMeters, 'tally'>;
  readonly logger: Logger;
  readonly submit: (input: PaxosCoreInput) => void;
  readonly onLink?: () => void;
  readonly onMemberCall: (
    from: MemberSlot,
    call: Exclude<MemberCall, { log: unknown } | { hasLocalReaders: boolean } | { formerQuorum: true }>,
  ) => void;
  readonly onGossip: (from: MemberSlot, gossip: string) => void;
  readonly onSuperseded: (generationId: string) => void;
  readonly hasServed: () => boolean;
  readonly formerQuorum: FormerQuorumDetector;
  readonly serveSnapshot: (from: string, socket: Socket) => void;
  readonly onBackupConnection?: (socket: TLSSocket) => void;
}

/** Errors may alternate for as long as a link is down, so only this many are recorded. */
const MAX_RECORDED_ERRORS = 3;

export class PeerLinks {
  /** The errors that were recorded since each link was last up. */
  readonly #recordedErrors = new Map<MemberSlot, Set<string>>();
  readonly #pathFlaws = new RecentNetworkPathProblems();
  readonly transport: PeerTransport;
  readonly #deps: PeerLinksDeps;
  readonly #releases = new Map<MemberSlot, PeerRelease>();
  /** An idle member sends the same report about its log several times a second. */
  readonly #logReports = new Map<MemberSlot, { readonly json: string; readonly call: MemberCall }>();
  #places: readonly MemberEndpoint[] = [];

  constructor(deps: PeerLinksDeps, createTransport = (options: PeerTransportOptions) => new PeerTransport(options)) {
    const { membership, logDisk, eventLog, alarms, submit, check } = deps;
    this.#deps = deps;
    const nameOf = (member: MemberSlot) => membership.nameOf(member);
    const isBacklogged = () => logDisk.isBacklogged || deps.isLoopBacklogged();
    const door = new PeerMessageFilter({ promised: deps.promised, nameOf, eventLog, alarms, isBacklogged });
    const checks = createPeerDiskChecks(deps);
    this.transport = createTransport({
      ...deps,
      ...checks,
      meter: deps.meters.tally.links,
      onFormer: (hello) => {
        deps.formerQuorum.hear(hello, performance.now());
        this.#tellIfOvertaken(membership.slots);
      },
      flawOf: (hello, release) => checks.flawOf(hello, release) ?? this.#meet(hello.memberSlot, release),
      peers: membership.reachable(performance.now()),
      onMessage: (from, message) => {
        if (message.kind === 'heartbeat') deps.meters.tally.onHeartbeat(from, message, performance.now());
        if (check.logs.admits(from, message) && door.admits(from, message)) submit({ kind: 'message', from, message });
      },
      onArriving: (from) => check.logs.onArriving(from),
      onDigest: (from, frame) => {
        if (membership.slots.includes(from)) check.onDigest(from, frame);
      },
      onMemberCall: (from, frame) => {
        const call = this.#parse(from, frame);
        // Accept log reports from non-members too: a node that was down may have to catch up from members that it does not
        // know yet.
        if (call !== null && 'log' in call) return check.onReport(from, call.log);
        if (!membership.slots.includes(from)) return;
        if (call === null) void deps.revocations.hear(frame);
        else if ('alerts' in call) deps.onGossip(from, call.alerts);
        else if ('hasLocalReaders' in call) submit({ kind: 'localReaders', member: from, ...call });
        else if ('formerQuorum' in call) deps.formerQuorum.noteReturn();
        else if ('leaseAges' in call)
          // Use only slots at which both logs agree: in a diverged log, the same slots refer to different renewals.
          deps.onMemberCall(from, { leaseAges: call.leaseAges.filter(([slot]) => check.logs.agreesAt(from, slot)) });
        else deps.onMemberCall(from, call);
      },
      onSnapshotConnection: (from, socket) =>
        check.logs.isApart ? socket.destroy() : deps.serveSnapshot(nameOf(from), socket),
      onInbound: (member) => check.onConnected(member),
      onPlace: (nodeId, place) => membership.isAt(nodeId, place) && this.reach(performance.now()),
      onLink: (member, isUp) => this.#onLink(member, isUp),
      onConnectFailed: (member) => this.#onConnectFailed(member),
      onUnresolved: (member, error) => this.#onUnresolved(member, error),
      onFlaw: (memberSlot, flaw, reason) => {
        const text = `cannot connect to ${nameOf(memberSlot)}: ${reason}`;
        this.#pathFlaws.record(memberSlot, flaw, performance.now());
        deps.recorder.event({ kind: 'linkFlawed', memberSlot, flaw, text });
      },
    });
  }

  /** What the node's samples report about its links. */
  sampleSources() {
    return {
      isConnected: (member: number) => this.transport.isConnected(member),
      isPortClosed: (member: number) => this.transport.isPortClosed(member),
      lastErrorOf: (member: number) => this.transport.lastErrorOf(member),
      refusalOf: (member: number) => this.transport.refusalOf(member),
      pathFlaws: this.#pathFlaws.at(performance.now()),
    };
  }

  /** True if the lost majority has returned and this generation has not served yet, so its recovery can still be abandoned. */
  get isOvertaken(): boolean {
    return this.#deps.formerQuorum.hasReturned && !this.#deps.hasServed();
  }

  /** The release that the member ran when it last connected; null if it never has. */
  releaseOf(member: MemberSlot): PeerRelease | null {
    return member === this.#deps.self.memberSlot ? OWN_PEER_RELEASE : (this.#releases.get(member) ?? null);
  }

  isConnected(member: MemberSlot): boolean {
    return member === this.#deps.self.memberSlot || this.transport.isConnected(member);
  }

  sendCall(to: MemberSlot, call: MemberCall | MemberGossip): void {
    this.transport.send(to, { kind: 'memberCall', json: JSON.stringify(call) });
  }

  sendLastCall(call: MemberGossip): void {
    this.transport.sendLast({ kind: 'memberCall', json: JSON.stringify(call) });
  }

  /**
   * Looks for absent members at the addresses that clients have given. An address that a running member reports itself
   * takes precedence.
   */
  expectAt(places: readonly MemberEndpoint[]): void {
    if (places === this.#places) return;
    const { membership } = this.#deps;
    for (const place of places.filter((one) => !this.#places.includes(one))) {
      const member = membership.members.find(({ nodeId }) => nodeId === place.nodeId);
      const isAbsent = member !== undefined && !this.isConnected(member.memberSlot);
      if (isAbsent && membership.isAt(place.nodeId, place)) this.reach(performance.now());
    }
    this.#places = places;
  }

  sendDigest(to: MemberSlot, frame: StateDigestFrame): void {
    this.transport.send(to, frame);
  }

  /** The configuration is in force from this slot on. */
  onConfiguration(configuration: Configuration, fromSlot: Slot): void {
    const { membership, disks, alarms } = this.#deps;
    const nowMs = performance.now();
    membership.change({ configuration, fromSlot }, nowMs);
    for (const memberSlot of disks.keep(membership.slots))
      for (const kind of ['peerDisk', 'peerLog', 'peerRelease', 'stateDiffers', 'peerLogDiffers'] as const)
        alarms.clear({ kind, memberSlot, text: `${membership.nameOf(memberSlot)} is no longer a member` });
    this.reach(nowMs);
  }

  /** `nowMs` is monotonic. */
  reportRevocations(nowMs: number): void {
    this.#tellRevoked(this.#deps.membership.slots, this.#deps.revocations.due(nowMs));
  }

  #parse(from: MemberSlot, frame: MemberCallFrame): ReturnType<typeof parseMemberCall> {
    const last = this.#logReports.get(from);
    if (last?.json === frame.json) return last.call;
    const call = parseMemberCall(frame);
    if (call !== null && 'log' in call) this.#logReports.set(from, { json: frame.json, call });
    return call;
  }

  #tellRevoked(members: readonly MemberSlot[], frame: MemberCallFrame | null): void {
    if (frame === null) return;
    for (const to of members) this.transport.send(to, frame);
  }

  /** Notes the member's release. Returns why it must be refused, or null. */
  #meet(member: MemberSlot, release: PeerRelease | null): string | null {
    const { membership, alarms } = this.#deps;
    const name = membership.nameOf(member);
    if (release !== null) {
      this.#releases.set(member, release);
      alarms.clear({ kind: 'peerRelease', memberSlot: member, text: `${name} is upgraded` });
      return null;
    }
    const flaw = `${name} speaks no protocol that this node supports: upgrade it`;
    if (membership.slots.includes(member)) alarms.raise({ kind: 'peerRelease', memberSlot: member, text: flaw });
    return flaw;
  }

  /** Connects to the current members, and disconnects those that were removed a while ago. */
  reach(nowMs: number): void {
    this.transport.reach(this.#deps.membership.reachable(nowMs));
  }

  #tellIfOvertaken(members: readonly MemberSlot[]): void {
    if (!this.isOvertaken) return;
    for (const member of members)
      if (member !== this.#deps.self.memberSlot) this.sendCall(member, { formerQuorum: true });
  }

  #onLink(member: MemberSlot, isUp: boolean): void {
    if (isUp) this.#pathFlaws.onConnected(member);
    if (isUp) this.#recordedErrors.delete(member);
    const { membership, eventLog, submit } = this.#deps;
    const text = `${isUp ? 'connected to' : 'lost the connection to'} ${membership.nameOf(member)}`;
    eventLog.record({ kind: isUp ? 'peerUp' : 'peerDown', memberSlot: member, text });
    // Send revocations before any Paxos message, so that a returning node has them before it serves new data.
    if (isUp) this.#tellRevoked([member], this.#deps.revocations.frame());
    if (isUp) this.#tellIfOvertaken([member]);
    submit({ kind: 'link', member, up: isUp });
    if (isUp) this.#deps.check.onConnected(member);
    this.#deps.onLink?.();
  }

  #onConnectFailed(memberSlot: MemberSlot): void {
    const { membership, recorder } = this.#deps;
    const lastError = this.transport.lastErrorOf(memberSlot);
    const recorded = this.#recordedErrors.getOrInsertComputed(memberSlot, () => new Set());
    if (lastError === undefined || recorded.has(lastError) || recorded.size >= MAX_RECORDED_ERRORS) return;
    recorded.add(lastError);
    const text = `cannot connect to ${membership.nameOf(memberSlot)}`;
    recorder.event({ kind: 'connectFailed', memberSlot, text, lastError });
  }

  #onUnresolved(memberSlot: MemberSlot, systemError: SystemError | null): void {
    const { membership, alarms } = this.#deps;
    const about = { kind: 'nameUnresolved', memberSlot } as const;
    const what = `the host name of ${membership.nameOf(memberSlot)}`;
    if (systemError === null || !membership.slots.includes(memberSlot))
      return alarms.clear({ ...about, text: `${what} resolves, or is no longer needed` });
    const text = `it cannot resolve ${what} (${describeSystemError(systemError)}); check DNS and /etc/hosts`;
    alarms.raise({ ...about, text, systemError });
  }
}
