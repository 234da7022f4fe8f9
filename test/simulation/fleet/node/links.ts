/**
 * A simulated node's connections to its peers, by the rules of peer/transport.ts: one for each ordered pair, and only
 * if address, certificates, cluster, generation and disk fit. Messages travel as values.
 */
import { posix } from 'node:path';
import type { Configuration } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { isLaterGeneration } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { MemberCall } from '../../../../cluster-node/shared/contract/calls/member-call.ts';
import type { PeerMessage } from '../../../../cluster-node/shared/contract/cluster/peer.ts';
import { OWN_PEER_RELEASE } from '../../../../cluster-node/shared/contract/cluster/peer-release.ts';
import type { PeerAddress } from '../../../../cluster-node/server/peer/outbound-link.ts';
import { nodeLayout } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { AlarmRegistry } from '../../../../cluster-node/server/events/alarms.ts';
import { FormerQuorumDetector } from '../../../../cluster-node/server/members/former-quorum.ts';
import type { NodeMembership } from '../../../../cluster-node/server/members/membership.ts';
import type { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import type { KnownPeerDisk } from '../../../../cluster-node/storage/notes.ts';
import { type Tls, tlsErrorOf } from './certificates.ts';
import type { Installed } from './data-folder.ts';
import { KnownDisks } from './known-disks.ts';
import { type Machine, textAt } from './machine.ts';
import { type Listener, type Network, reaches } from './network.ts';
import type { Revocations } from './revocations.ts';

const RETRY_MS = 1000;
/** A real node's retry delay starts at 20 ms and doubles, so it tries about five times within this time. */
const QUICK_RETRIES_MS = 700;
const SILENCE_MS = 2000;

export interface Peer extends Listener {
  readonly links: Links;
  readonly revocations: Revocations;
  /** The newest snapshot file. */
  readonly snapshotBytes: Buffer | null;
}

interface LinksDeps {
  readonly scheduler: VirtualTimeScheduler;
  readonly network: Network<Peer>;
  readonly machine: Machine;
  readonly node: Installed;
  readonly membership: NodeMembership;
  readonly alarms: AlarmRegistry;
  /** The same for every message that this node sends, so that they keep their order. */
  readonly delayMs: number;
  readonly tls: () => Tls;
  readonly disk: () => KnownPeerDisk;
  readonly hasServed: () => boolean;
  readonly onLink: (member: number, isUp: boolean) => void;
  readonly onMessage: (from: number, message: PeerMessage) => void;
  readonly onCall: (from: number, call: MemberCall) => void;
  readonly onSuperseded: (generationId: string) => void;
}

interface Link {
  readonly peer: PeerAddress;
  to: Peer | null;
  retryAtMs: number;
  heardAtMs: number;
  queued: (PeerMessage | MemberCall)[];
}

export class Links {
  readonly #deps: LinksDeps;
  readonly #former: FormerQuorumDetector;
  readonly #disks: KnownDisks;
  readonly #links = new Map<number, Link>();
  readonly #strangers = new Map<number, PeerAddress>();
  #wanted: readonly PeerAddress[] = [];
  /** `vanished`: its host has lost power, so the peers hear nothing of the end. */
  #state: 'open' | 'closed' | 'vanished' = 'open';

  constructor(deps: LinksDeps) {
    this.#deps = deps;
    const { config, files, firstStartPath } = deps.node;
    const path = posix.join(posix.dirname(firstStartPath), nodeLayout.formerQuorum);
    this.#former = new FormerQuorumDetector(config, {
      readSync: () => textAt(files, path),
      write: (id) => files.write(path, id),
    });
    this.#disks = new KnownDisks(deps.node);
    this.#reach();
  }

  get isOvertaken(): boolean {
    return this.#former.hasReturned && !this.#deps.hasServed();
  }

  releaseOf() {
    return OWN_PEER_RELEASE;
  }

  /** Only etcd's own calls for members give such addresses, and the engine makes none of them. */
  expectAt(): void {}

  isConnected(member: number): boolean {
    return member === this.#deps.node.self.memberSlot || (this.#links.get(member)?.to ?? null) !== null;
  }

  /** null: there is no way to the member now. */
  peerOf(member: number): Peer | null {
    const to = this.#links.get(member)?.to;
    return to && this.#carries(to) ? to : null;
  }

  send(to: number, message: PeerMessage | MemberCall): void {
    const link = this.#links.get(to);
    if (link?.to) link.queued.push(message);
  }

  sendCall(to: number, call: MemberCall): void {
    // This report only saves decision notices, so simulated nodes do without it.
    if ('hasLocalReaders' in call) return;
    this.send(to, call);
    this.flush();
  }

  flush(): void {
    const { scheduler, delayMs, node } = this.#deps;
    for (const link of this.#links.values()) {
      const { to, queued } = link;
      if (queued.length === 0) continue;
      link.queued = [];
      if (to && this.#carries(to)) scheduler.after(delayMs, () => to.links.#receive(node.self.memberSlot, queued));
    }
  }

  onConfiguration(configuration: Configuration, fromSlot: number): void {
    const { membership, alarms } = this.#deps;
    membership.change({ configuration, fromSlot }, performance.now());
    for (const memberSlot of this.#disks.keep(membership.slots))
      for (const kind of ['peerDisk', 'peerLog'] as const)
        alarms.clear({ kind, memberSlot, text: `${membership.nameOf(memberSlot)} is no longer a member` });
    this.#reach();
  }

  tick(nowMs: number): void {
    for (const [member, link] of this.#links) {
      const { to, heardAtMs } = link;
      if (this.#state !== 'open') return;
      if (to === null) {
        const isDue = nowMs >= link.retryAtMs;
        if (isDue) link.retryAtMs = nowMs + RETRY_MS;
        if (isDue || nowMs - heardAtMs < QUICK_RETRIES_MS) this.#connect(link, nowMs);
      } else if (this.#carries(to)) link.heardAtMs = nowMs;
      else if (
        nowMs - heardAtMs > SILENCE_MS ||
        (to.links.#state === 'closed' && reaches(this.#deps.machine, to.machine))
      ) {
        link.to = null;
        this.#deps.onLink(member, false);
      }
    }
  }

  close(how: 'stopped' | 'killed' | 'vanished'): void {
    if (how === 'stopped') {
      for (const [member, { to }] of this.#links) if (to) this.#checkDisk(member, to.links);
      this.#disks.save();
    }
    this.#state = how === 'vanished' ? how : 'closed';
  }

  #carries(to: Peer): boolean {
    return this.#state === 'open' && to.links.#state === 'open' && reaches(this.#deps.machine, to.machine);
  }

  #receive(from: number, messages: Link['queued']): void {
    const { onMessage, onCall, membership } = this.#deps;
    if (this.#state !== 'open') return;
    for (const message of messages)
      if ('kind' in message) onMessage(from, message);
      else if ('formerQuorum' in message) this.#former.noteReturn();
      else if (membership.slots.includes(from)) onCall(from, message);
  }

  #reach(): void {
    const { membership, node, onLink } = this.#deps;
    this.#wanted = membership.reachable(performance.now());
    const wanted = new Map([...this.#strangers.values(), ...this.#wanted].map((peer) => [peer.memberSlot, peer]));
    wanted.delete(node.self.memberSlot);
    for (const [member, { peer, to }] of this.#links) {
      const now = wanted.get(member);
      if (now?.nodeId === peer.nodeId && now.address === peer.address && now.peerPort === peer.peerPort) continue;
      this.#links.delete(member);
      if (to) onLink(member, false);
    }
    for (const [member, peer] of wanted)
      if (!this.#links.has(member)) this.#links.set(member, { peer, to: null, retryAtMs: 0, heardAtMs: 0, queued: [] });
  }

  #connect(link: Link, nowMs: number): void {
    const { network, machine, onLink } = this.#deps;
    const { peer } = link;
    for (const { address, peerPort: port } of peer.before ? [peer, peer.before] : [peer]) {
      const found = network.connect(machine, 'peer', { address, port });
      if (typeof found === 'string' || !this.#greets(found.links, peer)) continue;
      link.to = found;
      link.heardAtMs = nowMs;
      this.#tellIfOvertaken([peer.memberSlot]);
      return onLink(peer.memberSlot, true);
    }
    if (this.#strangers.delete(peer.memberSlot)) this.#reach();
  }

  /** TLS, then the hellos in both directions. */
  #greets(other: Links, { nodeId, memberSlot }: PeerAddress): boolean {
    const [own, theirs] = [this.#deps, other.#deps];
    if (theirs.node.self.nodeId !== nodeId) return false;
    if (tlsErrorOf(theirs.tls().cert, own.tls().ca) ?? tlsErrorOf(own.tls().cert, theirs.tls().ca)) return false;
    other.#hear(own.node);
    // Until the later generation has served, it does not tell a former member to stand down.
    if (isLaterGeneration(theirs.node.generationId, own.node.generationId) && theirs.hasServed())
      this.#hear(theirs.node);
    if (theirs.node.generationId !== own.node.generationId || !other.#admits(this)) return false;
    return theirs.node.self.memberSlot === memberSlot && this.#checkDisk(memberSlot, other);
  }

  #hear({ generationId, self: { nodeId } }: Installed): void {
    const { node, onSuperseded } = this.#deps;
    if (isLaterGeneration(node.generationId, generationId)) {
      this.#former.hear({ nodeId, clusterId: generationId }, performance.now());
      this.#tellIfOvertaken([...this.#links.keys()]);
    }
    const isMember = this.#wanted.some((peer) => peer.nodeId === nodeId);
    if (isMember && isLaterGeneration(generationId, node.generationId)) onSuperseded(generationId);
  }

  #tellIfOvertaken(members: readonly number[]): void {
    if (this.isOvertaken) for (const member of members) this.sendCall(member, { formerQuorum: true });
  }

  #admits(other: Links): boolean {
    const { node, membership } = this.#deps;
    const caller = other.#deps.node.self;
    const known = this.#wanted.find(({ nodeId }) => nodeId === caller.nodeId);
    const isSlotTaken = [...this.#wanted, node.self].some(({ memberSlot }) => memberSlot === caller.memberSlot);
    if (known ? known.memberSlot !== caller.memberSlot : isSlotTaken) return false;
    if (!this.#checkDisk(caller.memberSlot, other)) return false;
    if (!known) this.#strangers.set(caller.memberSlot, caller);
    if (membership.isAt(caller.nodeId, caller) || !known) this.#reach();
    const back = this.#links.get(caller.memberSlot);
    if (back) back.retryAtMs = 0;
    return true;
  }

  #checkDisk(memberSlot: number, other: Links): boolean {
    const { membership, alarms } = this.#deps;
    if (!membership.slots.includes(memberSlot)) return true;
    const name = membership.nameOf(memberSlot);
    const flaw = this.#disks.meet(memberSlot, other.#deps.disk());
    if (flaw !== null) alarms.raise({ kind: flaw, memberSlot, text: `${name} has lost what it promised` });
    else
      for (const kind of ['peerDisk', 'peerLog'] as const) alarms.clear({ kind, memberSlot, text: `${name} is back` });
    return flaw === null;
  }
}
