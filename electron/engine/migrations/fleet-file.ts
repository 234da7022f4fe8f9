/** The schema of fleet.db as a list of migrations: step i changes `user_version` from i to i + 1. Existing steps are never edited. */
export const FLEET_FILE_STEPS: readonly string[] = [
  `CREATE TABLE hosts (host_id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, address TEXT NOT NULL, port INTEGER NOT NULL,
     user TEXT NOT NULL, doc TEXT NOT NULL, UNIQUE (address, port, user));
   CREATE TABLE clusters (cluster_id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, doc TEXT NOT NULL);
   CREATE TABLE members (node_id TEXT PRIMARY KEY, member_slot INTEGER NOT NULL,
     cluster_id TEXT NOT NULL REFERENCES clusters ON DELETE CASCADE, host_id TEXT NOT NULL REFERENCES hosts,
     doc TEXT NOT NULL, UNIQUE (cluster_id, member_slot));
   CREATE TABLE faults (fault_id TEXT PRIMARY KEY, cluster_id TEXT NOT NULL REFERENCES clusters ON DELETE CASCADE,
     doc TEXT NOT NULL);
   CREATE TABLE operations (operation_id TEXT PRIMARY KEY, state TEXT NOT NULL, doc TEXT NOT NULL);
   CREATE TABLE events (event_id INTEGER PRIMARY KEY AUTOINCREMENT, cluster_id TEXT, doc TEXT NOT NULL);
   CREATE INDEX events_of_cluster ON events (cluster_id, event_id);`,
  `CREATE TABLE documents (kind TEXT NOT NULL, key TEXT NOT NULL, doc TEXT NOT NULL, PRIMARY KEY (kind, key));`,
  // The same address may be two hosts behind different jump hosts. So the jump hosts are part of the unique key.
  `CREATE TABLE hosts_2 (host_id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, address TEXT NOT NULL, port INTEGER NOT NULL,
     user TEXT NOT NULL, alias TEXT NOT NULL, via TEXT NOT NULL, doc TEXT NOT NULL,
     UNIQUE (address, port, user, alias, via));
   INSERT INTO hosts_2 SELECT host_id, name, address, port, user, '', '',
     json_set(doc, '$.alias', NULL, '$.via', NULL) FROM hosts ORDER BY rowid;
   DROP TABLE hosts;
   ALTER TABLE hosts_2 RENAME TO hosts;`,
  `UPDATE hosts SET doc = json_set(doc, '$.transport', 'builtin');`,
  // Two hosts that swap addresses are changed one after the other. In between, both have the same address.
  `CREATE TABLE hosts_3 (host_id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, doc TEXT NOT NULL);
   INSERT INTO hosts_3 SELECT host_id, name, doc FROM hosts ORDER BY rowid;
   DROP TABLE hosts;
   ALTER TABLE hosts_3 RENAME TO hosts;`,
  // No table changes. Documents have new optional fields, such as labels, which earlier releases would drop when they write.
  '',
];
