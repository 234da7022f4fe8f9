/**
 * How nodes reach each other: for every ordered pair one TLS connection, from the sender to the receiver, with
 * certificates on both sides. Messages may be lost (a connection is down, a queue is full, a fault drops them) but
 * never altered, and those that arrive on one connection arrive in order. Nothing is ever resent here: Paxos does that.
 *
 * The set of peers changes with the configuration (`reach`), and a peer's address changes when it reports that it has
 * moved. A node of the cluster that is not known here yet is answered at the address in its hello: it may be a member
 * of a configuration that this node has yet to learn.
 */
import type { Socket } from 'node:net';
import type { Logger } from 'pino';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { isLaterGeneration } from '../../shared/contract/cluster/generation.ts';
import type { MemberCallFrame } from '../../shared/contract/calls/member-call.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import type { PeerMessage, RequestId } from '../../shared/contract/cluster/peer.ts';
import type { PeerTrafficMeter } from '../../monitoring/metrics/peer-meter.ts';
import {
  isLinkRefusalByPeer,
  type LinkProblem,
  type PeerRefusal,
} from '../../shared/contract/cluster/link-problems.ts';
import { LogRateLimiter } from '../net/line-limit.ts';
import { type StateDigestFrame, encodePeerFrame, type HelloFrame } from './codec.ts';
import type { PeerTls } from './identity.ts';
import { InboundPeerServer, type InboundPeerServerOptions } from './inbound-server.ts';
import type { LinkFaultFilter } from './link-filter.ts';
import { OutboundLink, type PeerAddress } from './outbound-link.ts';
import { messageForRelease, type PeerRelease } from '../../shared/contract/cluster/peer-release.ts';
import { type LocalLogLength, ReportedLogLength } from './reported-log-length.ts';
import type { SystemError } from '../../shared/contract/common/system-error.ts';

const REFUSAL_LINES = { atMost: 20, perMs: 10_000 };
/** Nodes of the cluster that this one has not learned of yet. */
const MAX_STRANGERS = 8;

/** How long a refused peer's acceptance of this node's certificate is remembered. Such a peer retries every second. */
const ACCEPTED_FOR_MS = 5000;

export interface PeerTransportOptions {
  /** This node's own hello. */
  readonly hello: HelloFrame;
  readonly storage: LocalLogLength;
  readonly self: MemberAddress;
  readonly peers: readonly PeerAddress[];
  readonly tls: PeerTls;
  readonly filter: LinkFaultFilter;
  readonly logger: Logger;
  readonly meter?: PeerTrafficMeter;
  /** Why the sender of this hello must be refused although its certificate is valid; null if it is fine. */
  readonly flawOf: (hello: HelloFrame, release: PeerRelease | null) => string | null;
  /** Like `flawOf`, for a member that reports this many records on its disk. */
  readonly flawOfLog: (from: MemberSlot, syncedUpTo: number) => string | null;
  /** Whether a request that waits to be forwarded is this node's own, and no longer wanted. */
  readonly isAbandoned?: (request: RequestId) => boolean;
  readonly onMessage: (from: MemberSlot, message: PeerMessage) => void;
  readonly onDigest: (from: MemberSlot, digest: StateDigestFrame) => void;
  readonly onMemberCall: (from: MemberSlot, frame: MemberCallFrame) => void;
  /** The member has made a new connection for its messages. */
  readonly onInbound: (member: MemberSlot) => void;
  readonly onLink: (member: MemberSlot, isUp: boolean) => void;
  readonly onFlaw?: (member: MemberSlot, flaw: LinkProblem, reason: string) => void;
  /** An attempt to connect has failed for another reason than the one before. */
  readonly onConnectFailed?: (member: MemberSlot) => void;
  readonly onUnresolved?: (member: MemberSlot, error: SystemError | null) => void;
  /** A member with a valid certificate is in this later generation of the cluster. */
  readonly onSuperseded: (generationId: string) => void;
  /** A node with a valid certificate is in an earlier generation of the cluster. */
  readonly onFormer?: (hello: HelloFrame) => void;
  readonly onArriving?: InboundPeerServerOptions['onArriving'];
  readonly hasServed?: InboundPeerServerOptions['hasServed'];
  /** A member connected and reported its address. If the address is new, the handler calls `reach`. */
  readonly onPlace: (nodeId: string, place: Pick<HelloFrame, 'address' | 'peerPort'>) => unknown;
  /**
   * A peer opened a connection for a snapshot. The handler owns the socket from here on, including any bytes read
   * beyond the hello.
   */
  readonly onSnapshotConnection: (from: MemberSlot, socket: Socket) => void;
  readonly onBackupConnection?: InboundPeerServerOptions['onBackupConnection'];
}

