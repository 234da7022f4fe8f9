/**
 * The clients of a drill. Writers read, write and swap a few keys, each through one node until that fails, as client
 * libraries do; the reported figures come from the writers. Readers look for stale answers: they ask every node in
 * turn, whatever its state, and do not wait for the last answer. So a node that wakes from a pause finds reads waiting
 * that were sent after writes it has not seen.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../../../cluster-node/shared/basics/random.ts';
import type { DrillMetrics, DrillReport } from '../../../contract/drills/drills.ts';
import { EtcdCallError } from '../../hosts/etcd/call-error.ts';
import { EtcdClient, rangeOfPrefix } from '../../hosts/etcd/client.ts';
import type { EtcdEndpoint, ConnectionRoute } from '../../hosts/etcd/open-session.ts';
import type { KeyState, KeyValueOutput } from '../checker/key-value.ts';
import type { Drill } from '../file/drill-file.ts';
import type { Ended } from '../file/verdict.ts';
import { runKeyOperation, callErrorOf, type KeyOperationInput, keyStateOf } from './ask-key.ts';
import { CallHistory, type FinalProbeRead, isWrite } from './call-history.ts';
import { generateDrillLoad } from './clocked-load.ts';
import { LeaseClients } from './lease-client.ts';
import { PROBE_CALL_TIMEOUT_MS, meanCallIntervalMs, probeOperationOfRound, randomThinkTimeMs } from './load.ts';
import { LockClients } from './lock-clients.ts';
import { ProbeCallStats } from './probe-log.ts';
import { WatchClient } from './watch-client.ts';
import { type WriterCursor, WriterRotation } from './writer-rotation.ts';

const WRITER_TIMEOUTS = { callMs: PROBE_CALL_TIMEOUT_MS, connectMs: PROBE_CALL_TIMEOUT_MS };
const READER_TIMEOUTS = { callMs: 30_000, connectMs: 5000 };
const RETRY_MS = 100;

export interface ProbedNode extends EtcdEndpoint {
  readonly name: string;
  /** null: no client has connected to it. */
  readonly routeTaken: () => ConnectionRoute | null;
}

interface DrillProbeOptions extends Pick<Drill, 'load'> {
  readonly nodes: readonly ProbedNode[];
  /** All keys with this prefix are deleted at the end, including those left by an interrupted run. */
  readonly prefix: string;
  readonly runId: string;
  readonly seed: number;
  readonly thinkMs: number;
  readonly usesLock: boolean;
}

interface Connections {
  readonly node: ProbedNode;
  readonly writing: EtcdClient;
  readonly reading: EtcdClient;
  /** A separate client for the load, so that its queue does not delay the writers. */
  readonly loading: EtcdClient;
  /** The number of this node's reader in the history. */
  readonly reader: number;
}

export class DrillProbe {
  readonly log: ProbeCallStats;
  readonly lock: LockClients;
  readonly #options: DrillProbeOptions;
  readonly #keyPrefix: string;
  readonly #history = new CallHistory();
  readonly #attempts = new WriterRotation();
  readonly #opened = new Map<string, Connections>();
  readonly #workers: readonly Promise<void>[];
  readonly #watch: WatchClient;
  readonly #leases: LeaseClients;
  readonly #load: Promise<Ended | null>;
  #nodes: readonly Connections[] = [];
  #isStopped = false;

