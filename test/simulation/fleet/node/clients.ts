/**
 * Clients of a simulated cluster, with their own record: which writes were acknowledged, when nobody served them, and
 * who believed to hold the lock. They know every node that runs, of any generation, as a stale list of endpoints would.
 */
import { LeaseRenewalBatcher } from '../../../../cluster-node/server/api/backend/lease-renewals.ts';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import { Compare_CompareTarget, PutRequest, TxnRequest } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { KvOperation } from '../../../../cluster-node/kv/command.ts';
import type { Location } from './machine.ts';
import { reaches } from './network.ts';
import type { SimulatedNodes } from './nodes.ts';
import type { NodeProcess } from './process.ts';

const CALL_MS = 2000;
const LOCK_KEY = Buffer.from('lock');
const RELEASE_CHANCE = 0.3;

export interface AcknowledgedWrite {
  /** Written once, with itself as its value. */
  readonly key: string;
  readonly calledAtMs: number;
  readonly atMs: number;
  readonly revision: number;
  readonly generationId: string;
  readonly generation: number;
  readonly nodeId: string;
  readonly host: string;
}

/** From the first failed call of a writer to its next acknowledged one. `toMs` null: it lasts. */
export interface Outage {
  readonly client: string;
  readonly fromMs: number;
  toMs: number | null;
}

/** As the holder sees it: until it releases the lock, learns of its loss, or its lease may have ended. */
export interface LockHold {
  readonly client: string;
  /** The generation that has last confirmed it, and when. */
  generationId: string;
  confirmedAtMs: number;
  readonly fromMs: number;
  toMs: number;
}

export interface ClientOptions {
  /** Default: reachable, in zone 0. */
  readonly location?: Location;
  /** The mean time between two calls. */
  readonly everyMs: number;
  readonly isOver?: () => boolean;
  /** The nodes that it calls. Default: those of the cluster. */
  readonly uses?: (process: NodeProcess) => boolean;
}

/** A client stays with one node until a call fails. */
interface Session {
  readonly name: string;
  readonly location: Location;
  readonly uses: (process: NodeProcess) => boolean;
  process: NodeProcess | null;
  turn: number;
}

/** Times are the scheduler's. */
export class Clients {
  readonly acknowledged: AcknowledgedWrite[] = [];
  readonly outages: Outage[] = [];
  readonly lockHolds: LockHold[] = [];
  /** Meanwhile they begin no call. */
  areIdle = false;
  readonly #nodes: SimulatedNodes;
  readonly #clusterName: string;
  #sessions = 0;
  #leases = 0;
  #isStopped = false;

  constructor(nodes: SimulatedNodes, clusterName: string) {
    this.#nodes = nodes;
    this.#clusterName = clusterName;
  }

  /** Calls that are under way still end, and are recorded. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Ends an idle time with a write. */
  wake(): void {
    let writes = 0;
    if (this.areIdle) this.addWriter({ everyMs: 1, isOver: () => writes++ > 0 });
    this.areIdle = false;
  }

  /** The acknowledged writes that this node has not applied. */
  missingAt(process: NodeProcess): AcknowledgedWrite[] {
    return this.acknowledged.filter(({ key }) => process.valueOf(key) !== key);
  }

  /** Two clients that believed at one time to hold the lock. null: there were none. */
  doubleHold(isExcused = (_earlier: LockHold, _later: LockHold) => false): [LockHold, LockHold] | null {
    for (const [at, later] of this.lockHolds.entries()) {
      const overlaps = (one: LockHold) => one.toMs > later.fromMs && !isExcused(one, later);
      const earlier = this.lockHolds.slice(0, at).find(overlaps);
      if (earlier) return [earlier, later];
    }
    return null;
  }

