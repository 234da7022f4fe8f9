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
import { PersonalMarks } from './personal-marks.ts';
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
  /** Keyed by the person's name. */
  readonly #personal = new Map<string, PersonalMarks>();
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

  /** Newest first. `reader`: the person whose marks they have. Default: the state folder's owner. */
  list(reader?: string): Incident[] {
    return [...this.#logOf(reader).incidents];
  }

  #logOf(reader: string | undefined): Pick<IncidentLog, 'mark'> & { readonly incidents: readonly Incident[] } {
    if (reader === undefined) return this.#log;
    return this.#personal.getOrInsertComputed(reader, () => new PersonalMarks(this.#store, this.#log, reader));
  }

  watch(signal?: AbortSignal, reader?: string): AsyncGenerator<Incident[], void, void> {
    return streamLatestValues({ read: () => this.list(reader), subscribe: this.#listeners.add, signal });
  }

  /** Runs `work` and stores what it changed. */
  change(work: (log: SymptomLog) => void): void {
    this.#log.change(work);
    this.#save();
  }

  markRead(upToIncidentId: number, reader?: string): void {
    const unread = this.list(reader).filter(({ isRead, incidentId }) => !isRead && incidentId <= upToIncidentId);
    this.#mark(reader, unread, () => ({ isRead: true }));
  }

  /** An incident that the operator has already read about needs no notification. */
  takeNotifications(reader?: string): Incident[] {
    const news = this.list(reader).filter(({ told, isRead, endedAtUnixMs }) =>
      told === 'nothing' ? !isRead : told === 'beginning' && endedAtUnixMs !== null,
    );
    this.#mark(reader, news, ({ endedAtUnixMs }) => ({ told: endedAtUnixMs === null ? 'beginning' : 'end' }));
    return news;
  }

  #mark(reader: string | undefined, ...[incidents, marksOf]: Parameters<IncidentLog['mark']>): void {
    if (incidents.length > 0) this.#logOf(reader).mark(incidents, marksOf);
    if (incidents.length > 0 && reader !== undefined) this.#listeners.tell();
    this.#save();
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
