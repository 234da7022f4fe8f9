/**
 * The members as far as this node knows: the configuration in force, and name and address of every node that it has
 * learned of. Nothing is decided here; configurations come from the log.
 */
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import {
  type Configuration,
  decodeConfiguration,
  isConfigurationValue,
  type Member,
  votersOf,
} from '../../shared/contract/cluster/configuration.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import type { PeerAddress } from '../peer/outbound-link.ts';

/** How long this node stays connected to a removed member, which may not know yet that it was removed. */
const REMOVED_GRACE_MS = 10 * 60 * 1000;

type Endpoint = Pick<MemberAddress, 'address' | 'peerPort'>;

export class NodeMembership {
  #configuration: Configuration;
  #fromSlot: Slot = 1;
  readonly #known = new Map<MemberSlot, MemberAddress>();
  /** When members were removed, monotonic milliseconds. */
  readonly #removedAtMs = new Map<MemberSlot, number>();
  /** Current addresses by node id. The log has the address with which a node joined. */
  readonly #places = new Map<string, Endpoint>();
  /** Current client addresses by node id. Only the configuration file can supply a newer address than the log has. */
  readonly #forClients = new Map<string, Pick<MemberAddress, 'clientAddress'>>();

  /**
   * `named`: the addresses in the configuration file, used when the node's own knowledge of the cluster is outdated.
   * `contacts`: those among them that are newer than the addresses in the log.
   */
  constructor(
    configuration: Configuration,
    { named, contacts }: { named: readonly MemberAddress[]; contacts: readonly MemberAddress[] },
  ) {
    this.#configuration = configuration;
    for (const address of [...named, ...configuration.members]) this.#known.set(address.memberSlot, address);
    for (const { nodeId, address, peerPort, clientAddress } of contacts) {
      this.#places.set(nodeId, { address, peerPort });
      this.#forClients.set(nodeId, { clientAddress });
    }
  }

  get configuration(): Configuration {
    return this.#configuration;
  }

  /**
   * The configuration is in force from this slot on. Except for the first configuration, it may have begun earlier than
   * this node knows.
   */
  get fromSlot(): Slot {
    return this.#fromSlot;
  }

  /** Ordered by member slot, ascending, each with its current address. */
  get members(): readonly Member[] {
    return this.#configuration.members.map((member) => ({
      ...member,
      ...this.#places.get(member.nodeId),
      ...this.#forClients.get(member.nodeId),
    }));
  }

  get voters(): readonly MemberSlot[] {
    return votersOf(this.#configuration);
  }

  get slots(): readonly MemberSlot[] {
    return this.#configuration.members.map(({ memberSlot }) => memberSlot);
  }

  /** See the `fromSlot` property for the meaning of that argument. */
  change({ configuration, fromSlot }: { configuration: Configuration; fromSlot: Slot }, nowMs: number): void {
    if (configuration.configId !== this.#configuration.configId) this.#fromSlot = fromSlot;
    this.#configuration = configuration;
    for (const address of configuration.members) {
      // A removed node may return under a new member slot; the old slot stays unused.
      for (const [slot, known] of this.#known)
        if (known.nodeId === address.nodeId && slot !== address.memberSlot) this.#known.delete(slot);
      this.#known.set(address.memberSlot, address);
    }
    for (const slot of this.#known.keys())
      if (this.slots.includes(slot)) this.#removedAtMs.delete(slot);
      else if (!this.#removedAtMs.has(slot)) this.#removedAtMs.set(slot, nowMs);
  }

  /** All nodes to stay connected to: members, contacts, and recently removed members. */
  reachable(nowMs: number): readonly PeerAddress[] {
    const isSpokenTo = ({ memberSlot }: MemberAddress) => {
      const removedAtMs = this.#removedAtMs.get(memberSlot);
      return removedAtMs === undefined || nowMs - removedAtMs < REMOVED_GRACE_MS;
    };
    return [...this.#known.values()].filter(isSpokenTo).map((member) => {
      const place = this.#places.get(member.nodeId);
      return place === undefined ? member : { ...member, ...place, before: member };
    });
  }

  /** Notes the address that a member reports for itself. False: it was known already. */
  isAt(nodeId: string, { address, peerPort }: Endpoint): boolean {
    const known = [...this.#known.values()].find((member) => member.nodeId === nodeId);
    const before = this.#places.get(nodeId) ?? known;
    if (before === undefined || (before.address === address && before.peerPort === peerPort)) return false;
    this.#places.set(nodeId, { address, peerPort });
    return true;
  }

  nameOf(member: MemberSlot): string {
    return this.#known.get(member)?.name ?? `member ${member}`;
  }
}

/** The configuration in force after a decided value. Only a direct successor takes effect, since a stop entry may be proposed twice. */
export function configurationAfter(current: Configuration, value: Uint8Array): Configuration {
  if (!isConfigurationValue(value)) return current;
  const next = decodeConfiguration(value);
  return next.configId === current.configId + 1 ? next : current;
}