  /** Starts the load. */
  constructor(options: DrillProbeOptions) {
    this.#options = options;
    this.log = new ProbeCallStats(undefined, options.load ? undefined : meanCallIntervalMs(options.thinkMs));
    this.#keyPrefix = `${options.prefix}${options.runId}/`;
    this.useNodes(options.nodes);
    this.lock = new LockClients({
      prefix: this.#keyPrefix,
      clientAt: (attempt) => this.#nodeAt(attempt).writing,
      nowMs: () => this.log.elapsedMs,
      isStopped: () => this.#isStopped,
    });
    this.#watch = new WatchClient(this.#keyPrefix, (attempt) => this.#nodeAt(attempt).node, options.thinkMs);
    this.#leases = new LeaseClients({ clientAt: (attempt) => this.#nodeAt(attempt).writing });
    this.#load = this.#makeLoad();
    const random = new Random(options.seed);
    this.#workers = [
      ...this.#attempts.all.map((own, at) => this.#write(at + 1, own, random.fork())),
      this.#read(random.fork()),
      ...(options.usesLock ? [this.lock.compete(1), this.lock.compete(2)] : []),
    ];
  }

  /** Sets the nodes that the clients use from now on. */
  useNodes(nodes: readonly ProbedNode[]): void {
    this.#nodes = nodes.map((node) => {
      const connections = this.#opened.get(node.name) ?? {
        node,
        writing: new EtcdClient(node, WRITER_TIMEOUTS),
        reading: new EtcdClient(node, READER_TIMEOUTS),
        loading: new EtcdClient(node, WRITER_TIMEOUTS),
        reader: this.#history.addClient(`reader at ${node.name}`),
      };
      this.#opened.set(node.name, connections);
      return connections;
    });
  }

  /** How the clients have reached each node. A node that they never reached is left out. */
  get routes(): DrillReport['clientWays'] {
    return [...this.#opened.values()].flatMap(({ node: { name, routeTaken } }) => {
      const route = routeTaken();
      return route === null ? [] : { node: name, way: route === 'tunnel' ? 'ssh' : 'direct' };
    });
  }

  /** Ends the load, reads and deletes its keys, and judges all answers. Tries other nodes until `signal` aborts. */
  async finish(
    signal: AbortSignal,
  ): Promise<{ figures: Omit<DrillMetrics, 'leaderChanges'>; isDeleted: boolean; shortfall: Ended | null }> {
    this.#isStopped = true;
    await Promise.all(this.#workers);
    this.log.end();
    const shortfall = await this.#load;
    const range = rangeOfPrefix(Buffer.from(this.#options.prefix));
    const final = await this.#atAnyNode((client) => this.#readAll(client), signal);
    const [watches, leases] = await Promise.all([this.#watch.finish(final, signal), this.#leases.finish(signal)]);
    // A read that is still under way must not see the deletion.
    for (const { reading } of this.#opened.values()) reading.close();
    const isDeleted = (await this.#atAnyNode((client) => client.deleteRange(range), signal)) !== null;
    this.close();
    const judged = await this.#history.judge(final);
    const { staleLockWrites, counterexample } = this.lock.judge();
    if (judged.counterexample.length === 0) judged.counterexample = counterexample;
    return { figures: { ...this.log.figures(), ...judged, staleLockWrites, watches, leases }, isDeleted, shortfall };
  }

  close(): void {
    this.#watch.close();
    this.#leases.close();
    this.#isStopped = true;
    for (const { writing, reading, loading } of this.#opened.values()) {
      loading.close();
      writing.close();
      reading.close();
    }
  }

  async #makeLoad(): Promise<Ended | null> {
    const { load, prefix } = this.#options;
    if (load === null) return null;
    // Connect first, so that connection time does not count against the cluster.
    await Promise.allSettled(this.#nodes.map(({ loading }) => loading.status()));
    return generateDrillLoad(load, {
      prefix: `${prefix}load/`,
      log: this.log,
      clientAt: (attempt) => this.#nodeAt(attempt).loading,
      isStopped: () => this.#isStopped,
    });
  }

  async #write(writer: number, own: WriterCursor, random: Random): Promise<void> {
    const client = this.#history.addClient(`writer ${writer}`);
    // If the drill has a load, errors and latency are measured on the load's calls only.
    const isCounted = this.#options.load === null;
    const ask = async (input: KeyOperationInput) => {
      const calledAt = performance.now();
      const output = await this.#ask(this.#nodeAt(own.attempt).writing, client, input);
      this.#attempts.note(own, { isAnswered: !(output instanceof EtcdCallError), nodes: this.#nodes.length });
      if (output instanceof EtcdCallError) {
        if (isCounted) this.log.failed(output, calledAt);
      } else if (isCounted) this.log.answered({ calledAt, returnedAt: performance.now(), isWrite: isWrite(output) });
      else if (isWrite(output)) this.log.wrote(calledAt, performance.now());
      if ('revision' in output) this.#watch.beginAt(output.revision);
      return output;
    };
    for (let round = 1; !this.#isStopped; round++) {
      const kind = probeOperationOfRound(writer + round);
      const key = this.#history.drawKey(random);
      const value = `${writer}.${round}`;
      const first = await ask(kind === 'put' ? { kind, key, value } : { kind: 'get', key });
      if (kind === 'cas' && first.kind === 'get') await ask({ kind, key, value, expected: first.found });
      await delay(randomThinkTimeMs(this.#options.thinkMs, random));
    }
  }

  async #read(random: Random): Promise<void> {
    for (let attempt = 0; !this.#isStopped; attempt++) {
      const { reading, reader } = this.#nodeAt(attempt);
      void this.#ask(reading, reader, { kind: 'get', key: this.#history.drawKey(random) });
      await delay(randomThinkTimeMs(this.#options.thinkMs, random) / 2);
    }
  }

  async #ask(through: EtcdClient, client: number, input: KeyOperationInput): Promise<KeyValueOutput | EtcdCallError> {
    const calledAt = this.log.elapsedMs;
    try {
      const output = await runKeyOperation(through, this.#keyPrefix, input);
      this.#history.add({ client, input, calledAt, returned: { at: this.log.elapsedMs, output } });
      return output;
    } catch (thrown) {
      const error = callErrorOf(thrown);
      const failure = { failedAt: this.log.elapsedMs, outcomeIsUnknown: error.outcomeIsUnknown };
      if (input.kind !== 'get') this.#history.addFailedWrite({ client, input, calledAt }, failure);
      return error;
    }
  }

  async #readAll(client: EtcdClient): Promise<FinalProbeRead> {
    const calledAt = this.log.elapsedMs;
    const keys = new Map<string, KeyState | null>();
    for await (const found of client.listPrefix(this.#keyPrefix))
      keys.set(Buffer.from(found.key).toString().slice(this.#keyPrefix.length), keyStateOf(found));
    return { calledAt, returnedAt: this.log.elapsedMs, keys };
  }

  /** Tries at least once. null: it failed on every node. */
  async #atAnyNode<T>(work: (client: EtcdClient) => Promise<T>, signal: AbortSignal): Promise<T | null> {
    for (let attempt = 0; ; attempt++) {
      const result = await work(this.#nodeAt(attempt).writing).catch(() => null);
      if (result !== null || signal.aborted) return result;
      await delay(RETRY_MS);
    }
  }

  #nodeAt(attempt: number): Connections {
    return this.#nodes[attempt % this.#nodes.length] as Connections;
  }
}
