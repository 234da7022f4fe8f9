/** A node that got leases from a snapshot asks the other members who granted them. */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { LeaseGrantorCall } from '../../shared/contract/cluster/lease-grantors.ts';
import { applyGrantorPage, grantorPageOf, leasePages } from '../../kv/grantor-pages.ts';
import type { ClientApiBackend } from '../api/backend/backend.ts';

const PAGE_INTERVAL_MS = 100;
/** The pause between two passes doubles, because a grantor may be unknown to every node. */
const PAUSE_MS = { first: 1000, longest: 600_000 };

type Port = Pick<ClientApiBackend, 'machine' | 'self' | 'members' | 'isConnected'>;
type Send = (to: MemberSlot, call: LeaseGrantorCall) => void;

export class LeaseGrantorExchange {
  readonly #port: Port;
  readonly #send: Send;
  #search: { machine: Port['machine']; pages: ReturnType<typeof leasePages>; dueAtMs: number; pauseMs: number } | null =
    null;

  constructor(port: Port, send: Send) {
    this.#port = port;
    this.#send = send;
  }

  /** Call this often; `nowMs` is monotonic. */
  tick(nowMs: number): void {
    const { machine } = this.#port;
    if (this.#search?.machine !== machine)
      this.#search = { machine, pages: leasePages(machine), dueAtMs: nowMs, pauseMs: PAUSE_MS.first };
    const search = this.#search;
    if (nowMs < search.dueAtMs || !machine.leases.grantors.has(null)) return;
    const peers = this.#peers();
    if (peers.length === 0) return;
    const page = search.pages.next();
    search.dueAtMs = nowMs + (page.done ? search.pauseMs : PAGE_INTERVAL_MS);
    if (page.done) {
      search.pages = leasePages(machine);
      search.pauseMs = Math.min(2 * search.pauseMs, PAUSE_MS.longest);
      return;
    }
    const ids = page.value.filter(({ grantor }) => grantor.author === null).map(({ id }) => String(id));
    if (ids.length > 0) for (const peer of peers) this.#send(peer, ids);
  }

  hear(from: MemberSlot, call: LeaseGrantorCall): void {
    const { machine } = this.#port;
    if (!Array.isArray(call)) return applyGrantorPage(machine, call);
    const leases = call.flatMap((id) => machine.leases.get(BigInt(id)) ?? []);
    const page = grantorPageOf(machine, leases);
    if (page.grantors.length > 0) this.#send(from, page);
  }

  #peers(): MemberSlot[] {
    const port = this.#port;
    return port.members
      .map(({ memberSlot }) => memberSlot)
      .filter((member) => member !== port.self.memberSlot && port.isConnected(member));
  }
}
