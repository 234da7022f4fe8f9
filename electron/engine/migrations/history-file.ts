/** The schema of history.db as a list of migrations: step i changes `user_version` from i to i + 1. Existing steps are never edited. */
export const HISTORY_FILE_STEPS: readonly string[] = [
  `CREATE TABLE layout (kind TEXT PRIMARY KEY, fields TEXT NOT NULL);
  CREATE TABLE subjects (subject_id INTEGER PRIMARY KEY, key TEXT NOT NULL UNIQUE, kind TEXT NOT NULL);
  CREATE TABLE seconds (at INTEGER PRIMARY KEY, rows BLOB NOT NULL);
  CREATE TABLE tens (subject_id INTEGER NOT NULL, at INTEGER NOT NULL, row BLOB NOT NULL,
    PRIMARY KEY (subject_id, at)) WITHOUT ROWID;
  CREATE TABLE minutes (subject_id INTEGER NOT NULL, at INTEGER NOT NULL, row BLOB NOT NULL,
    PRIMARY KEY (subject_id, at)) WITHOUT ROWID;`,
  `CREATE TABLE hours (subject_id INTEGER NOT NULL, at INTEGER NOT NULL, row BLOB NOT NULL,
    PRIMARY KEY (subject_id, at)) WITHOUT ROWID;`,
];
