/**
 * Takes and releases the cluster's lock for maintenance or a planned stop. A node has the lock once a majority of the
 * voters, itself not counted, has granted it on disk. Each voter grants one lock at a time, so two nodes never have it
 * together. The same majority proves that it works, and is the quorum that remains.
 *
 * The lock is not in the log: clients never see it, and a full quota does not block it.
 */
import { type Configuration, type Member, majorityOf } from '../../shared/contract/cluster/configuration.ts';
import type {
  MaintenanceLock,
  MaintenanceLockMessage,
  MaintenanceLockRefusal,
  MaintenanceLockResult,
  MaintenanceLockRequest,
} from '../../shared/contract/services/maintenance.ts';
import type { MaintenanceLockFile } from './lock-file.ts';
import {
  type MaintenanceLockReplies,
  maintenanceLockRefusalOf,
  describeNotInSync,
  heldMaintenanceLocksIn,
} from './lock-rules.ts';

type Ask = Extract<MaintenanceLockMessage, { kind: 'ask' }>;
type Answer = Extract<MaintenanceLockMessage, { kind: 'answer' }>;
/** Ends the wait for further answers. */
type IsEnough = (answers: MaintenanceLockReplies) => boolean;

export interface MaintenanceLockManagerDeps {
  readonly cluster: string;
  readonly self: Pick<Member, 'memberSlot' | 'nodeId'>;
  readonly note: MaintenanceLockFile;
  readonly configuration: () => Configuration;
  readonly isConnected: (member: number) => boolean;
  readonly send: (to: number, message: MaintenanceLockMessage) => void;
  /** Why this node does not count as working, in words that follow its name. null: it votes and has caught up. */
  readonly obstacle: (isStop: boolean) => Promise<string | null>;
  /** The leader's member slot; 0: none. */
  readonly leader: () => number;
  readonly stepDown: () => void;
  readonly newId: () => string;
}

export const MAINTENANCE_REPLY_TIMEOUT_MS = 3000;
const TELL_MS = 1000;
/** A lock with less time left is not reported to peers. Otherwise nodes would keep it alive by reporting it to each other. */
const MIN_REPORTED_MS = 5000;
/** Each hand-over delays writes, even if it fails. */
const STEP_DOWN_AGAIN_MS = 10_000;
const LEADER_POLLS = 50;
const LEADER_POLL_MS = 100;

export class MaintenanceLockManager {
  readonly #deps: MaintenanceLockManagerDeps;
  readonly #asked = new Map<string, (from: number, answer: Answer) => void>();
  #isBusy = false;
  #reportedAtMs = -Infinity;
  #steppedDownAtMs = -Infinity;

  constructor(deps: MaintenanceLockManagerDeps) {
    this.#deps = deps;
  }

  /** The lock, if it is held for maintenance. A lock for a planned stop matters only to other lock requests. */
  get turn(): MaintenanceLock | null {
    const { turn } = this.#deps.note;
    return turn?.isStop ? null : turn;
  }

  /** The slot of the member in maintenance; 0: none. */
  get holder(): number {
    return this.#member(this.turn?.nodeId)?.memberSlot ?? 0;
  }

  /** For a node that has the lock, this checks again that it may go down, and extends the lock. */
  take(nodeId: string, { forMs, allowsDegraded, isStop }: MaintenanceLockRequest): Promise<MaintenanceLockResult> {
    const { cluster, configuration, newId, leader } = this.#deps;
    return this.#alone(nodeId, async (member) => {
      const judge = (answers: MaintenanceLockReplies) =>
        maintenanceLockRefusalOf(
          { cluster, configuration: configuration(), member, allowsDegraded, isStop },
          this.#current(answers),
        );
      // For a stop, wait only until enough members have replied, so that a frozen member does not delay every stop.
      const isEnough = isStop ? (answers: MaintenanceLockReplies) => judge(answers) === null : undefined;
      // Query before requesting grants, so that a host that must wait causes no disk writes and silences no alerts.
      const before = await this.#ask({ isStop }, isEnough);
      const obstacle = judge(before);
      if (obstacle) return obstacle;
      const held = heldMaintenanceLocksIn(this.#current(before)).filter((lock) => !lock.isStop);
      const replaces = heldMaintenanceLocksIn(before).map(({ turnId }) => turnId);
      const remainingMs = Math.max(forMs, ...held.map((lock) => lock.remainingMs));
      // An extension gets a new ID, because the call that first took the lock may still fail on another node and end the
      // old ID.
      const grant = { turnId: newId(), nodeId, remainingMs, ...(isStop && held.length === 0 && { isStop }) };
      const led = leader() === member.memberSlot;
      let refusal = judge(await this.#ask({ grant, replaces, isStop }, isEnough));
      // After a hand-over, the others must also work under the new leader.
      if (!isStop) refusal ??= (await this.#awaitOtherLeader(member)) ?? (led ? judge(await this.#ask({})) : null);
      if (refusal === null) await this.#end(replaces, isStop ? this.#isMajority : undefined);
      else if (held.length === 0) await this.#end([grant.turnId]);
      return refusal ?? { kind: 'done', isChanged: held.length === 0, turnId: grant.turnId };
    });
  }

  /** Removes ended locks from the replies. A node that was down when its own lock ended still reports that lock. */
  #current(answers: MaintenanceLockReplies): MaintenanceLockReplies {
    const isOver = (lock: MaintenanceLock | null) => lock !== null && this.#deps.note.hasEnded(lock.turnId);
    return new Map([...answers].map(([slot, one]) => [slot, isOver(one.turn) ? { ...one, turn: null } : one]));
  }

