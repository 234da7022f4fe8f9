/**
 * Stores the fleet's desired state in one SQLite file of the state folder: hosts, clusters, members, operations,
 * timeline and faults. Samples and connections are not stored here.
 *
 * Each row is a JSON document, which is parsed again when it is read. Other columns are for searching and against
 * duplicates. SQLite's `user_version` is the version of the schema. An unreadable file is an error. It is never
 * replaced by an empty one, because then the console would not know where its nodes are.
 */
import { statSync } from 'node:fs';
import type { DatabaseSync, SQLInputValue } from 'node:sqlite';
import * as z from 'zod';
import type { ClusterPeriod } from '../../../contract/incidents/incidents.ts';
import { type FaultView, faultViewSchema, type Operation, operationSchema } from '../../../contract/model/model.ts';
import { type TimelineEvent, timelineEventSchema } from '../../../contract/state/timeline-event.ts';
import { migrateUnfinishedChanges, UNFINISHED_CHANGE_KINDS } from '../../migrations/unfinished-changes.ts';
import { Listeners } from '../basics/listeners.ts';
import { FailureError } from '../failures/failure.ts';
import { corruptFleetFileError, openFleetFile } from './fleet-file.ts';
import { mergePairs, pairsOfService } from './pure/pairs.ts';
import {
  type StoredCluster,
  type StoredHost,
  type StoredMember,
  storedClusterSchema,
  storedHostSchema,
  storedMemberSchema,
  type UnfinishedChange,
  unfinishedChangeSchema,
} from './records.ts';

const UNFINISHED = `FROM documents WHERE kind IN ('${UNFINISHED_CHANGE_KINDS.join("', '")}') AND key = ?`;
const unfinishedChangesSchema = z.preprocess(migrateUnfinishedChanges, z.array(unfinishedChangeSchema));

export type NewTimelineEvent = Omit<TimelineEvent, 'eventId' | 'atUnixMs'> & { atUnixMs?: number };

/** Throws FailureError `storeCorrupt` or `storeTooNew` if the file cannot be used. */
export class FleetStore {
  /**
   * The file's inode number. It stays the same when the file is moved on its file system or the computer gets another
   * name. A copy has a different one.
   */
  readonly fileId: string;
  readonly #database: DatabaseSync;
  readonly #path: string;
  readonly #clock: () => number;
  /** Cached rows, by query and id. Clusters and members are read many times a second but rarely change. */
  readonly #known = new Map<string, Map<string | undefined, readonly unknown[]>>();
  /** This cache survives writes, so that adding one host does not reparse all the others. null: not read yet. */
  #hostsById: Map<string, StoredHost> | null = null;
  /** The operations that were listed last. Each snapshot of the fleet lists the same ones again. */
  #listed = new Map<string, Operation>();
  readonly #changeListeners = new Listeners();
  readonly #eventListeners = new Listeners<TimelineEvent>();
  /** Calls the listener after each change of hosts, clusters, members or faults. */
  readonly onChange = this.#changeListeners.add;
  /** Calls the listener with each new event. */
  readonly onEvent = this.#eventListeners.add;

  constructor(options: { path: string; clock: () => number }) {
    this.#path = options.path;
    this.#clock = options.clock;
    this.#database = openFleetFile(options.path);
    this.fileId = String(statSync(options.path, { bigint: true }).ino);
  }

  close(): void {
    this.#database.close();
  }

  /** Runs `change` in a transaction. */
  transaction<T>(change: () => T): T {
    this.#database.exec('BEGIN IMMEDIATE');
    try {
      const result = change();
      this.#database.exec('COMMIT');
      return result;
    } catch (error) {
      this.#database.exec('ROLLBACK');
      this.#known.clear();
      this.#listed.clear();
      this.#hostsById = null;
      throw error;
    }
  }

  // Hosts