export class PeerTransport {
  readonly #hello: HelloFrame;
  readonly #options: PeerTransportOptions;
  readonly #links = new Map<MemberSlot, { readonly peer: PeerAddress; readonly link: OutboundLink }>();
  readonly #strangers = new Map<MemberSlot, MemberAddress>();
  /** The log length reported to each peer, which is kept when a link is replaced. */
  readonly #lengths = new Map<MemberSlot, ReportedLogLength>();
  /** Members whose log is shorter than it was. */
  readonly #forgetful = new Set<MemberSlot>();
  /** When each member whose certificate this node refuses last accepted this node's certificate. */
  readonly #acceptedAtMs = new Map<MemberSlot, number>();
  readonly #server: InboundPeerServer;
  #encoded: { readonly message: PeerMessage | StateDigestFrame | MemberCallFrame; readonly frame: Buffer } | null =
    null;
  #wanted: readonly PeerAddress[];
  #isOpen = false;

  constructor(options: PeerTransportOptions) {
    this.#options = options;
    this.#wanted = options.peers;
    const { filter, logger } = options;
    this.#hello = options.hello;
    const refusals = new LogRateLimiter(REFUSAL_LINES);
    this.#server = new InboundPeerServer({
      hello: this.#hello,
      onHello: (hello) => this.#onHello(hello),
      hasServed: options.hasServed,
      knownAs: (hello) => this.#recognize(hello),
      flawOf: options.flawOf,
      flawOfLog: (from, syncedUpTo) => {
        const flaw = options.flawOfLog(from, syncedUpTo);
        this.#forgetful[flaw === null ? 'delete' : 'add'](from);
        return flaw;
      },
      tls: options.tls,
      onWelcome: ({ memberSlot, nodeId }, hello) => {
        options.onPlace(nodeId, hello);
        this.#links.get(memberSlot)?.link.hurry();
        if (hello.purpose === 'messages') options.onInbound(memberSlot);
      },
      onArriving: (from) => filter.dropsFrom(from) || options.onArriving?.(from),
      onMessage: (from, message, { bytes, isLate }) => {
        if (filter.dropsFrom(from)) return;
        if (options.meter) options.meter.of(from).receivedBytes += bytes;
        if (message.kind === 'heartbeatReply') this.#links.get(from)?.link.page.onHeartbeatReply(message.sequence);
        if (message.kind === 'stateDigest') options.onDigest(from, message);
        else if (message.kind === 'memberCall') options.onMemberCall(from, message);
        else if (message.kind === 'forward' && isLate)
          // Refuse a delayed request: its client may have left and written a newer value since. If the client still waits,
          // its node resends it.
          this.send(from, { kind: 'forwardRefused', request: message.request, reason: 'busy' });
        else options.onMessage(from, message);
      },
      onSnapshotConnection: (from, socket) => {
        if (filter.dropsFrom(from) || filter.dropsTo(from)) socket.destroy();
        else options.onSnapshotConnection(from, socket);
      },
      onBackupConnection: options.onBackupConnection,
      onAcceptedBy: (nodeIds) => {
        for (const { nodeId, memberSlot } of this.#wanted)
          if (nodeIds.includes(nodeId)) this.#acceptedAtMs.set(memberSlot, performance.now());
      },
      onRefused: (remote, reason) => {
        const leftOut = refusals.next();
        if (leftOut === null) return;
        const before = leftOut > 0 ? { notLoggedBefore: leftOut } : {};
        logger.warn({ remote, reason, ...before }, 'refused a connection to the peer port');
      },
    });
  }

  /** Listens, then starts to connect. Rejects with the system's error if the port is unavailable. */
  async open(host = this.#options.self.address): Promise<void> {
    await this.#server.listen({ host, port: this.#options.self.peerPort });
    this.#isOpen = true;
    this.#connect();
  }

  /**
   * From now on connections are kept to exactly these (this node itself is left out), and to strangers that connected.
   */
  reach(peers: readonly PeerAddress[]): void {
    this.#wanted = peers;
    for (const { memberSlot } of peers) this.#strangers.delete(memberSlot);
    this.#connect();
  }

  send(to: MemberSlot, message: PeerMessage | StateDigestFrame | MemberCallFrame): void {
    const link = this.#links.get(to)?.link;
    const totals = this.#options.meter?.of(to);
    if (!link?.isUp || this.#options.filter.dropsTo(to)) {
      if (totals && link?.isUp === false) totals.sendFailures += 1;
      return;
    }
    // Send no Paxos messages to a member that has lost records: new entries would make its log look complete at its next
    // start.
    if (this.#forgetful.has(to) && message.kind !== 'memberCall') return;
    const isEssential = message.kind !== 'heartbeat' && message.kind !== 'heartbeatReply';
    const isPaxos = message.kind !== 'stateDigest' && message.kind !== 'memberCall';
    const understood = isPaxos ? messageForRelease(message, link.release) : message;
    if (understood === null) return;
    const frame = this.#frameOf(understood);
    if (isPaxos && !link.page.admits(message, frame.length)) return;
    if (totals) totals.sentBytes += frame.length;
    const request = message.kind === 'forward' ? message.request : undefined;
    if (this.#options.filter.delaysTo(to)) this.#sendLater(to, frame, isEssential, request);
    else link.send(frame, isEssential, request);
  }

  #sendLater(to: MemberSlot, ...sent: Parameters<OutboundLink['send']>): void {
    this.#options.filter.delay(to, sent[0].length, () => this.#links.get(to)?.link.send(...sent));
  }

  /** Sends a call to all connected peers before it returns. */
  sendLast(call: MemberCallFrame): void {
    for (const [to, { link }] of this.#links) if (!this.#options.filter.dropsTo(to)) link.sendLast(this.#frameOf(call));
  }

  /** Sends now what would otherwise be sent at the end of the event loop iteration. */
  flush(): void {
    for (const { link } of this.#links.values()) link.flush();
  }

  /** A message for several members is passed in several times in a row, and is encoded only once. */
  #frameOf(message: PeerMessage | StateDigestFrame | MemberCallFrame): Buffer {
    if (this.#encoded?.message !== message) this.#encoded = { message, frame: encodePeerFrame(message) };
    return this.#encoded.frame;
  }

  isConnected(member: MemberSlot): boolean {
    return this.#links.get(member)?.link.isUp ?? false;
  }

  isPortClosed(member: MemberSlot): boolean {
    return this.#links.get(member)?.link.isPortClosed ?? false;
  }

  lastErrorOf(member: MemberSlot): string | undefined {
    return this.#links.get(member)?.link.lastError;
  }

  refusalOf(memberSlot: MemberSlot): PeerRefusal | null {
    const { refusal: flaw, foreignCa } = this.#links.get(memberSlot)?.link ?? {};
    if (!flaw) return null;
    const isAccepted = performance.now() - (this.#acceptedAtMs.get(memberSlot) ?? -Infinity) < ACCEPTED_FOR_MS;
    return {
      memberSlot,
      flaw,
      isOneSided: isAccepted || isLinkRefusalByPeer(flaw),
      ...(flaw === 'certificate' && { foreignCa }),
    };
  }

  async close(): Promise<void> {
    this.#isOpen = false;
    for (const { link } of this.#links.values()) link.close();
    await this.#server.close();
  }

  /** Only a member may report a later generation. Otherwise the key of a node removed long ago could stop the cluster. */
  #onHello(hello: HelloFrame): void {
    const { clusterId, nodeId } = hello;
    if (isLaterGeneration(this.#hello.clusterId, clusterId)) this.#options.onFormer?.(hello);
    const isMember = this.#wanted.some((peer) => peer.nodeId === nodeId);
    if (isMember && isLaterGeneration(clusterId, this.#hello.clusterId)) this.#options.onSuperseded(clusterId);
  }

  /** The address of the hello's sender, or a string with the reason to refuse it. */
  #recognize({ nodeId, memberSlot, address, peerPort, clusterId }: HelloFrame): MemberAddress | string {
    const { self } = this.#options;
    const known = this.#wanted.find((peer) => peer.nodeId === nodeId);
    if (known !== undefined) return known;
    if (memberSlot < 1) return `${memberSlot} is no member slot`;
    if (nodeId === self.nodeId) return `${nodeId} is this node itself`;
    const holder = [...this.#wanted, self].find((peer) => peer.memberSlot === memberSlot);
    if (holder !== undefined)
      return `member slot ${memberSlot} of cluster ${clusterId} is ${holder.nodeId}'s, not ${nodeId}'s`;
    if (!this.#strangers.has(memberSlot) && this.#strangers.size >= MAX_STRANGERS)
      return `${nodeId} is no member of cluster ${clusterId} that is known here, and ${MAX_STRANGERS} such are connected`;
    const stranger = { memberSlot, nodeId, name: `member-${memberSlot}`, address, peerPort, clientPort: peerPort };
    this.#strangers.set(memberSlot, stranger);
    this.#connect();
    return stranger;
  }

  #connect(): void {
    if (!this.#isOpen) return;
    const wanted = new Map<MemberSlot, PeerAddress>();
    for (const peer of [...this.#strangers.values(), ...this.#wanted])
      if (peer.memberSlot !== this.#options.self.memberSlot) wanted.set(peer.memberSlot, peer);
    for (const [member, { peer, link }] of this.#links) {
      const now = wanted.get(member);
      if (now?.nodeId === peer.nodeId && now.address === peer.address && now.peerPort === peer.peerPort) continue;
      link.close();
      this.#links.delete(member);
      if (link.isUp) this.#options.onLink(member, false);
    }
    for (const [member, peer] of wanted) {
      if (this.#links.has(member)) continue;
      const link = this.#linkTo(peer);
      this.#links.set(member, { peer, link });
      link.open();
    }
  }

  #linkTo(peer: PeerAddress): OutboundLink {
    const { tls, logger, onLink } = this.#options;
    const where = { peer: peer.name, address: peer.address, port: peer.peerPort };
    const isStranger = () => this.#strangers.get(peer.memberSlot)?.nodeId === peer.nodeId;
    const length = this.#lengths.get(peer.memberSlot) ?? new ReportedLogLength(this.#options.storage);
    this.#lengths.set(peer.memberSlot, length);
    return new OutboundLink({
      peer,
      hello: this.#hello,
      length,
      onHello: (hello) => this.#onHello(hello),
      flawOf: this.#options.flawOf,
      isAbandoned: this.#options.isAbandoned,
      tls,
      onUp: () => onLink(peer.memberSlot, true),
      onFlaw: (flaw, reason) => this.#options.onFlaw?.(peer.memberSlot, flaw, reason),
      onUnresolved: (error) => this.#options.onUnresolved?.(peer.memberSlot, error),
      onDown: (reason) => {
        logger.warn({ ...where, reason }, 'lost the connection to a peer');
        onLink(peer.memberSlot, false);
        if (isStranger()) this.#forget(peer.memberSlot);
      },
      onFailure: (reason) => {
        logger.warn({ ...where, reason }, 'cannot connect to a peer; retrying');
        this.#options.onConnectFailed?.(peer.memberSlot);
        if (isStranger()) this.#forget(peer.memberSlot);
      },
    });
  }

  /** A stranger that cannot be answered has to connect again. */
  #forget(member: MemberSlot): void {
    this.#strangers.delete(member);
    setImmediate(() => this.#connect());
  }
}
