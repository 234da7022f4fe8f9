/**
 * A node that has lost a peer link fetches that member's report from its client port. So it learns that only the link is
 * cut, that the others still serve, or that one of them has reported the outage already. A node that cannot start has no peer
 * links at all, so it sends its exit notice to the client ports.
 */
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import { startConnectTimeout } from '../../shared/basics/name-lookup.ts';
import { clientAddressOf } from '../../shared/contract/cluster/node-addresses.ts';
import { VITALS_ALPN_PROTOCOL } from '../../shared/contract/clients/probes.ts';
import { parseCertificates, isSignedByAny } from '../../server/net/current-tls.ts';
import { peerNodeIds } from '../../server/peer/identity.ts';
import type { LoadedNodeConfig } from '../../server/startup/load-config.ts';
import { probeConnector } from '../../server/clients/port-probes.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import type { NodeExitDetails } from '../../shared/contract/common/error-kinds.ts';
import { formatExitNotice } from './exit-notice.ts';

const WITHIN_MS = 2500;
const MAX_CHARACTERS = 65_536;
/** A node that cannot start waits this long for its peers to take the notice. */
const NOTICE_WITHIN_MS = 1000;

interface Membership {
  readonly members: readonly MemberAddress[];
}

/** Never rejects. */
export async function announceFailedStart(loaded: LoadedNodeConfig, exit: NodeExitDetails): Promise<void> {
  const peers = new Map(loaded.contacts.map((member) => [member.nodeId, member]));
  peers.delete(loaded.self.nodeId);
  const channel = new FallbackVitalsChannel({ loaded, membership: { members: [] } });
  const sent = Array.from(peers.values(), (peer) => channel.tell(peer, formatExitNotice(exit)));
  await Promise.race([Promise.allSettled(sent), sleep(NOTICE_WITHIN_MS)]);
}

export class FallbackVitalsChannel {
  readonly #loaded: LoadedNodeConfig;
  readonly #membership: Membership;
  readonly #connect: ReturnType<typeof probeConnector>;
  readonly #asking = new Set<number>();

  constructor({ loaded, membership }: { loaded: LoadedNodeConfig; membership: Membership }) {
    this.#loaded = loaded;
    this.#membership = membership;
    this.#connect = probeConnector(loaded, VITALS_ALPN_PROTOCOL);
  }

  /** Only members get an answer, because reports name clients and receivers. */
  answer(socket: TLSSocket, gossip: string | null, onGossip: (from: number, gossip: string) => void): void {
    const shown = socket.getPeerX509Certificate();
    const isOfCluster = shown !== undefined && isSignedByAny(shown, parseCertificates(this.#loaded.peerTls.ca));
    const member = isOfCluster && this.#membership.members.find(({ nodeId }) => peerNodeIds(socket).includes(nodeId));
    socket.on('error', () => undefined).resume();
    if (member) this.#receive(socket, member, (text) => onGossip(member.memberSlot, text));
    socket.end(member && gossip !== null ? `${this.#senderLine(this.#loaded.self.nodeId)}${gossip}` : '');
  }

  /** A member that does not answer gives no report and no error. */
  ask(memberSlot: number, onGossip: (gossip: string) => void): void {
    const member = this.#membership.members.find((one) => one.memberSlot === memberSlot);
    if (member === undefined || this.#loaded.clientTls === null || this.#asking.has(memberSlot)) return;
    this.#asking.add(memberSlot);
    const socket = this.#connect({ address: clientAddressOf(member), clientPort: member.clientPort });
    const deadline = startConnectTimeout(socket, WITHIN_MS, () => socket.destroy());
    this.#receive(socket, member, onGossip);
    socket.on('error', () => undefined);
    socket.on('close', () => {
      deadline.stop();
      this.#asking.delete(memberSlot);
    });
  }

  /** Resolves when the member has closed the connection, or cannot be reached. */
  async tell(member: MemberAddress, gossip: string): Promise<void> {
    if (this.#loaded.clientTls === null) return;
    const socket = this.#connect({ address: clientAddressOf(member), clientPort: member.clientPort });
    socket.on('error', () => undefined).resume();
    socket.end(`${this.#senderLine(this.#loaded.self.nodeId)}${gossip}`);
    await new Promise((resolve) => socket.once('close', resolve));
  }

  #receive(socket: Socket, from: MemberAddress, onGossip: (gossip: string) => void): void {
    const sender = this.#senderLine(from.nodeId);
    let text = '';
    socket.setEncoding('utf8');
    socket.on('data', (chunk: string) => (text += chunk).length > MAX_CHARACTERS && socket.destroy());
    socket.on('end', () => text.startsWith(sender) && onGossip(text.slice(sender.length)));
  }

  /** Nodes of different generations must not accept each other's reports. */
  #senderLine(nodeId: string): string {
    return `${nodeId} ${this.#loaded.config.generation?.startedAtUnixMs ?? 0}\n`;
  }
}
