/** Notes that operators put on moments of a cluster. They are kept in the fleet file. */
import { randomUUID } from 'node:crypto';
import { type ClusterPeriod, MOST_HAPPENINGS, type Note, noteSchema } from '../../../contract/incidents.ts';
import { loginHere } from '../../state/audit/this-console.ts';
import type { FleetStore } from '../../state/store/store.ts';

const NOTE = 'note';

/** Throws FailureError `notFound`. */
export function addNote(store: FleetStore, given: Omit<Note, 'noteId' | 'who'>): Note {
  store.cluster(given.clusterId);
  const note = { ...given, noteId: randomUUID(), who: loginHere() };
  store.putDocument(NOTE, note.noteId, note);
  return note;
}

export function removeNote(store: FleetStore, noteId: string): void {
  store.removeDocument(NOTE, noteId);
}

/** Oldest first. */
export function notesIn(store: FleetStore, { clusterId, fromUnixMs, toUnixMs }: ClusterPeriod): Note[] {
  const isIn = (note: Note) => note.clusterId === clusterId && note.atUnixMs >= fromUnixMs && note.atUnixMs <= toUnixMs;
  return store
    .findDocuments({ kind: NOTE, schema: noteSchema, limit: MOST_HAPPENINGS }, isIn)
    .sort((a, b) => a.atUnixMs - b.atUnixMs);
}
