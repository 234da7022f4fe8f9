/** Clients that put, read, undo and hold leases through the product's methods. Some leave before they have their answer. */
import { bytes, op, txnOf } from '../../../cluster-node/kv/machine-under-test.ts';
import { MeteredCall } from '../../../cluster-node/monitoring/metrics/clients/counted-call.ts';
import { GrpcMethodMeter } from '../../../cluster-node/monitoring/metrics/clients/method-meter.ts';
import type { SimulatedClientOperation } from '../../../cluster-node/programs/simulator/world.ts';
import { NodeUnavailableError } from '../../../cluster-node/server/api/backend/backend.ts';
import type { ApiCaller } from '../../../cluster-node/server/api/identity/caller.ts';
import type { UnaryMethod } from '../../../cluster-node/server/api/identity/identified-call.ts';
import { NO_CLIENT } from '../../../cluster-node/server/api/limits/fair-queue.ts';
import { GrpcError } from '../../../cluster-node/server/api/transport/grpc/errors.ts';
import { writeIfUnchangedCall } from '../../../cluster-node/shared/contract/clients/console-writes.ts';
import * as pb from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { ServerHost } from './host.ts';
import type { ServerProcess } from './process.ts';
import type { ServerWorld } from './world.ts';
import { decodeWrite, encodeWrite, type Write } from './writes.ts';

const PUT = '/etcdserverpb.KV/Put';
const RANGE = '/etcdserverpb.KV/Range';
/** Undos write this key, and the keys below it are registers. */
const UNDONE_KEY = 3;
const TIMEOUT_MS = 3000;
/** A node looks for overdue calls this often. */
const DEADLINE_PRECISION_MS = 100;
const LEASE_SECONDS = 1;

const caller = { isPatient: true, user: () => undefined, author: () => '', require: () => undefined };

/** A running node, as the target of one call. */
interface Target {
  readonly member: number;
  readonly process: ServerProcess;
}

interface Message {
  readonly path: string;
  readonly request: Uint8Array;
}

export class ServerClients {
  readonly #world: ServerWorld;
  readonly #hosts: readonly ServerHost[];
  readonly #meter = new GrpcMethodMeter(PUT, { type: 'unary', isTimed: true });
  #calls = 0;
  /** The lease that is being renewed. */
  #lease = 0n;

  constructor(world: ServerWorld, hosts: readonly ServerHost[]) {
    this.#world = world;
    this.#hosts = hosts;
  }

  start(): void {
    const { random } = this.#world;
    this.#repeat(random.pick([10, 30]), (target) => this.#put(target, random.integer(1, UNDONE_KEY)));
    this.#repeat(random.pick([5, 20]), (target) => this.#read(target, random.integer(1, UNDONE_KEY - 1)));
    this.#repeat(30, (target) => this.#undo(target));
    this.#repeat(1500, (target) => this.#grant(target));
    this.#repeat(random.pick([10, 50]), (target) => this.#renew(target));
  }

  /** Any error but a node's refusal or timeout ends the seed. */
  #repeat(meanGapMs: number, call: (target: Target) => Promise<void>): void {
    const world = this.#world;
    world.repeat(meanGapMs, () => {
      const { member, process } = world.random.pick(this.#hosts);
      process
        ?.run(() => call({ member, process }))
        .catch((error: unknown) => {
          if (error instanceof GrpcError || error instanceof NodeUnavailableError) return;
          world.after(0, () => {
            throw error;
          });
        });
    });
  }

  async #put(target: Target, key: number): Promise<void> {
    const { checker } = this.#world;
    const write = this.#nextWrite(target);
    const { sequence } = write.call;
    const operation = this.#record(key, sequence);
    const request = pb.PutRequest.encode(pb.PutRequest.create({ key: bytes(`${key}`), value: encodeWrite(write) }));
    const answer = await this.#write(target, write, { path: PUT, request: request.finish() });
    checker.onWritten(sequence, Number(pb.PutResponse.decode(answer).header?.revision));
    operation.returned = { atMs: this.#world.nowMs, value: 0 };
    this.#world.count('put');
  }

  async #read({ process }: Target, key: number): Promise<void> {
    const { checker } = this.#world;
    const { visibleRevision } = checker;
    const operation = this.#record(key, null);
    const request = pb.RangeRequest.encode(pb.RangeRequest.create({ key: bytes(`${key}`) })).finish();
    const answer = await this.#call(process, { path: RANGE, request }, this.#begin());
    const { header, kvs } = pb.RangeResponse.decode(answer);
    checker.onRead(Number(header?.revision), visibleRevision);
    operation.returned = { atMs: this.#world.nowMs, value: kvs[0] ? decodeWrite(kvs[0].value).call.sequence : 0 };
    this.#world.count('read');
  }

