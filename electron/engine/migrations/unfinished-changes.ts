/** Converts the stored progress of the changes that have begun and not succeeded. */

/** The kinds of documents that hold it. Up to 0.4.0, actions and reboots had kinds of their own. */
export const UNFINISHED_CHANGE_KINDS = ['unfinishedChange', 'actionProgress', 'reboot'];

/** Such a document has one change instead of a list, and lacks some fields. The caller validates the result. */
export function migrateUnfinishedChanges(doc: unknown): unknown[] {
  return [doc].flat().map((change) => ({ title: '', skipsDone: true, done: [], ...(change as object) }));
}
