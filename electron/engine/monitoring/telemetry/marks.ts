/** Stores chart marks: all consoles' operations, and upgrades, reboots and data replacements, whoever made them. */
import * as z from 'zod';
import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { describeAuthor } from '../../../contract/model/authors.ts';
import { type ChartMark, chartMarkSchema } from '../../../contract/monitoring/history.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { HISTORY_RETENTION_DAYS } from '../../../contract/basics/period.ts';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { withoutLoggedMarks } from '../../migrations/charts.ts';
import { operationEndTime, type LoggedOperation } from '../../state/audit/pure/cluster-log.ts';

/** A document for each cluster. `runs`: the last process that was seen of each node, by node id. */
const MARKS = 'marks';
const storedSchema = z.object({
  marks: z.array(chartMarkSchema.extend({ key: z.string() })),
  runs: z.record(z.string(), z.object({ version: z.string(), startedAtUnixMs: z.number(), generation: z.number() })),
});
type Stored = z.infer<typeof storedSchema>;

const MAX_MARKS = 500;
/** Nodes that get a version within this time belong to one upgrade. */
const SAME_CHANGE_MS = 10 * 60_000;
/** Faults have marks of their own. The other kinds change nothing that a chart shows. */
const UNMARKED: ReadonlySet<string> = new Set<Operation['kind']>([
  'clusterBackup',
  'faultInject',
  'faultHeal',
  'dutiesChange',
  'labUp',
  'labDown',
  'clusterDestroy',
]);

type Deps = Pick<HostContext, 'store' | 'audit' | 'clock'>;

export class ChartMarkStore {
  readonly #deps: Deps;
  /** Keyed by node id. */
  readonly #startedAtUnixMs = new Map<string, number>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  list(clusterId: string): ChartMark[] {
    const nowUnixMs = this.#deps.clock();
    const operations = this.#operations(clusterId).filter((one) => isKept(one.startedAtUnixMs, nowUnixMs));
    const stored = withoutLoggedMarks(this.#read(clusterId).marks, operations);
    const marks = [...stored, ...operations.map((operation) => markOf(operation, nowUnixMs))];
    return marks.sort((a, b) => a.fromUnixMs - b.fromUnixMs).slice(-MAX_MARKS);
  }

  forgetCluster(clusterId: string): void {
    this.#deps.store.removeDocument(MARKS, clusterId);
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
    const { store, clock } = this.#deps;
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
      if (
        generation > before.generation &&
        !this.#operations(clusterId).some((one) => operationEndTime(one, clock()) === null)
      )
        add(`Restored or recovered (generation ${generation})`, startedAtUnixMs, SAME_CHANGE_MS);
    }
    this.#write(clusterId, { marks, runs: { ...runs, [nodeId]: { version, startedAtUnixMs, generation } } });
  }

  #operations(clusterId: string): LoggedOperation[] {
    return this.#deps.audit.logs
      .operations(clusterId)
      .filter(({ kind, hasEffect }) => hasEffect && !UNMARKED.has(kind));
  }

  #read(clusterId: string): Stored {
    return this.#deps.store.getDocument(MARKS, clusterId, storedSchema) ?? { marks: [], runs: {} };
  }

  #write(clusterId: string, { marks, runs }: Stored): void {
    const { store, clock } = this.#deps;
    const kept = marks.filter(({ fromUnixMs }) => isKept(fromUnixMs, clock())).slice(-MAX_MARKS);
    if (store.getCluster(clusterId) !== null) store.putDocument(MARKS, clusterId, { marks: kept, runs });
  }
}

const isKept = (fromUnixMs: number, nowUnixMs: number) => nowUnixMs - fromUnixMs < HISTORY_RETENTION_DAYS * 86_400_000;

function markOf(operation: LoggedOperation, nowUnixMs: number): ChartMark {
  const { title, result, isOfOtherConsole, startedAtUnixMs } = operation;
  const by = isOfOtherConsole ? `, by ${describeAuthor(operation)}` : '';
  return {
    title: `${title}${result === 'failed' ? ' (failed)' : ''}${by}`,
    fromUnixMs: startedAtUnixMs,
    toUnixMs: operationEndTime(operation, nowUnixMs),
  };
}
