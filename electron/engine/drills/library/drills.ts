/** The drills of a console: checks, runs and simulates them. Methods throw FailureError `drillInvalid` and `notFound`. */
import { homedir } from 'node:os';
import type {
  DrillRequest,
  DrillPreview,
  DrillInput,
  ClusterLatencies,
  LiveDrill,
  DrillPrediction,
  SimulationRequest,
} from '../../../contract/drills/drills.ts';
import type { FailureKind } from '../../../contract/model/failure-kinds.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { clusterStepName } from '../../changes/actions/node-service.ts';
import type { ProvisioningDeps } from '../../changes/install/cluster/rollout.ts';
import { beginMembershipChange } from '../../changes/members/members.ts';
import type { ChangeOutcome } from '../../changes/runner/change.ts';
import { conflictRefusals } from '../../changes/runner/conflicts.ts';
import { prometheusUrl } from '../../monitoring/telemetry/history-answers.ts';
import { consoleLockHolderId } from '../../state/audit/this-console.ts';
import { currentAuthor } from '../../state/computer/person.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import { ApplicationProber } from '../application/application.ts';
import { type AppProbeDeps, runAppProbe } from '../application/ask.ts';
import type { AppProbeRequest } from '../file/app-probes.ts';
import { type Drill, parseDrill } from '../file/drill-file.ts';
import { judgeExpectations } from '../file/expectations.ts';
import { DrillProbe, type ProbedNode } from '../probe/probe.ts';
import { probeCharts, writesChart } from '../report/charts.ts';
import { saveDrillReport } from '../report/reports.ts';
import { membersChangeOf } from '../run/change-members.ts';
import { DrillClusterMonitor } from '../run/cluster-monitor.ts';
import { nodeDiskReader } from '../run/disk-reading.ts';
import { DurabilityMonitor } from '../run/disk-monitor.ts';
import { DrillCaveats } from '../run/doubts.ts';
import { ExternalHealDetector } from '../run/foreign-heals.ts';
import { CustomFaults } from '../run/custom-faults.ts';
import { runDrill } from '../run/run-drill.ts';
import { type DrillDeps, type RunningDrill, waitsLeftMsOf, waitUntil } from '../run/running.ts';
import { SharedHostLocks } from '../run/shared-hosts.ts';
import { possibleDrillCommands, drillPreviewOf } from './preview.ts';
import { defaultClusterModel, clusterModelOf, predictDrills, type SimulatorRequest } from './simulator.ts';
import { DRILL_KEY_PREFIX } from '../../../../cluster-node/shared/contract/clients/key-selection.ts';

/** How long drills may continue after healing when the engine closes. Its connections stay open slightly longer. */
const PARTING_MS = 1500;
/** How long a closing engine waits for healing if a host does not answer. */
const HEALING_MS = 10_000;
const FAILURE_KINDS = { fail: 'drillFailed', aborted: 'drillAborted', notInjected: 'drillNotInjected' } as const;

type DrillServiceOptions = ProvisioningDeps & Pick<DrillDeps, 'faults' | 'gatherFacts'>;

function noStepOfDrills(): never {
  throw new Error('no step of a drill abandons a change or disarms an alarm');
}

export class DrillService {
  readonly #options: DrillServiceOptions;
  readonly #port: DrillDeps;
  readonly #running = new Map<string, RunningDrill>();
  readonly #closed = new AbortController();

  constructor(options: DrillServiceOptions) {
    this.#options = options;
    this.#port = {
      ...options,
      changeMembers: (request) => beginMembershipChange(options, request),
      probedNodes: (clusterId) => this.#probedNodes(clusterId),
      abandon: noStepOfDrills,
      previewAbandonment: noStepOfDrills,
      disarm: noStepOfDrills,
      recordThaw: noStepOfDrills,
    };
    options.background.onStop(() => this.#finish());
  }

