CREATE TABLE clusters (cluster_id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, doc TEXT NOT NULL);
CREATE TABLE members (node_id TEXT PRIMARY KEY, member_slot INTEGER NOT NULL,
     cluster_id TEXT NOT NULL REFERENCES clusters ON DELETE CASCADE, host_id TEXT NOT NULL REFERENCES hosts,
     doc TEXT NOT NULL, UNIQUE (cluster_id, member_slot));
CREATE TABLE faults (fault_id TEXT PRIMARY KEY, cluster_id TEXT NOT NULL REFERENCES clusters ON DELETE CASCADE,
     doc TEXT NOT NULL);
CREATE TABLE operations (operation_id TEXT PRIMARY KEY, state TEXT NOT NULL, doc TEXT NOT NULL);
CREATE TABLE events (event_id INTEGER PRIMARY KEY AUTOINCREMENT, cluster_id TEXT, doc TEXT NOT NULL);
CREATE INDEX events_of_cluster ON events (cluster_id, event_id);
CREATE TABLE documents (kind TEXT NOT NULL, key TEXT NOT NULL, doc TEXT NOT NULL, PRIMARY KEY (kind, key));
CREATE TABLE "hosts" (host_id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, doc TEXT NOT NULL);
PRAGMA user_version = 6;