  async release(nodeId: string, isForced: boolean, onlyLockId?: string): Promise<MaintenanceLockResult> {
    // Bypass `#alone`: this release requests no grants, and must not fail because another call is waiting for this lock.
    if (isForced && onlyLockId !== undefined) {
      await this.#end([onlyLockId], this.#isMajority);
      return { kind: 'done', isChanged: true };
    }
    return this.#alone(nodeId, async (member) => {
      const answers = await this.#ask({});
      if (!isForced && !answers.get(member.memberSlot)?.works)
        return {
          kind: 'notLevel',
          reason: `In ${this.#deps.cluster}, ${describeNotInSync(member, this.#deps.configuration(), answers)}.`,
        };
      const lockIds = heldMaintenanceLocksIn(answers)
        .flatMap((lock) => (lock.nodeId === nodeId && !lock.isStop ? lock.turnId : []))
        .filter((lockId) => onlyLockId === undefined || lockId === onlyLockId);
      await this.#end(lockIds);
      return { kind: 'done', isChanged: lockIds.length > 0 };
    });
  }

  hear(from: number, message: MaintenanceLockMessage): void {
    const { note } = this.#deps;
    switch (message.kind) {
      case 'ask':
        return void this.#answer(from, message);
      case 'answer':
        return this.#asked.get(message.askId)?.(from, message);
      case 'ended':
        return void note.end(message.turnId);
      case 'holds':
        if (note.hasEnded(message.turn.turnId)) this.#send(from, { kind: 'ended', turnId: message.turn.turnId });
        else if (note.turn === null) void note.grant(message.turn);
    }
  }

  /** Keeps leadership away from a node in maintenance, and notifies members that missed a lock's start or end. */
  tick(nowMs: number): void {
    const { self, leader, stepDown, note } = this.#deps;
    const { turn } = note;
    if (turn === null) return;
    if (
      !turn.isStop &&
      turn.nodeId === self.nodeId &&
      nowMs - this.#steppedDownAtMs >= STEP_DOWN_AGAIN_MS &&
      leader() === self.memberSlot
    ) {
      this.#steppedDownAtMs = nowMs;
      stepDown();
    }
    if (nowMs - this.#reportedAtMs < TELL_MS || turn.remainingMs < MIN_REPORTED_MS) return;
    this.#reportedAtMs = nowMs;
    for (const member of this.#reached()) this.#send(member, { kind: 'holds', turn });
  }

  /** Allows one call at a time, so that concurrent calls do not each win only part of the grants. */
  async #alone(
    nodeId: string,
    work: (member: Member) => Promise<MaintenanceLockResult>,
  ): Promise<MaintenanceLockResult> {
    const member = this.#member(nodeId);
    if (member === undefined)
      return {
        kind: 'noAnswer',
        reason: `${nodeId} is not known as a member of ${this.#deps.cluster}: a membership change is unfinished.`,
      };
    if (this.#isBusy)
      return { kind: 'held', reason: `Another command is asking for the maintenance lock for ${this.#deps.cluster}.` };
    this.#isBusy = true;
    try {
      return await work(member);
    } finally {
      this.#isBusy = false;
    }
  }

  async #awaitOtherLeader({ memberSlot, name }: Member): Promise<MaintenanceLockRefusal | null> {
    for (let polls = 0; polls < LEADER_POLLS; polls += 1) {
      if (![0, memberSlot].includes(this.#deps.leader())) return null;
      await new Promise((resolve) => setTimeout(resolve, LEADER_POLL_MS));
    }
    return { kind: 'stillLeads', reason: `No other node of ${this.#deps.cluster} has taken leadership from ${name}.` };
  }

  async #end(lockIds: readonly string[], isEnough?: IsEnough): Promise<void> {
    await Promise.all([...new Set(lockIds)].map((end) => this.#ask({ end }, isEnough)));
  }

  readonly #isMajority: IsEnough = ({ size }) => size >= majorityOf(this.#deps.configuration().members.length);

  async #ask(question: Omit<Ask, 'kind' | 'askId'>, isEnough?: IsEnough): Promise<MaintenanceLockReplies> {
    const askId = this.#deps.newId();
    const members = this.#reached();
    const answers = new Map<number, Answer>();
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, MAINTENANCE_REPLY_TIMEOUT_MS);
    this.#asked.set(askId, (from, answer) => {
      if (answers.set(from, answer).size === members.length || isEnough?.(answers)) resolve();
    });
    for (const member of members) this.#send(member, { kind: 'ask', askId, ...question });
    await promise;
    clearTimeout(timer);
    this.#asked.delete(askId);
    return answers;
  }

  async #answer(to: number, { askId, grant, replaces, end, isStop = false }: Ask): Promise<void> {
    const { note } = this.#deps;
    if (end !== undefined) await note.end(end);
    const isGranted = grant === undefined || (await note.grant(grant, replaces));
    const obstacle = isGranted ? await this.#deps.obstacle(isStop) : (note.writeFailure ?? 'has not granted the lock');
    this.#send(to, { kind: 'answer', askId, works: obstacle === null, ...(obstacle && { obstacle }), turn: note.turn });
  }

  #send(to: number, message: MaintenanceLockMessage): void {
    if (to === this.#deps.self.memberSlot) this.hear(to, message);
    else this.#deps.send(to, message);
  }

  #reached(): number[] {
    return this.#deps
      .configuration()
      .members.map(({ memberSlot }) => memberSlot)
      .filter(this.#deps.isConnected);
  }

  #member(nodeId: string | undefined): Member | undefined {
    return this.#deps.configuration().members.find((member) => member.nodeId === nodeId);
  }
}