  get #hosts(): Map<string, StoredHost> {
    this.#hostsById ??= new Map(
      this.#read(storedHostSchema, 'SELECT doc FROM hosts ORDER BY rowid').map((host) => [host.hostId, host]),
    );
    return this.#hostsById;
  }

  listHosts(): StoredHost[] {
    return [...this.#hosts.values()];
  }

  getHost(hostId: string): StoredHost | null {
    return this.#hosts.get(hostId) ?? null;
  }

  putHost(host: StoredHost): void {
    const doc = JSON.stringify(storedHostSchema.parse(host));
    this.#run(
      `INSERT INTO hosts (host_id, name, doc) VALUES (?, ?, ?)
       ON CONFLICT (host_id) DO UPDATE SET name = excluded.name, doc = excluded.doc`,
      [host.hostId, host.name, doc],
    );
    this.#hostsById?.set(host.hostId, this.#parse(storedHostSchema, { doc }));
    this.#changed();
  }

  removeHost(hostId: string): void {
    this.#run('DELETE FROM hosts WHERE host_id = ?', [hostId]);
    this.#hostsById?.delete(hostId);
    this.#changed();
  }

  // Clusters and members

  listClusters(): StoredCluster[] {
    return this.#recall(storedClusterSchema, 'SELECT doc FROM clusters ORDER BY rowid');
  }

  getCluster(clusterId: string): StoredCluster | null {
    return this.#recall(storedClusterSchema, 'SELECT doc FROM clusters WHERE cluster_id = ?', clusterId)[0] ?? null;
  }

  /** Throws FailureError `notFound`. */
  cluster(clusterId: string): StoredCluster {
    const cluster = this.getCluster(clusterId);
    if (cluster) return cluster;
    throw new FailureError({
      kind: 'notFound',
      message: `There is no cluster ${clusterId}.`,
      nextStep: 'List the clusters again; it may have been destroyed.',
    });
  }

  /** Derives `wasProvisioned`, unless it is given. Merges its pairs with the stored ones, for all clusters in them. */
  putCluster(given: StoredCluster): void {
    const before = this.getCluster(given.clusterId);
    const wasProvisioned = given.wasProvisioned || before?.lifecycle === 'provisioned' || before?.wasProvisioned;
    const cluster = { ...given, wasProvisioned: given.lifecycle === 'provisioned' ? undefined : wasProvisioned };
    const stored = this.listClusters();
    const all = mergePairs([...stored, given].flatMap(({ pairs = [] }) => pairs));
    this.#writeCluster({ ...cluster, pairs: pairsOfService(all, given.clusterId) });
    for (const other of stored.filter(({ clusterId }) => clusterId !== given.clusterId)) {
      const pairs = pairsOfService(all, other.clusterId);
      if (JSON.stringify(pairs) !== JSON.stringify(other.pairs)) this.#writeCluster({ ...other, pairs });
    }
  }

  #writeCluster(cluster: StoredCluster): void {
    this.#write(
      `INSERT INTO clusters (cluster_id, name, doc) VALUES (?, ?, ?)
       ON CONFLICT (cluster_id) DO UPDATE SET name = excluded.name, doc = excluded.doc`,
      [cluster.clusterId, cluster.name, JSON.stringify(storedClusterSchema.parse(cluster))],
    );
  }

  /** Also removes its members, faults and plan. A later cluster with that name is a different one. */
  removeCluster(clusterId: string): void {
    this.#write("DELETE FROM documents WHERE kind = 'plan' AND doc ->> '$.draft.clusterId' = ?", [clusterId]);
    this.#write(
      "DELETE FROM documents WHERE kind IN ('completeUpTo', 'historyBacklog', 'watchedPorts', 'brokenPaths', 'rehearsal', 'lastSeen', 'auditCopies', 'memberships') AND key = ?",
      [clusterId],
    );
    this.putUnfinishedChanges(clusterId, []);
    this.#write('DELETE FROM clusters WHERE cluster_id = ?', [clusterId]);
  }

  /** Sorted by member slot. Does not include members that the cluster has removed. */
  listMembers(clusterId: string): StoredMember[] {
    return this.#membersOf(clusterId).filter((member) => !member.isLeaving);
  }

  /** Members that the cluster has removed, but whose hosts may still have their files. */
  listLeaving(clusterId: string): StoredMember[] {
    return this.#membersOf(clusterId).filter((member) => member.isLeaving);
  }

  /** The cluster's members, followed by its removed members. */
  listNodes(clusterId: string): StoredMember[] {
    return [...this.listMembers(clusterId), ...this.listLeaving(clusterId)];
  }

  #membersOf(clusterId: string): StoredMember[] {
    return this.#recall(
      storedMemberSchema,
      'SELECT doc FROM members WHERE cluster_id = ? ORDER BY member_slot',
      clusterId,
    );
  }

  listMembersOnHost(hostId: string): StoredMember[] {
    return this.#recall(storedMemberSchema, 'SELECT doc FROM members WHERE host_id = ? ORDER BY rowid', hostId);
  }

  getMember(nodeId: string): StoredMember | null {
    return this.#recall(storedMemberSchema, 'SELECT doc FROM members WHERE node_id = ?', nodeId)[0] ?? null;
  }

  putMember(member: StoredMember): void {
    this.#write(
      `INSERT INTO members (node_id, cluster_id, member_slot, host_id, doc) VALUES (?, ?, ?, ?, ?)
       ON CONFLICT (node_id) DO UPDATE SET member_slot = excluded.member_slot, host_id = excluded.host_id, doc = excluded.doc`,
      [
        member.nodeId,
        member.clusterId,
        member.memberSlot,
        member.hostId,
        JSON.stringify(storedMemberSchema.parse(member)),
      ],
    );
  }

  removeMember(nodeId: string): void {
    this.#write('DELETE FROM members WHERE node_id = ?', [nodeId]);
  }

  /** Newest first. `key`: see `Resume`. */
  listUnfinishedChanges(key: string): UnfinishedChange[] {
    return this.#recall(unfinishedChangesSchema, `SELECT doc ${UNFINISHED} ORDER BY rowid DESC`, key)[0] ?? [];
  }

  putUnfinishedChanges(key: string, changes: readonly UnfinishedChange[]): void {
    if (changes.length === 0) this.#run(`DELETE ${UNFINISHED}`, [key]);
    else this.putDocument('unfinishedChange', key, changes);
    this.#changed();
  }

  // Faults

  /** Newest first. null: faults of all clusters. */
  listFaults(clusterId: string | null): FaultView[] {
    const where = 'WHERE ? IS NULL OR cluster_id = ?';
    return this.#read(faultViewSchema, `SELECT doc FROM faults ${where} ORDER BY rowid DESC`, clusterId, clusterId);
  }

  putFault(fault: FaultView): void {
    this.#write(
      `INSERT INTO faults (fault_id, cluster_id, doc) VALUES (?, ?, ?)
       ON CONFLICT (fault_id) DO UPDATE SET doc = excluded.doc`,
      [fault.faultId, fault.clusterId, JSON.stringify(faultViewSchema.parse(fault))],
    );
  }

  removeFault(faultId: string): void {
    this.#write('DELETE FROM faults WHERE fault_id = ?', [faultId]);
  }

  // Operations

  /** Newest first. */
  listOperations(limit: number): Operation[] {
    const rows = this.#database
      .prepare('SELECT operation_id AS id FROM operations ORDER BY rowid DESC LIMIT ?')
      .all(limit);
    const listed = rows.flatMap(({ id }) => this.#listed.get(String(id)) ?? this.getOperation(String(id)) ?? []);
    this.#listed = new Map(listed.map((one) => [one.operationId, one]));
    return listed;
  }

  listRunningOperations(): Operation[] {
    return this.#read(operationSchema, `SELECT doc FROM operations WHERE state IN ('pending', 'running')`);
  }

  getOperation(operationId: string): Operation | null {
    return this.#read(operationSchema, 'SELECT doc FROM operations WHERE operation_id = ?', operationId)[0] ?? null;
  }

  putOperation(operation: Operation): void {
    this.#listed.delete(operation.operationId);
    this.#run(
      `INSERT INTO operations (operation_id, state, doc) VALUES (?, ?, ?)
       ON CONFLICT (operation_id) DO UPDATE SET state = excluded.state, doc = excluded.doc`,
      [operation.operationId, operation.state, JSON.stringify(operation)],
    );
  }

  // Documents: shown plans, the audit, incidents, and known files on hosts

  getDocument<T>(kind: string, key: string, schema: z.ZodType<T>): T | null {
    return this.#read(schema, 'SELECT doc FROM documents WHERE kind = ? AND key = ?', kind, key)[0] ?? null;
  }

  /** Sorted by the last write, newest first. */
  listDocuments<T>(kind: string, schema: z.ZodType<T>, limit: number): T[] {
    return this.findDocuments({ kind, schema, limit }, () => true);
  }

  /** Like `listDocuments`, but only documents for which `wanted` is true. Stops after `limit` of them. */
  findDocuments<T>(
    { kind, schema, limit }: { kind: string; schema: z.ZodType<T>; limit: number },
    wanted: (document: T) => boolean,
  ): T[] {
    const found: T[] = [];
    const rows = this.#database.prepare('SELECT doc FROM documents WHERE kind = ? ORDER BY rowid DESC').iterate(kind);
    for (const row of rows) {
      const document = this.#parse(schema, row);
      if (wanted(document)) found.push(document);
      if (found.length >= limit) break;
    }
    return found;
  }

  putDocument(kind: string, key: string, document: unknown): void {
    this.#run('INSERT OR REPLACE INTO documents (kind, key, doc) VALUES (?, ?, ?)', [
      kind,
      key,
      JSON.stringify(document),
    ]);
  }

  removeDocument(kind: string, key: string): void {
    this.#run('DELETE FROM documents WHERE kind = ? AND key = ?', [kind, key]);
  }

  // Timeline

  /** Newest first. `clusterId` null: of all clusters. */
  listEvents({ clusterId, limit }: { clusterId: string | null; limit: number }): TimelineEvent[] {
    return this.#read(
      timelineEventSchema,
      `SELECT json_set(doc, '$.eventId', event_id) AS doc FROM events
       WHERE ?1 IS NULL OR cluster_id = ?1 ORDER BY event_id DESC LIMIT ?2`,
      clusterId,
      limit,
    );
  }

  /** The first events of a cluster and of these hosts in a period, oldest first. */
  listEventsIn({ clusterId, fromUnixMs, toUnixMs }: ClusterPeriod, hostIds: string[], limit: number): TimelineEvent[] {
    const sql = `SELECT json_set(doc, '$.eventId', event_id) AS doc, doc ->> '$.atUnixMs' AS at FROM events
      WHERE at BETWEEN ?2 AND ?3 AND (cluster_id = ?1
        OR cluster_id IS NULL AND doc ->> '$.hostId' IN (SELECT value FROM json_each(?5)))
      ORDER BY at, event_id LIMIT ?4`;
    return this.#read(timelineEventSchema, sql, clusterId, fromUnixMs, toUnixMs, limit, JSON.stringify(hostIds));
  }

  /** `atUnixMs` defaults to now. */
  appendEvent(event: NewTimelineEvent): void {
    const dated = { ...event, atUnixMs: event.atUnixMs ?? this.#clock() };
    const added = this.#run('INSERT INTO events (cluster_id, doc) VALUES (?, ?)', [
      dated.clusterId,
      JSON.stringify(dated),
    ]);
    this.#eventListeners.tell(timelineEventSchema.parse({ ...dated, eventId: Number(added.lastInsertRowid) }));
  }

  /** Like `#read`, but from the cache if nothing was written since. */
  #recall<T>(schema: z.ZodType<T>, sql: string, ...values: [] | [id: string]): T[] {
    const answers = this.#known.get(sql) ?? new Map<string | undefined, readonly unknown[]>();
    const known = (answers.get(values[0]) as readonly T[] | undefined) ?? this.#read(schema, sql, ...values);
    this.#known.set(sql, answers.set(values[0], known));
    return [...known];
  }

  #read<T>(schema: z.ZodType<T>, sql: string, ...values: SQLInputValue[]): T[] {
    return this.#database
      .prepare(sql)
      .all(...values)
      .map((row) => this.#parse(schema, row));
  }

  #parse<T>(schema: z.ZodType<T>, row: Record<string, unknown>): T {
    try {
      return schema.parse(JSON.parse(String(row['doc'])));
    } catch (error) {
      throw corruptFleetFileError(this.#path, 'holds a record that this version does not understand', error);
    }
  }

  #write(sql: string, values: SQLInputValue[]): void {
    this.#run(sql, values);
    this.#changed();
  }

  #changed(): void {
    this.#known.clear();
    this.#changeListeners.tell();
  }

  #run(sql: string, values: SQLInputValue[]) {
    return this.#database.prepare(sql).run(...values);
  }
}
