/**
 * A node that has lost a peer link fetches that member's report from its client port. So it learns that only the link is
 * cut, that the others still serve, or that one of them has reported the outage already.
 */
import type { TLSSocket } from 'node:tls';
import { startConnectTimeout } from '../../shared/basics/name-lookup.ts';
import { clientAddressOf } from '../../shared/contract/cluster/node-addresses.ts';
import { VITALS_ALPN_PROTOCOL } from '../../shared/contract/clients/probes.ts';
import { parseCertificates, isSignedByAny } from '../../server/net/current-tls.ts';
import { peerNodeIds } from '../../server/peer/identity.ts';
import type { LoadedNodeConfig } from '../../server/startup/load-config.ts';
import { probeConnector } from '../../server/clients/port-probes.ts';
import type { NodeMembership } from '../../server/members/membership.ts';

const WITHIN_MS = 2500;
const MAX_CHARACTERS = 65_536;

export class FallbackVitalsChannel {
  readonly #loaded: LoadedNodeConfig;
  readonly #membership: Pick<NodeMembership, 'members'>;
  readonly #connect: ReturnType<typeof probeConnector>;
  readonly #asking = new Set<number>();

  constructor({ loaded, membership }: { loaded: LoadedNodeConfig; membership: Pick<NodeMembership, 'members'> }) {
    this.#loaded = loaded;
    this.#membership = membership;
    this.#connect = probeConnector(loaded, VITALS_ALPN_PROTOCOL);
  }

  /** Only members get an answer, because reports name clients and receivers. */
  answer(socket: TLSSocket, gossip: string | null): void {
    const shown = socket.getPeerX509Certificate();
    const isOfCluster = shown !== undefined && isSignedByAny(shown, parseCertificates(this.#loaded.peerTls.ca));
    const isMember = isOfCluster && this.#membership.members.some(({ nodeId }) => peerNodeIds(socket).includes(nodeId));
    socket.on('error', () => undefined).resume();
    socket.end(isMember && gossip !== null ? `${this.#senderLine(this.#loaded.self.nodeId)}${gossip}` : '');
  }

  /** A member that does not answer gives no report and no error. */
  ask(memberSlot: number, onGossip: (gossip: string) => void): void {
    const member = this.#membership.members.find((one) => one.memberSlot === memberSlot);
    if (member === undefined || this.#loaded.clientTls === null || this.#asking.has(memberSlot)) return;
    this.#asking.add(memberSlot);
    const socket = this.#connect({ address: clientAddressOf(member), clientPort: member.clientPort });
    const deadline = startConnectTimeout(socket, WITHIN_MS, () => socket.destroy());
    const sender = this.#senderLine(member.nodeId);
    let text = '';
    socket.setEncoding('utf8');
    socket.on('data', (chunk: string) => (text += chunk).length > MAX_CHARACTERS && socket.destroy());
    socket.on('end', () => text.startsWith(sender) && onGossip(text.slice(sender.length)));
    socket.on('error', () => undefined);
    socket.on('close', () => {
      deadline.stop();
      this.#asking.delete(memberSlot);
    });
  }

  /** Nodes of different generations must not accept each other's reports. */
  #senderLine(nodeId: string): string {
    return `${nodeId} ${this.#loaded.config.generation?.startedAtUnixMs ?? 0}\n`;
  }
}
