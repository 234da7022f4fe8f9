/** Notes that operators attach to points in a cluster's history. They are kept in the fleet file. */
import { randomUUID } from 'node:crypto';
import {
  type ClusterPeriod,
  MAX_PERIOD_ACTIVITY_ITEMS,
  type IncidentNote,
  incidentNoteSchema,
} from '../../../contract/incidents/incidents.ts';
import { currentAuthor } from '../../state/computer/person.ts';
import type { FleetStore } from '../../state/store/store.ts';

const NOTE = 'note';

/** Throws FailureError `notFound`. */
export function addIncidentNote(store: FleetStore, given: Omit<IncidentNote, 'noteId' | 'who'>): IncidentNote {
  store.cluster(given.clusterId);
  const note = { ...given, noteId: randomUUID(), who: currentAuthor() };
  store.putDocument(NOTE, note.noteId, note);
  return note;
}

export function removeIncidentNote(store: FleetStore, noteId: string): void {
  store.removeDocument(NOTE, noteId);
}

/** Oldest first. */
export function incidentNotesIn(store: FleetStore, { clusterId, fromUnixMs, toUnixMs }: ClusterPeriod): IncidentNote[] {
  const isIn = (note: IncidentNote) =>
    note.clusterId === clusterId && note.atUnixMs >= fromUnixMs && note.atUnixMs <= toUnixMs;
  return store
    .findDocuments({ kind: NOTE, schema: incidentNoteSchema, limit: MAX_PERIOD_ACTIVITY_ITEMS }, isIn)
    .sort((a, b) => a.atUnixMs - b.atUnixMs);
}
