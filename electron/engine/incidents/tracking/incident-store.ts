/** The incidents and their thresholds in the fleet file, and which notifications were sent. */
import {
  type Incident,
  type IncidentThresholds,
  incidentThresholdsSchema,
} from '../../../contract/incidents/incidents.ts';
import { migrateSymptom } from '../../migrations/incidents.ts';
import { streamLatestValues } from '../../state/basics/latest.ts';
import { Listeners } from '../../state/basics/listeners.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { IncidentLog } from './pure/incident-log.ts';
import { type TrackedSymptom, trackedSymptomSchema } from './pure/tracked-symptom.ts';
import type { SymptomLog } from './pure/symptom-log.ts';

const INCIDENT = 'incident';
const storedSymptomSchema = trackedSymptomSchema.loose().transform(migrateSymptom).pipe(trackedSymptomSchema);
const THRESHOLDS = ['setting', 'incidentThresholds'] as const;

export class IncidentStore {
  readonly #store: FleetStore;
  readonly #log: IncidentLog;
  readonly #listeners = new Listeners();
  #saved: readonly TrackedSymptom[];
  #thresholds: IncidentThresholds;

  constructor(store: FleetStore) {
    this.#store = store;
    this.#saved = store.listDocuments(INCIDENT, storedSymptomSchema, Number.POSITIVE_INFINITY);
    this.#log = new IncidentLog(this.#saved);
    this.#thresholds = store.getDocument(...THRESHOLDS, incidentThresholdsSchema) ?? incidentThresholdsSchema.parse({});
  }

  get thresholds(): IncidentThresholds {
    return this.#thresholds;
  }

  setThresholds(thresholds: IncidentThresholds): IncidentThresholds {
    this.#store.putDocument(...THRESHOLDS, thresholds);
    this.#thresholds = thresholds;
    return thresholds;
  }

  /** Newest first. */
  list(): Incident[] {
    return [...this.#log.incidents];
  }

  watch(signal?: AbortSignal): AsyncGenerator<Incident[], void, void> {
    return streamLatestValues({ read: () => this.list(), subscribe: this.#listeners.add, signal });
  }

  /** Runs `work` and stores what it changed. */
  change(work: (log: SymptomLog) => void): void {
    this.#log.change(work);
    this.#save();
  }

  markRead(upToIncidentId: number): void {
    const unread = this.list().filter(({ isRead, incidentId }) => !isRead && incidentId <= upToIncidentId);
    this.#log.mark(unread, () => ({ isRead: true }));
    this.#save();
  }

  /** An incident that the operator has already read about needs no notification. */
  takeNotifications(): Incident[] {
    const news = this.list().filter(({ told, isRead, endedAtUnixMs }) =>
      told === 'nothing' ? !isRead : told === 'beginning' && endedAtUnixMs !== null,
    );
    this.#log.mark(news, ({ endedAtUnixMs }) => ({ told: endedAtUnixMs === null ? 'beginning' : 'end' }));
    this.#save();
    return news;
  }

  /** If the disk is full, a later call stores the changes. */
  #save(): void {
    const { symptoms } = this.#log;
    if (symptoms === this.#saved) return;
    this.#listeners.tell();
    const before = new Map(this.#saved.map((symptom) => [symptom.incidentId, symptom]));
    for (const symptom of symptoms) {
      const { incidentId } = symptom;
      if (before.get(incidentId) !== symptom) this.#store.putDocument(INCIDENT, String(incidentId), symptom);
      before.delete(incidentId);
    }
    for (const incidentId of before.keys()) this.#store.removeDocument(INCIDENT, String(incidentId));
    this.#saved = symptoms;
  }
}
