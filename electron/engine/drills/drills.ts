/** The drills of a console: those that are shipped, and what came of those that ran. */
import { readFile } from 'node:fs/promises';
import { type DrillPreview, type DrillReport, type DrillSummary, drillReportSchema } from '../../contract/drills.ts';
import type { Operation } from '../../contract/model.ts';
import type { ActionPort } from '../actions/action-kind.ts';
import type { Audit } from '../audit/audit.ts';
import { loginHere } from '../audit/this-console.ts';
import type { AccessFiles } from '../certificates/cluster-keys.ts';
import { Random } from '../checker/random.ts';
import type { EtcdEndpoint } from '../etcd/grpc-channel.ts';
import { FailureError } from '../failures/failure.ts';
import type { Operations } from '../operations/operations.ts';
import { healthOf } from '../picture/health.ts';
import { type Picture, pictureOf } from '../picture/picture.ts';
import type { FleetStore } from '../store/store.ts';
import { type Drill, parseDrill } from './file/drill-file.ts';
import { allExpectations } from './file/expectations.ts';
import { shippedDrills } from './file/library.ts';
import { reportPage } from './report/report-page.ts';
import { runDrill, stepName } from './run-drill.ts';
import { type StepKind, stepKinds } from './file/steps.ts';

const REPORT = 'drillReport';
const MAX_REPORTS = 100;

export interface DrillsOptions extends Pick<ActionPort, 'nodes' | 'faults'> {
  readonly store: FleetStore;
  readonly operations: Operations;
  readonly audit: Audit;
  readonly clusters: {
    /** Throws FailureError `notFound`, `noAuthorityKey`. */
    access(clusterId: string): Promise<{ endpoints: string[]; tls: AccessFiles }>;
    /** Throws where another console works on the cluster. */
    refuseWhileHeld(clusterId: string): Promise<void>;
  };
}

export interface GivenDrill {
  readonly clusterId: string;
  readonly text: string;
  readonly source: string;
}

export class Drills {
  readonly #options: DrillsOptions;

  constructor(options: DrillsOptions) {
    this.#options = options;
  }

  list(): (DrillSummary & { text: string })[] {
    return shippedDrills.map((text) => {
      const { name, about } = parseDrill(text, 'a shipped drill');
      return { name, about, text };
    });
  }

