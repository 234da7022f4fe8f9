/** Keeps what charts name on their time axis: this console's changes, and upgrades, reboots and new data, whoever made them. */
import * as z from 'zod';
import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { type Mark, markSchema } from '../../../contract/history.ts';
import type { Operation } from '../../../contract/model.ts';
import { KEPT_DAYS } from '../../../contract/period.ts';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import type { HostContext } from '../../hosts/registry/context.ts';

/** A document for each cluster. `runs`: the last process that was seen of each node, by node id. */
const MARKS = 'marks';
const storedSchema = z.object({
  marks: z.array(markSchema.extend({ key: z.string() })),
  runs: z.record(z.string(), z.object({ version: z.string(), startedAtUnixMs: z.number(), generation: z.number() })),
});
type Stored = z.infer<typeof storedSchema>;

const MOST_MARKS = 500;
/** Nodes that get a version within this time belong to one upgrade. */
const SAME_CHANGE_MS = 10 * 60_000;
/** Faults have marks of their own. The other kinds change nothing that a chart shows. */
const UNMARKED = new Set<Operation['kind']>([
  'faultInject',
  'faultHeal',
  'dutiesChange',
  'labUp',
  'labDown',
  'clusterDestroy',
]);

type Parts = Pick<HostContext, 'store' | 'clock'>;

export class Marks {
  readonly #parts: Parts;
  /** The clusters of each running operation. One that an engine leaves unfinished stays a mere moment. */
  readonly #running = new Map<string, string>();
  /** Keyed by node id. */
  readonly #startedAtUnixMs = new Map<string, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  list(clusterId: string): Mark[] {
    return this.#read(clusterId).marks.map(({ key, ...mark }) =>
      this.#running.has(key) ? { ...mark, toUnixMs: null } : mark,
    );
  }

  forgetCluster(clusterId: string): void {
    this.#parts.store.removeDocument(MARKS, clusterId);
  }

  takeOperation(operation: Operation): void {
    const { operationId: key, kind, state, startedAtUnixMs: fromUnixMs, endedAtUnixMs, steps } = operation;
    // Without a step, it has touched nothing.
    if (UNMARKED.has(kind) || steps.length === 0) return;
    const clusterIds = this.#clustersOf(operation);
    if (endedAtUnixMs !== null) this.#running.delete(key);
    else if (this.#running.get(key) === clusterIds.join()) return;
    else this.#running.set(key, clusterIds.join());
    const title = state === 'failed' ? `${operation.title} (failed)` : operation.title;
    for (const clusterId of clusterIds) {
      const { marks, runs } = this.#read(clusterId);
      const mark = { key, title, fromUnixMs, toUnixMs: endedAtUnixMs ?? fromUnixMs };
      this.#write(clusterId, { runs, marks: [...marks.filter((one) => one.key !== key), mark] });
    }
  }

  takeSample(received: ReceivedSample): void {
    for (const { node } of received.sample.nodes) {
      if (node === null || this.#startedAtUnixMs.get(node.nodeId) === node.startedAtUnixMs) continue;
      this.#startedAtUnixMs.set(node.nodeId, node.startedAtUnixMs);
      this.#takeRun(node, received);
    }
  }

  #takeRun(
    { nodeId, version, generation = 1, startedAtUnixMs }: NodeSample,
    { hostId, sample, atUnixMs }: ReceivedSample,
  ): void {
    const { store } = this.#parts;
    const clusterId = store.getMember(nodeId)?.clusterId;
    if (clusterId === undefined) return;
    const { marks, runs } = this.#read(clusterId);
    const before = runs[nodeId];
    if (before?.startedAtUnixMs === startedAtUnixMs) return;
    const add = (title: string, hostUnixMs: number, joinedMs: number) => {
      const at = hostUnixMs + atUnixMs - sample.capturedAtUnixMs;
      const same = marks.find(({ key, toUnixMs }) => key === title && Math.abs(at - (toUnixMs ?? at)) < joinedMs);
      if (same === undefined) marks.push({ key: title, title, fromUnixMs: at, toUnixMs: at });
      else [same.fromUnixMs, same.toUnixMs] = [Math.min(same.fromUnixMs, at), Math.max(same.toUnixMs ?? at, at)];
    };
    if (before !== undefined) {
      const bootedAt = sample.capturedAtUnixMs - (sample.host.uptimeSeconds ?? Number.POSITIVE_INFINITY) * 1000;
      const isBack = version.localeCompare(before.version.replace(/-.*/, ''), 'en', { numeric: true }) < 0;
      if (bootedAt > before.startedAtUnixMs) add(`${store.getHost(hostId)?.name} booted`, bootedAt, 5000);
      if (version !== before.version)
        add(`${isBack ? 'Downgrade' : 'Upgrade'} to ${version}`, startedAtUnixMs, SAME_CHANGE_MS);
      if (generation > before.generation && !marks.some(({ key }) => this.#running.has(key)))
        add(`Restored or recovered (generation ${generation})`, startedAtUnixMs, SAME_CHANGE_MS);
    }
    this.#write(clusterId, { marks, runs: { ...runs, [nodeId]: { version, startedAtUnixMs, generation } } });
  }

  /** An operation on hosts concerns the clusters on them. */
  #clustersOf({ clusterId, steps }: Operation): string[] {
    if (clusterId !== null) return [clusterId];
    const hostIds = new Set(steps.flatMap(({ hostId }) => hostId ?? []));
    return [
      ...new Set(
        [...hostIds].flatMap((hostId) => this.#parts.store.listMembersOnHost(hostId).map((one) => one.clusterId)),
      ),
    ];
  }

  #read(clusterId: string): Stored {
    return this.#parts.store.getDocument(MARKS, clusterId, storedSchema) ?? { marks: [], runs: {} };
  }

  #write(clusterId: string, { marks, runs }: Stored): void {
    const { store, clock } = this.#parts;
    const kept = marks.filter(({ fromUnixMs }) => clock() - fromUnixMs < KEPT_DAYS * 86_400_000).slice(-MOST_MARKS);
    if (store.getCluster(clusterId) !== null) store.putDocument(MARKS, clusterId, { marks: kept, runs });
  }
}
