/** Turns troubles into incidents with a beginning and an end. Troubles that last only a moment are ignored. */
import type { Incident } from '../../../contract/incidents.ts';

export type Trouble = Pick<Incident, 'key' | 'kind' | 'level' | 'clusterId' | 'hostId' | 'title' | 'text'>;

/** What is wrong at one moment. */
export interface Look {
  readonly atUnixMs: number;
  readonly troubles: readonly Trouble[];
  /** Whether the state of this trouble is currently unknown. Its incident then stays open. */
  readonly isUnknown: (trouble: Trouble) => boolean;
}

/** A trouble that was seen lately. */
interface Tracked {
  readonly sinceUnixMs: number;
  seenAtUnixMs: number;
  /** Time of the first check that no longer found it. null: there was none since it was last seen. */
  goneAtUnixMs: number | null;
  /** Number of checks that found it, minus those that did not. */
  lead: number;
}

const KEPT = 500;
/** An open incident's `seenAtUnixMs` is renewed this often. */
const RENEW_MS = 10_000;
/** If two checks are further apart than this, the time between them counts as unobserved. */
const GAP_MS = 15_000;

export class IncidentLog {
  /** Newest first. A change replaces the list and the changed incident. */
  incidents: readonly Incident[];
  readonly #tracked = new Map<string, Tracked>();
  #lastId: number;

  constructor(incidents: readonly Incident[] = []) {
    this.incidents = incidents.toSorted(newestFirst);
    this.#lastId = Math.max(0, ...incidents.map(({ incidentId }) => incidentId));
    for (const { key, beganAtUnixMs, seenAtUnixMs, endedAtUnixMs } of incidents)
      if (endedAtUnixMs === null)
        this.#tracked.set(key, { sinceUnixMs: beganAtUnixMs, seenAtUnixMs, goneAtUnixMs: null, lead: 0 });
  }

  take({ atUnixMs, troubles, isUnknown }: Look, lastsMs: number): void {
    for (const trouble of troubles) this.#see(trouble, atUnixMs, lastsMs);
    for (const [key, tracked] of this.#tracked) {
      if (troubles.some((trouble) => trouble.key === key)) continue;
      const open = this.#open(key);
      if (open !== undefined && isUnknown(open)) continue;
      tracked.goneAtUnixMs ??= atUnixMs;
      tracked.lead -= 1;
      const { seenAtUnixMs, goneAtUnixMs, lead } = tracked;
      // Spikes that are present less than half of the time do not add up to an incident.
      if (atUnixMs - seenAtUnixMs < lastsMs && (open !== undefined || lead >= 0)) continue;
      this.#tracked.delete(key);
      const isEndKnown = goneAtUnixMs - seenAtUnixMs <= GAP_MS;
      if (open !== undefined) this.put({ ...open, seenAtUnixMs, endedAtUnixMs: seenAtUnixMs, isEndKnown });
    }
  }

  #see(trouble: Trouble, atUnixMs: number, lastsMs: number): void {
    const open = this.#open(trouble.key);
    const known = this.#tracked.get(trouble.key);
    const goesOn = known !== undefined && atUnixMs - known.seenAtUnixMs <= Math.max(GAP_MS, lastsMs);
    const { sinceUnixMs, lead } = goesOn ? known : { sinceUnixMs: atUnixMs, lead: 0 };
    this.#tracked.set(trouble.key, { sinceUnixMs, seenAtUnixMs: atUnixMs, goneAtUnixMs: null, lead: lead + 1 });
    const seen = { ...trouble, seenAtUnixMs: atUnixMs };
    if (open === undefined) {
      if (atUnixMs - sinceUnixMs >= lastsMs)
        this.#add({ ...seen, beganAtUnixMs: sinceUnixMs, endedAtUnixMs: null, isEndKnown: false, foundIn: 'live' });
    } else if (open.text !== trouble.text || atUnixMs - open.seenAtUnixMs >= RENEW_MS) this.put({ ...open, ...seen });
  }

  /**
   * Adds the incidents that recordings show for a time that this log did not see, which ended at `blindUpToUnixMs`.
   * One that touches a known incident corrects its times. Adding the same ones again changes nothing.
   */
  merge(recorded: readonly Incident[], blindUpToUnixMs: number): void {
    for (const found of recorded.toSorted(newestFirst).reverse()) {
      const known = this.incidents.findLast((one) => one.key === found.key && touch(one, found));
      if (known !== undefined) this.#correct(known, found, blindUpToUnixMs);
      else {
        const { key, beganAtUnixMs: sinceUnixMs, seenAtUnixMs } = found;
        const staysOpen = found.endedAtUnixMs === null && this.#open(key) === undefined;
        this.#add({ ...found, foundIn: 'recordings', endedAtUnixMs: staysOpen ? null : seenAtUnixMs });
        if (staysOpen) this.#tracked.set(key, { sinceUnixMs, seenAtUnixMs, goneAtUnixMs: null, lead: 0 });
      }
    }
  }

  #correct(known: Incident, found: Incident, blindUpToUnixMs: number): void {
    const beganAtUnixMs = Math.min(known.beganAtUnixMs, found.beganAtUnixMs);
    const { seenAtUnixMs } = found;
    const isEndKnown = found.isEndKnown || known.isEndKnown;
    const ended = { ...known, beganAtUnixMs, seenAtUnixMs, endedAtUnixMs: seenAtUnixMs, isEndKnown };
    if (known.seenAtUnixMs >= blindUpToUnixMs && found.isEndKnown && seenAtUnixMs < blindUpToUnixMs - GAP_MS) {
      // The trouble existed before and after the unobserved period, but not throughout it.
      this.put(ended);
      this.#add({ ...known, beganAtUnixMs: blindUpToUnixMs });
    } else if (seenAtUnixMs < known.seenAtUnixMs) this.put({ ...known, beganAtUnixMs });
    else if (known.endedAtUnixMs !== null || found.endedAtUnixMs !== null) this.put(ended);
    else {
      this.put({ ...known, beganAtUnixMs, seenAtUnixMs });
      const tracked = this.#tracked.get(known.key);
      if (tracked) tracked.seenAtUnixMs = Math.max(tracked.seenAtUnixMs, seenAtUnixMs);
    }
  }

  put(incident: Incident): void {
    this.incidents = [incident, ...this.incidents.filter(({ incidentId }) => incidentId !== incident.incidentId)]
      .sort(newestFirst)
      .filter(({ endedAtUnixMs }, at) => at < KEPT || endedAtUnixMs === null);
  }

  #add(incident: Omit<Incident, 'incidentId' | 'isRead' | 'told'>): void {
    this.#lastId += 1;
    this.put({ ...incident, incidentId: this.#lastId, isRead: false, told: 'nothing' });
  }

  #open(key: string): Incident | undefined {
    return this.incidents.find((incident) => incident.key === key && incident.endedAtUnixMs === null);
  }
}

function newestFirst(a: Incident, b: Incident): number {
  return b.beganAtUnixMs - a.beganAtUnixMs || b.incidentId - a.incidentId;
}

/** The engine's and a recording's times for the same event may differ by this much. */
const SKEW_MS = 2000;

function touch(a: Incident, b: Incident): boolean {
  const endOf = ({ endedAtUnixMs, seenAtUnixMs }: Incident) => (endedAtUnixMs ?? seenAtUnixMs + RENEW_MS) + SKEW_MS;
  return a.beganAtUnixMs <= endOf(b) && b.beganAtUnixMs <= endOf(a);
}
