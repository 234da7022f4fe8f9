/** The incidents and their thresholds in the fleet file, and which notifications were sent. */
import { type Incident, incidentSchema, type Thresholds, thresholdsSchema } from '../../contract/incidents.ts';
import { latest } from '../operations/latest.ts';
import type { FleetStore } from '../store/store.ts';
import { IncidentLog } from './pure/incident-log.ts';

const INCIDENT = 'incident';
const THRESHOLDS = ['setting', 'incidentThresholds'] as const;

export class KeptIncidents {
  readonly #store: FleetStore;
  readonly #log: IncidentLog;
  readonly #listeners = new Set<() => void>();
  #saved: readonly Incident[];
  #thresholds: Thresholds;

  constructor(store: FleetStore) {
    this.#store = store;
    this.#log = new IncidentLog(store.listDocuments(INCIDENT, incidentSchema, Number.POSITIVE_INFINITY));
    this.#saved = this.#log.incidents;
    this.#thresholds = store.getDocument(...THRESHOLDS, thresholdsSchema) ?? thresholdsSchema.parse({});
  }

  get thresholds(): Thresholds {
    return this.#thresholds;
  }

  setThresholds(thresholds: Thresholds): Thresholds {
    this.#store.putDocument(...THRESHOLDS, thresholds);
    this.#thresholds = thresholds;
    return thresholds;
  }

  /** Newest first. */
  list(): Incident[] {
    return [...this.#log.incidents];
  }

  watch(signal?: AbortSignal): AsyncGenerator<Incident[], void, void> {
    const subscribe = (onChange: () => void) => {
      this.#listeners.add(onChange);
      return () => this.#listeners.delete(onChange);
    };
    return latest({ read: () => this.list(), subscribe, signal });
  }

  /** Runs `work` and stores what it changed. If the disk is full, a later call stores the changes. */
  change(work: (log: IncidentLog) => void): void {
    work(this.#log);
    const { incidents } = this.#log;
    if (incidents === this.#saved) return;
    for (const listener of this.#listeners) listener();
    const before = new Map(this.#saved.map((incident) => [incident.incidentId, incident]));
    for (const incident of incidents) {
      const { incidentId } = incident;
      if (before.get(incidentId) !== incident) this.#store.putDocument(INCIDENT, String(incidentId), incident);
      before.delete(incidentId);
    }
    for (const incidentId of before.keys()) this.#store.removeDocument(INCIDENT, String(incidentId));
    this.#saved = incidents;
  }

  markRead(upToIncidentId: number): void {
    this.change((log) => {
      for (const one of log.incidents)
        if (!one.isRead && one.incidentId <= upToIncidentId) log.put({ ...one, isRead: true });
    });
  }

  /** An incident that the operator has already read about needs no notification. */
  takeNews(): Incident[] {
    const news = this.list().filter(({ told, isRead, endedAtUnixMs }) =>
      told === 'nothing' ? !isRead : told === 'beginning' && endedAtUnixMs !== null,
    );
    this.change((log) => {
      for (const one of news) log.put({ ...one, told: one.endedAtUnixMs === null ? 'beginning' : 'end' });
    });
    return news;
  }
}
