/** What each person of a shared console has read and was told. The owner's marks are in the symptoms themselves. */
import * as z from 'zod';
import { type Incident, incidentSchema } from '../../../contract/incidents/incidents.ts';
import { tryOrNull } from '../../state/basics/attempt.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { IncidentLog } from './pure/incident-log.ts';

/** A document for each person, with the marks by the id of each incident's worst symptom. */
const KIND = 'incidentMarks';
const marksSchema = z.record(z.string(), incidentSchema.pick({ isRead: true, told: true }));
type Marks = z.infer<typeof marksSchema>;

/** Lists and marks incidents as `IncidentLog` does, for one person. */
export class PersonalMarks {
  readonly #store: FleetStore;
  readonly #log: IncidentLog;
  readonly #name: string;
  #marks: Marks = {};

  constructor(store: FleetStore, log: IncidentLog, name: string) {
    this.#store = store;
    this.#log = log;
    this.#name = name;
    const stored = store.getDocument(KIND, name, marksSchema);
    // What had ended before a person's first visit is no news to them.
    if (stored === null) this.mark(log.incidents, ({ endedAtUnixMs }) => ({ isRead: endedAtUnixMs !== null }));
    else this.#marks = stored;
  }

  get incidents(): readonly Incident[] {
    return this.#log.incidents.map((incident) => Object.assign({}, incident, this.#marksOf(incident)));
  }

  mark(incidents: readonly Incident[], marksOf: (incident: Incident) => Partial<Marks[string]>): void {
    const news = new Map(incidents.map((incident) => [incident.incidentId, marksOf(incident)]));
    this.#marks = Object.fromEntries(
      this.#log.incidents.map((one) => [
        this.#log.worstIdOf(one),
        { ...this.#marksOf(one), ...news.get(one.incidentId) },
      ]),
    );
    // On a full disk, the marks last as long as the engine.
    tryOrNull(() => this.#store.putDocument(KIND, this.#name, this.#marks));
  }

  #marksOf(incident: Incident): Marks[string] {
    return this.#marks[this.#log.worstIdOf(incident)] ?? { isRead: false, told: 'nothing' };
  }
}
