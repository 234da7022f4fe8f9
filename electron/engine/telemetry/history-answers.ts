/** Answers the contract's calls about history. */

import * as z from 'zod';
import type { HistoryBatch, HistoryCatalogue, HistoryQuestion, HistoryStatus } from '../../contract/history.ts';
import { metricsOf, subjectKindOf, subjectKinds } from '../../contract/metrics.ts';
import type { Period } from '../../contract/period.ts';
import { FailureError } from '../failures/failure.ts';
import type { FleetStore } from '../store/store.ts';
import type { History } from './history.ts';
import { openMetrics } from './open-metrics.ts';
import { prometheusHistory } from './prometheus/prometheus-history.ts';
import { PrometheusServer } from './prometheus/server.ts';
import { queryHistory } from './query.ts';
import { ROLLED_UP, SECONDS } from './store/tiers.ts';

const SETTINGS = 'setting';
const PROMETHEUS = 'prometheus';
const prometheusSettingSchema = z.object({ url: z.string() });

export interface HistoryAnswersOptions {
  readonly history: History;
  readonly fleet: FleetStore;
  /** Path of the history file. */
  readonly path: string;
  readonly clock: () => number;
}

export class HistoryAnswers {
  readonly #options: HistoryAnswersOptions;

  constructor(options: HistoryAnswersOptions) {
    this.#options = options;
  }

  /** Throws FailureError `noPrometheus`. */
  async query(question: HistoryQuestion): Promise<HistoryBatch> {
    if (question.source === 'prometheus') return await this.#askPrometheus(question);
    return queryHistory(this.#options.history, question, this.#options.clock());
  }

  async catalogue(): Promise<HistoryCatalogue> {
    const { history } = this.#options;
    const filed = (await history.store?.facts().catch(() => null))?.subjects ?? [];
    const subjects = [...new Set([...filed, ...history.rings.subjects()])].sort();
    return {
      metrics: subjectKinds.flatMap((kind) =>
        metricsOf(kind).map(([metric, { unit, help }]) => ({ kind, metric, unit, help })),
      ),
      subjects: subjects.flatMap((subject) => {
        const kind = subjectKindOf(subject);
        return kind === null ? [] : [{ subject, kind, name: this.nameOf(subject) }];
      }),
    };
  }

  /** Saves the address after the server has answered. Throws FailureError `prometheusFailed`. */
  async setPrometheus(url: string | null): Promise<{ version: string | null }> {
    const { fleet } = this.#options;
    if (url === null) {
      fleet.removeDocument(SETTINGS, PROMETHEUS);
      return { version: null };
    }
    const version = await new PrometheusServer(url).version();
    fleet.putDocument(SETTINGS, PROMETHEUS, { url });
    return { version };
  }

  prometheusUrl(): string | null {
    return this.#options.fleet.getDocument(SETTINGS, PROMETHEUS, prometheusSettingSchema)?.url ?? null;
  }

  #askPrometheus(question: HistoryQuestion): Promise<HistoryBatch> {
    const url = this.prometheusUrl();
    if (url === null)
      throw new FailureError({
        kind: 'noPrometheus',
        message: 'No Prometheus server is set as a source of history.',
        nextStep: "Set its address, or use this console's own history.",
        remedies: [{ kind: 'setPrometheus' }],
      });
    return prometheusHistory(
      new PrometheusServer(url),
      question,
      (hostId) => this.#options.fleet.getHost(hostId)?.address ?? null,
    );
  }

  /** Yields OpenMetrics text in pieces. */
  async *export(period: Period): AsyncGenerator<string, void, void> {
    const { history, clock } = this.#options;
    const { subjects } = await this.catalogue();
    yield* openMetrics({ history, subjects, ...period, nowUnixMs: clock() });
  }

  async status(): Promise<HistoryStatus> {
    const { history, path } = this.#options;
    const facts = await history.store?.facts().catch(() => null);
    const without = {
      state: 'unusable',
      notice: null,
      droppedSeconds: 0,
      waitingSeconds: 0,
      lastFailure: null,
    } as const;
    return {
      ...(history.store?.status ?? without),
      lateBatches: history.lateBatches,
      memoryBytes: history.rings.bytes,
      file: facts ? { path, bytes: facts.bytes, oldestUnixMs: facts.oldestUnixMs } : null,
      prometheusUrl: this.prometheusUrl(),
      tiers: [SECONDS, ...ROLLED_UP].map(({ stepSeconds, keptSeconds }) => ({ stepSeconds, keptSeconds })),
    };
  }

  /** Name of a subject for people. Its id, if it is no longer in the fleet. */
  nameOf(subject: string): string {
    const { fleet } = this.#options;
    const [id = '', ...mount] = subject.split(':');
    const name = fleet.getHost(id)?.name ?? fleet.getMember(id)?.name ?? fleet.getCluster(id)?.name ?? id;
    return mount.length === 0 ? name : `${name}:${mount.join(':')}`;
  }
}
