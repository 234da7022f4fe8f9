/** Derives incidents from symptoms. An incident keeps its number when symptoms join or leave it. */
import { isOutage } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import type { Incident } from '../../../../contract/incidents/incidents.ts';
import { type SymptomGroup, groupSymptoms, incidentOfGroup } from './grouping.ts';
import type { TrackedSymptom } from './tracked-symptom.ts';
import { newestFirst, SymptomLog } from './symptom-log.ts';

/** Outages and other incidents are counted separately, so that a recurring minor problem cannot evict an outage. */
const KEPT = 500;

/** The causes that a status may show. An incident stays open for a while after its trouble, when a new one may begin. */
export function presentCausesOf(incidents: readonly Incident[], log: SymptomLog) {
  const present = log.symptoms.filter((one) => one.endedAtUnixMs === null && !log.isSuperseded(one));
  return incidents.flatMap(({ incidentId, cause, endedAtUnixMs }) =>
    cause && endedAtUnixMs === null && present.some(({ partOf }) => partOf === incidentId)
      ? { incidentId, ...cause }
      : [],
  );
}

export class IncidentLog {
  /** Newest first. A change replaces the list. */
  incidents: readonly Incident[] = [];
  readonly #log: SymptomLog;
  /** The worst symptom of each incident, by the incident's number. */
  #worst = new Map<number, TrackedSymptom>();
  #lastNumber = 0;

  constructor(symptoms: readonly TrackedSymptom[] = []) {
    this.#log = new SymptomLog(symptoms);
    this.#regroup();
  }

  /** A change replaces the list and the changed symptom. */
  get symptoms(): readonly TrackedSymptom[] {
    return this.#log.symptoms;
  }

  change(work: (log: SymptomLog) => void): void {
    const before = this.symptoms;
    work(this.#log);
    if (this.symptoms !== before) this.#regroup();
  }

  worstIdOf({ incidentId }: Incident): number {
    return this.#worst.get(incidentId)?.incidentId ?? 0;
  }

  /** Read and notification marks belong to the worst symptom, so an incident that worsens is reported again. */
  mark(
    incidents: readonly Incident[],
    marksOf: (incident: Incident) => Partial<Pick<Incident, 'isRead' | 'told'>>,
  ): void {
    this.change((log) => {
      for (const incident of incidents) {
        const worst = this.#worst.get(incident.incidentId);
        if (worst !== undefined) log.put({ ...worst, ...marksOf(incident) });
      }
    });
  }

  #regroup(): void {
    const counts = { outages: 0, others: 0 };
    const fits = (group: SymptomGroup) => ++counts[group.some(isOutage) ? 'outages' : 'others'] <= KEPT;
    const groups = this.#numbered(groupSymptoms(this.symptoms))
      .map((group) => ({ group, incident: incidentOfGroup(group) }))
      .sort((a, b) => newestFirst(a.incident, b.incident))
      .filter(({ group }) => fits(group) || group.some(({ endedAtUnixMs }) => endedAtUnixMs === null));
    this.#log.symptoms = groups.flatMap(({ group }) => group).sort(newestFirst);
    this.#worst = new Map(groups.map(({ group, incident }) => [incident.incidentId, group[0]]));
    this.incidents = groups.map(({ incident }) => incident);
  }

  /**
   * If an incident splits, the group with its former worst symptom keeps the number, or else the worse group does. New
   * numbers are assigned in chronological order.
   */
  #numbered(groups: readonly SymptomGroup[]): SymptomGroup[] {
    const numbers = new Map<SymptomGroup, number>();
    const taken = new Set<number>();
    const byWorst = new Map(groups.map((group) => [group[0].incidentId, group]));
    const owners = new Map([...this.#worst].map(([number, { incidentId }]) => [number, byWorst.get(incidentId)]));
    for (const group of groups) {
      const free = group
        .flatMap((one) => one.partOf ?? [])
        .filter((number) => !taken.has(number) && (owners.get(number) ?? group) === group);
      if (free.length === 0) continue;
      numbers.set(group, Math.min(...free));
      taken.add(Math.min(...free));
    }
    this.#lastNumber = Math.max(this.#lastNumber, ...taken);
    return groups
      .toSorted((a, b) => newestFirst(b[0], a[0]))
      .map((group) => {
        const partOf = numbers.get(group) ?? ++this.#lastNumber;
        const joined = (one: TrackedSymptom) => (one.partOf === partOf ? one : { ...one, partOf });
        return [joined(group[0]), ...group.slice(1).map(joined)];
      });
  }
}