  async #undo(target: Target): Promise<void> {
    const { checker } = this.#world;
    const write = { ...this.#nextWrite(target), since: checker.visibleRevision };
    const txn = txnOf({ success: [op.put(`${UNDONE_KEY}`, { value: encodeWrite(write) })] });
    const request = Buffer.concat([
      Buffer.alloc(writeIfUnchangedCall.revisionBytes),
      pb.TxnRequest.encode(txn).finish(),
    ]);
    request.writeBigInt64BE(BigInt(write.since));
    const answer = await this.#write(target, write, { path: writeIfUnchangedCall.path, request });
    const { written, revision } = writeIfUnchangedCall.answer.parse(JSON.parse(Buffer.from(answer).toString()));
    if (written > 0) checker.onWritten(write.call.sequence, revision);
    else checker.onRefused(write.call.sequence);
    this.#world.count(written > 0 ? 'undone' : 'keptByUndo');
  }

  /** The previous lease is left to expire. */
  async #grant({ process }: Target): Promise<void> {
    const request = { ID: BigInt(++this.#calls), TTL: BigInt(LEASE_SECONDS) };
    await process.port.propose({ kind: 'leaseGrant', request }, TIMEOUT_MS);
    this.#lease = request.ID;
  }

  async #renew({ process }: Target): Promise<void> {
    const { checker, nowMs: calledAtMs } = this.#world;
    const [id, appliedAtCall] = [this.#lease, checker.appliedUpTo];
    const { seconds } = await process.renewals.renew(id);
    const lease = process.machine.leases.get(id);
    if (seconds === null || lease === undefined) return;
    checker.onRenewed(id, { renewedAt: lease.renewedAt, appliedAtCall });
    checker.onHeld(id, calledAtMs + 1000 * seconds);
    this.#world.count('renewal');
  }

  #nextWrite({ member }: Target): Write {
    return { call: { origin: member, boot: 0, sequence: ++this.#calls } };
  }

  #record(key: number, writes: number | null): SimulatedClientOperation {
    const { checker, nowMs: calledAtMs } = this.#world;
    const operation = { client: ++this.#calls, key, writes, calledAtMs, returned: null, isRefused: false };
    if (key !== UNDONE_KEY) checker.history.push(operation);
    return operation;
  }

  /** The client stays, or closes its call as gRPC and the gateway report it, or lets its deadline pass in silence. */
  async #write({ process }: Target, { call }: Write, message: Message): Promise<Uint8Array> {
    const world = this.#world;
    const counted = this.#begin();
    const habit = world.random.pick(['stays', 'stays', 'closes', 'timesOut']);
    const patienceMs = world.random.pick([0, world.random.gap(20), world.random.gap(400)]);
    let hasEnded = false;
    const leave = () => {
      if (hasEnded || !process.isAlive) return;
      world.count(habit);
      world.departures.onGone(call, process.loop.status());
      if (habit === 'closes') process.run(() => counted.closed());
    };
    if (habit === 'closes') world.after(patienceMs, leave);
    if (habit === 'timesOut') {
      counted.deadlineMs = world.nowMs + patienceMs;
      world.after(patienceMs + DEADLINE_PRECISION_MS, leave);
    }
    try {
      return await this.#call(process, message, counted);
    } catch (error) {
      const cause = error instanceof GrpcError ? error.cause : null;
      if (!(cause instanceof NodeUnavailableError && cause.mayHaveHappened)) world.checker.onRefused(call.sequence);
      throw error;
    } finally {
      hasEnded = true;
    }
  }

  #begin(): MeteredCall {
    return new MeteredCall(
      { nowMs: () => this.#world.nowMs, onEvent: () => undefined, count: () => undefined },
      this.#meter,
      NO_CLIENT,
    );
  }

  async #call({ methods }: ServerProcess, { path, request }: Message, counted: MeteredCall): Promise<Uint8Array> {
    const call = { caller: caller as unknown as ApiCaller, counted, timeoutMs: TIMEOUT_MS, keepAnswer: () => true };
    return (await (methods.get(path) as UnaryMethod)(request, call)) as Uint8Array;
  }
}