  /** Called when the engine closes, after it stopped the operations. Waits for healing, but not for recovery. */
  async #finish(): Promise<void> {
    const isHealed = () => [...this.#running.values()].every(({ watch }) => watch.heldFaults.length === 0);
    await waitUntil(isHealed, AbortSignal.timeout(HEALING_MS)).catch(() => undefined);
    setTimeout(() => this.#closed.abort(), PARTING_MS).unref();
  }

  /** Also asks the hosts that the drill's commands may take down. */
  async preview(given: DrillInput): Promise<DrillPreview> {
    const { clusterId } = given;
    const preview = this.#check(given);
    const setting = { status: this.#options.nodes.status(clusterId), hosts: this.#options.store.listHosts() };
    const moves = possibleDrillCommands(this.#parse({ ...given, latencies: preview.latencies }), setting);
    const hostIds = moves.flatMap(({ move }) => move.stops.map(({ hostId }) => hostId));
    const shared = await new SharedHostLocks(this.#options, clusterId).warnings(hostIds);
    return { ...preview, warnings: [...preview.warnings, ...shared] };
  }

  #check(given: DrillInput): DrillPreview {
    const { clusterId, seed, latencies = this.#measure(clusterId) } = given;
    const { nodes, store, operations } = this.#options;
    const preview = drillPreviewOf(this.#parse({ ...given, latencies }), {
      status: nodes.status(clusterId),
      seed,
      hosts: store.listHosts(),
      flawOfProbe: (question) => this.#flawOf(question),
      flawOf: (move) => {
        const change = membersChangeOf(store, clusterId, move);
        return typeof change === 'string' ? change : null;
      },
    });
    const cluster = store.cluster(clusterId);
    const refusals = conflictRefusals(operations, { cluster });
    return { ...preview, latencies, ...(refusals.length > 0 && { refusals }) };
  }

  /** Also throws FailureError `notSimulated`. */
  simulate(
    { text, source, seed, on, latencies: given }: SimulationRequest,
    signal?: AbortSignal,
  ): Promise<DrillPrediction> {
    const { nodes, store } = this.#options;
    parseDrill(text, source);
    const model =
      'nodes' in on ? defaultClusterModel(on.nodes) : clusterModelOf(nodes.status(on.clusterId), store.listHosts());
    const latencies = 'nodes' in on ? undefined : (given ?? this.#measure(on.clusterId));
    return this.predictAll([{ text, seed, model, latencies }], signal).then(([only]) => only as DrillPrediction);
  }

  /** Throws FailureError `notSimulated`. */
  predictAll(requests: SimulatorRequest[], signal?: AbortSignal): Promise<DrillPrediction[]> {
    const stopped = AbortSignal.any([this.#closed.signal, ...(signal ? [signal] : [])]);
    return predictDrills(this.#options.resources, requests, stopped);
  }

  /** Also throws FailureError `refused`, `notAgreed`, `notConfirmed`, `commandsNotAllowed`, `noAuthorityKey`. */
  async run(order: DrillRequest): Promise<Operation> {
    const { operations, audit, store, refuseWhileHeld } = this.#options;
    const { clusterId } = order;
    const nodes = await this.#probedNodes(clusterId);
    const preview = this.#check(order);
    refuseUnlessAllowed(preview, order, store.cluster(clusterId).name);
    const spec = { kind: 'drillRun', title: `Drill ${preview.name}`, clusterId, changes: [] } as const;
    const operation = operations.begin(spec, async (run) => {
      await refuseWhileHeld(store.cluster(clusterId));
      await audit.announce(run.operationId);
      const running = this.#start(run.operationId, { ...order, latencies: preview.latencies }, nodes);
      this.#running.set(run.operationId, running);
      return this.#carryOut(running, run).finally(() => {
        running.probe.close();
        running.application.close();
        running.disks.close();
        this.#running.delete(run.operationId);
      });
    });
    audit.explain(operation.operationId, order.why);
    return operation;
  }

  findCommands(): Promise<void> {
    return this.#options.faults.commands.search();
  }

  live(operationId: string, shown: <Value>(value: Value) => Value): LiveDrill | null {
    const running = this.#running.get(operationId);
    if (running === undefined) return null;
    const { drill, probe, watch } = running;
    const figures = {
      ...probe.log.figures(),
      leaderChanges: watch.leaderChanges,
      probes: running.application.figures(),
    };
    const { writes, errors, writeGapMs } = figures;
    const expectations = judgeExpectations(
      drill.expect.filter(({ isGuarantee }) => !isGuarantee),
      figures,
    );
    const run = shown({ figures, faults: [...watch.periods, ...probe.lock.periods] });
    const charts = { chart: writesChart(run), probeCharts: probeCharts(run) };
    const waitsLeftMs = waitsLeftMsOf(running, this.#options.operations.get(operationId));
    const course = { seconds: figures.seconds, faults: run.faults, waitsLeftMs };
    return { writes, errors, writeGapMs, gapMs: probe.log.gapMs, expectations, ...course, ...charts };
  }

  #start(operationId: string, order: DrillRequest, nodes: readonly ProbedNode[]): RunningDrill {
    const port = this.#port;
    const drill = this.#parse(order);
    const watch = new DrillClusterMonitor(port, order.clusterId);
    const prefix = `${DRILL_KEY_PREFIX}${consoleLockHolderId(port.store)}/`;
    const probe = new DrillProbe({ ...drill, nodes, prefix, runId: operationId, seed: order.seed });
    const foreignHeals = new ExternalHealDetector(port.faults, () => watch.status);
    const deps: AppProbeDeps = {
      folder: order.folder ?? homedir(),
      prometheusUrl: prometheusUrl(this.#options),
      connectTo: (host, signal) => this.#options.hosts.connection(this.#idOfHost(host) ?? host, signal),
    };
    const application = new ApplicationProber(drill.probes, {
      ask: (one, stopped) => runAppProbe(one, deps, stopped),
      nowMs: () => probe.log.elapsedMs,
    });
    return {
      port,
      operationId,
      order,
      drill,
      watch,
      probe,
      application,
      foreignHeals,
      doubts: new DrillCaveats(port.faults),
      ownFaults: new CustomFaults({ commands: port.faults.commands, store: port.store }),
      sharedHosts: new SharedHostLocks(this.#options, order.clusterId),
      disks: new DurabilityMonitor(
        {
          ...nodeDiskReader(this.#options, this.#options.store.cluster(order.clusterId)),
          glance: ({ hostId, nodeId }) => port.faults.agents.call(hostId, 'glance', { nodeId }),
        },
        () => watch.status,
      ),
    };
  }

  #parse({ text, source, clusterId, latencies }: DrillInput): Drill {
    return parseDrill(text, source, { ...clusterModelOf(this.#options.nodes.status(clusterId)), ...latencies });
  }

  #measure(clusterId: string): ClusterLatencies {
    const { nodes, agents } = this.#options;
    const status = nodes.status(clusterId);
    // A host's clock is known to within half of the round trip to it.
    const roundTrips = status.members.map(({ hostId }) => 2 * (agents.clockDoubtMs(hostId) ?? 0));
    const { syncMs, roundTripMs } = clusterModelOf(status);
    return { syncMs, roundTripMs, clientRoundTripMs: Math.max(0, ...roundTrips) };
  }

  #idOfHost(given: string): string | undefined {
    return this.#options.store.listHosts().find(({ name, hostId }) => given === name || given === hostId)?.hostId;
  }

  #flawOf(question: AppProbeRequest): string | null {
    if (question.kind === 'run' && question.host !== null && this.#idOfHost(question.host) === undefined)
      return `there is no host "${question.host}"; add it to the fleet first`;
    if (question.kind === 'promql' && (question.server ?? prometheusUrl(this.#options)) === null)
      return 'this console has no Prometheus server; specify a URL as "server"';
    return null;
  }

  async #carryOut(running: RunningDrill, run: OperationRun): Promise<ChangeOutcome> {
    const { operationId, order, drill, watch } = running;
    const { text, seed, clusterId, why } = order;
    const { status: before, startedAtUnixMs } = watch;
    const outcome = await runDrill(running, run, this.#closed.signal);
    saveDrillReport(this.#options.store, {
      ...outcome,
      operationId,
      drill: drill.name,
      about: drill.about,
      text,
      seed,
      cluster: before.cluster.name,
      clusterId,
      who: currentAuthor(),
      why,
      clientWays: running.probe.routes,
      startedAtUnixMs,
      endedAtUnixMs: this.#options.faults.clock(),
      prediction: await this.#predictAfterwards(run, {
        text,
        seed,
        latencies: order.latencies,
        model: clusterModelOf(before, this.#options.store.listHosts()),
      }),
    });
    const { verdict, summary } = outcome;
    if (verdict === 'pass') return summary;
    if (verdict === 'unknown') return { state: 'unknown', outcome: summary };
    throw new FailureError({
      kind: FAILURE_KINDS[verdict],
      message: summary,
      nextStep: 'Read its report.',
      remedies: [{ kind: 'showDrillReport', operationId }],
    });
  }

  /** The simulator runs after the load, so that it takes no processor time from the clients. */
  async #predictAfterwards(run: OperationRun, request: SimulatorRequest): Promise<DrillPrediction | string> {
    try {
      const { prediction } = await run.step(clusterStepName('Simulate the drill for comparison'), async () => {
        const [prediction] = await predictDrills(this.#options.resources, [request], run.signal);
        return { state: 'succeeded', detail: null, prediction: prediction as DrillPrediction };
      });
      return prediction;
    } catch (error) {
      return run.signal.aborted ? 'The drill was stopped.' : failureOf(error).message;
    }
  }

  async #probedNodes(clusterId: string): Promise<ProbedNode[]> {
    const { store, keysOf } = this.#options;
    const cluster = store.cluster(clusterId);
    // Refuses if this console lacks the CA key, with instructions for importing it.
    await keysOf(clusterId).handOut(cluster.name);
    const routes = await this.#options.routes.toPorts(cluster, store.listMembers(clusterId));
    return routes.map((route) => ({ ...route, name: route.member.name }));
  }
}

function refuseUnlessAllowed(
  { refusals, remedies, stopsWrites, deletesData, commands = [], stepCommands = [] }: DrillPreview,
  order: DrillRequest,
  cluster: string,
): void {
  const refusal = (kind: FailureKind, message: string, next: string) =>
    new FailureError({ kind, message, nextStep: `Nothing was done. ${next}`, remedies });
  if (refusals.length > 0) throw refusal('refused', refusals.join(' '), 'Fix that, then run the drill again.');
  if (commands.length + stepCommands.length > 0 && order.allowCommands !== true)
    throw refusal('commandsNotAllowed', 'This drill runs commands.', 'Review the commands, then allow them.');
  if (stopsWrites !== null && !order.mayStopWrites)
    throw refusal('notAgreed', stopsWrites, 'Accept that writes stop, or change the drill.');
  if (deletesData !== null && order.confirmName !== cluster)
    throw refusal('notConfirmed', deletesData, `Type ${cluster} to confirm.`);
}