  /** Throws FailureError `drillInvalid`, `notFound`. */
  check({ clusterId, text, source }: GivenDrill): DrillPreview {
    const drill = parseDrill(text, source);
    const picture = pictureOf(this.#options.faults.situation(clusterId));
    const health = healthOf(picture);
    return {
      name: drill.name,
      about: drill.about,
      steps: drill.steps.map((step, at) => stepName(step, at)),
      expects: allExpectations(drill.expect).map(([name, wanted]) => `${name}: ${wanted}`),
      refusals: [
        ...(picture.working.length < picture.quorumSize ? [health.detail] : []),
        ...impossibleSteps(drill, picture),
      ],
      warnings: picture.working.length < picture.voters.length ? [health.detail] : [],
    };
  }

  /** Throws FailureError `drillInvalid`, `refused`, `notFound`, `noAuthorityKey`. */
  async run(order: GivenDrill & { seed: number; mayStopWrites: boolean; why: string | null }): Promise<Operation> {
    const { clusterId, text, source, seed, mayStopWrites, why } = order;
    const { operations, audit, clusters, faults, nodes } = this.#options;
    const drill = parseDrill(text, source);
    const endpoints = await this.#endpointsOf(clusterId);
    const { refusals } = this.check(order);
    const other = operations.runningOn(clusterId);
    if (other !== null) refusals.push(`"${other.title}" is still running; wait for its end.`);
    if (refusals.length > 0)
      throw new FailureError({
        kind: 'refused',
        message: refusals.join(' '),
        nextStep: 'Nothing was done. Bring the cluster to where it takes writes, then run the drill again.',
      });
    const title = `Drill ${drill.name}`;
    const operation = operations.begin({ kind: 'drillRun', title, clusterId }, async (run) => {
      await clusters.refuseWhileHeld(clusterId);
      const startedAtUnixMs = faults.clock();
      const port = { nodes, faults, destroyCluster: refuseDestruction };
      const { verdict, summary, steps, expectations, healing, figures } = await runDrill(port, run, {
        clusterId,
        drill,
        seed,
        mayStopWrites,
        endpoints,
      });
      this.#keep({
        operationId: run.operationId,
        ...aboutOf(drill),
        text,
        seed,
        cluster: faults.situation(clusterId).cluster.name,
        clusterId,
        who: loginHere(),
        why,
        startedAtUnixMs,
        endedAtUnixMs: faults.clock(),
        verdict,
        summary,
        steps,
        expectations,
        healing,
        figures,
      });
      if (verdict === 'pass') return summary;
      if (verdict === 'unknown') return { state: 'unknown', outcome: summary };
      throw new FailureError({
        kind: `drill${verdict[0]?.toUpperCase()}${verdict.slice(1)}`,
        message: summary,
        nextStep: `Read its report; seed ${seed} draws the same targets and times again.`,
      });
    });
    audit.explain(operation.operationId, why);
    return operation;
  }

  /** Newest first. */
  reports(clusterId: string | null): DrillReport[] {
    const about = { kind: REPORT, schema: drillReportSchema, limit: MAX_REPORTS };
    return this.#options.store.findDocuments(about, (report) => clusterId === null || report.clusterId === clusterId);
  }

  /** Throws FailureError `notFound`. */
  report(operationId: string): DrillReport {
    const report = this.#options.store.getDocument(REPORT, operationId, drillReportSchema);
    if (report !== null) return report;
    throw new FailureError({
      kind: 'notFound',
      message: `There is no report of a drill ${operationId}.`,
      nextStep: `List the reports: the last ${MAX_REPORTS} are kept, and a drill that was interrupted has none.`,
    });
  }

  /** Throws FailureError `notFound`. */
  page(operationId: string): string {
    const report = this.report(operationId);
    const isBefore = (one: DrillReport) => one.drill === report.drill && one.startedAtUnixMs < report.startedAtUnixMs;
    return reportPage(report, this.reports(report.clusterId).find(isBefore) ?? null);
  }

  #keep(report: DrillReport): void {
    const { store } = this.#options;
    store.putDocument(REPORT, report.operationId, report);
    for (const { operationId } of store.listDocuments(REPORT, drillReportSchema, 2 * MAX_REPORTS).slice(MAX_REPORTS))
      store.removeDocument(REPORT, operationId);
  }

  async #endpointsOf(clusterId: string): Promise<EtcdEndpoint[]> {
    const { endpoints, tls } = await this.#options.clusters.access(clusterId);
    const [ca = '', cert = '', key = ''] = await Promise.all(
      [tls.ca, tls.cert, tls.key].map((file) => readFile(file, 'utf8')),
    );
    return endpoints.map((endpoint) => ({ endpoint, tls: { ca, cert, key } }));
  }
}

/** Why steps could not be done with the cluster as it is now. */
function impossibleSteps({ steps }: Drill, picture: Picture): string[] {
  const moment = { picture, random: new Random(0) };
  return steps.flatMap((step, at) => {
    const kind: StepKind = stepKinds[step.verb as keyof typeof stepKinds];
    const action = kind.actionOf?.(moment, step.of, step.lasts?.fromMs ?? 0);
    return typeof action === 'string' ? [`Step ${at + 1}: ${action}.`] : [];
  });
}

function aboutOf({ name, about }: Drill): Pick<DrillReport, 'drill' | 'about'> {
  return { drill: name, about };
}

function refuseDestruction(): never {
  throw new Error('no step of a drill destroys a cluster');
}