  addWriter(options: ClientOptions): void {
    const { scheduler } = this.#nodes.world;
    let count = 0;
    let outage: Outage | null = null;
    this.#repeat('writer', options, async (session) => {
      const key = `${session.name}/${++count}`;
      const calledAtMs = scheduler.nowMs;
      const request = PutRequest.fromPartial({ key: Buffer.from(key), value: Buffer.from(key) });
      const result = await this.#propose(session, { kind: 'put', request });
      if (result?.kind !== 'put' || session.process === null) {
        if (outage === null) this.outages.push((outage = { client: session.name, fromMs: calledAtMs, toMs: null }));
        return;
      }
      const { node, generation, machine } = session.process;
      const where = { generationId: node.generationId, generation, nodeId: node.self.nodeId, host: machine.name };
      const revision = Number(result.response.header?.revision);
      this.acknowledged.push({ key, calledAtMs, atMs: scheduler.nowMs, revision, ...where });
      if (outage !== null) outage.toMs = scheduler.nowMs;
      outage = null;
    });
  }

  /** Competes for one lock as etcd's sessions do: with one lease for all its turns, which it only renews while it holds. */
  addLocker({ leaseSeconds, ...options }: ClientOptions & { readonly leaseSeconds: number }): void {
    const { scheduler, random } = this.#nodes.world;
    let lease: bigint | null = null;
    let hold: LockHold | null = null;
    this.#repeat('locker', options, async (session) => {
      const toMs = scheduler.nowMs + leaseSeconds * 1000;
      const ID = (lease ??= await this.#grant(session, leaseSeconds));
      if (ID === null) return;
      const renewal = await this.#call(session, ({ deps }) => new LeaseRenewalBatcher(deps.port).renew(ID));
      if (renewal === null) return;
      if (hold !== null && hold.toMs <= scheduler.nowMs) hold = null;
      if (renewal.seconds === null) {
        if (hold !== null) hold.toMs = scheduler.nowMs;
        lease = null;
      } else if (hold === null) {
        const generationId = await this.#takeLock(session, ID);
        const { nowMs } = scheduler;
        if (generationId === null || toMs <= nowMs) return;
        this.lockHolds.push((hold = { client: session.name, generationId, confirmedAtMs: nowMs, fromMs: nowMs, toMs }));
      } else if (random.chance(RELEASE_CHANCE)) {
        hold.toMs = scheduler.nowMs;
        // A release that may still happen would end the next turn.
        if (!(await this.#release(session, ID))) lease = null;
      } else
        Object.assign(hold, { toMs, generationId: session.process?.node.generationId, confirmedAtMs: scheduler.nowMs });
    });
  }

  async #grant(session: Session, seconds: number): Promise<bigint | null> {
    const ID = BigInt(++this.#leases);
    const grant = await this.#propose(session, { kind: 'leaseGrant', request: { ID, TTL: BigInt(seconds) } });
    return grant?.kind === 'leaseGrant' ? ID : null;
  }

  /** Returns the id of the generation that has given the lock. null: another client has it, or a call has failed. */
  async #takeLock(session: Session, lease: bigint): Promise<string | null> {
    // Looking first keeps the log short. The transaction decides.
    const seen = await this.#call(session, async (process) => process.valueOf(LOCK_KEY.toString()));
    if (seen !== null && seen !== `${lease}`) return null;
    const request = TxnRequest.fromPartial({
      compare: [seen === null ? { key: LOCK_KEY, targetUnion: { $case: 'version', value: 0n } } : isHeldBy(lease)],
      success: [{ request: { $case: 'requestPut', value: { key: LOCK_KEY, value: Buffer.from(`${lease}`), lease } } }],
    });
    const result = await this.#propose(session, { kind: 'txn', request });
    return result?.kind === 'txn' && result.response.succeeded ? (session.process?.node.generationId ?? null) : null;
  }

  async #release(session: Session, lease: bigint): Promise<boolean> {
    const request = TxnRequest.fromPartial({
      compare: [isHeldBy(lease)],
      success: [{ request: { $case: 'requestDeleteRange', value: { key: LOCK_KEY } } }],
    });
    return (await this.#propose(session, { kind: 'txn', request }))?.kind === 'txn';
  }

  #repeat(
    role: string,
    { everyMs, isOver, location = { isReachable: true }, ...options }: ClientOptions,
    round: (session: Session) => Promise<void>,
  ): void {
    const { scheduler, random } = this.#nodes.world;
    const { uses = ({ node }) => node.config.clusterName === this.#clusterName } = options;
    const session = { name: `${role}-${++this.#sessions}`, location, uses, process: null, turn: this.#sessions };
    const pause = () =>
      scheduler.after(random.between(0.5, 1.5) * everyMs, () => {
        if (!this.#isStopped && !isOver?.()) void (this.areIdle ? pause() : round(session).then(pause));
      });
    pause();
  }

  #propose(session: Session, operation: KvOperation) {
    return this.#call(session, ({ deps }) => deps.port.propose(operation, CALL_MS));
  }

  /** Tries the next node after one that has certainly done nothing. null: no node has answered. */
  async #call<T>(session: Session, ask: (process: NodeProcess) => Promise<T>): Promise<T | null> {
    // The client port of a standby or a frozen cluster turns clients away.
    const isUsable = (one: NodeProcess) =>
      one.isAlive &&
      session.uses(one) &&
      reaches(session.location, one.machine) &&
      !one.deps.port.machine.admin.isClosed &&
      !one.deps.port.isFreezing;
    const known = this.#nodes.running().filter(isUsable);
    for (let tries = 0; tries < known.length; tries++) {
      const process = (session.process ??= known[session.turn++ % known.length] as NodeProcess);
      try {
        if (!isUsable(process)) throw new NodeUnavailableError('stopping', false);
        const answer = await ask(process);
        process.servedAtMs = performance.now();
        if (reaches(session.location, process.machine)) return answer;
        throw new NodeUnavailableError('timeout', true);
      } catch (error) {
        if (!(error instanceof NodeUnavailableError)) throw error;
        session.process = null;
        if (error.mayHaveHappened) return null;
      }
    }
    return null;
  }
}

function isHeldBy(lease: bigint) {
  return { key: LOCK_KEY, target: Compare_CompareTarget.LEASE, targetUnion: { $case: 'lease', value: lease } } as const;
}
