/**
 * Exchanges a cluster's audit log with its hosts. Reading merges what they have into this console's copy. Sending, which
 * only a change does, gives each host all the entries that it lacks, whoever wrote them. So a host that was away or is
 * new catches up, and the log outlives the hosts on which it began.
 */
import * as z from 'zod';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import type { ReceivedSample } from '../../../hosts/agents/agent-session.ts';
import { loginForInstallMode } from '../../../hosts/port/host-port.ts';
import { entryAfterGap, MAX_AUDIT_LOG_BYTES } from '../../../state/audit/pure/cluster-log.ts';
import {
  type LocalAuditEntry,
  type ClusterAuditEntry,
  clusterAuditEntrySchema,
} from '../../../state/audit/pure/shared-entry.ts';
import { tryOrNull } from '../../../state/basics/attempt.ts';
import type { KeyPair } from '../../../state/certificates/certificates.ts';
import type { StoredCluster, StoredMember } from '../../../state/store/records.ts';
import type { ApplyContext } from '../../install/host/context.ts';
import { hostPathsOf } from '../../install/host/inspect-host.ts';
import {
  changeAuditLog,
  type AuditLogReply,
  type AuditLogChange,
  auditLogStateSchema,
  readAuditLog,
  auditLogStateOf,
} from './audit-script.ts';
import { clusterRecordDigestOf } from './cluster-record.ts';
import { caSignatureOf, createSignatureVerifier } from './signature.ts';
import { waitForHosts } from './wait-for-hosts.ts';

/** A document for each cluster: what this console last saw on the hosts. */
const COPIES = 'auditCopies';
const MAX_LINE_BYTES = 32 * 1024;
const objectSchema = z.record(z.string(), z.unknown());

const copySchema = z.object({
  state: auditLogStateSchema,
  /** The `idOf` value of each line in the host's log. */
  lines: z.array(z.string()),
});
type Copy = z.infer<typeof copySchema>;
const copiesSchema = z.object({
  /** A digest of the CAs against which the signatures were verified. */
  trust: z.string(),
  /** Keyed by node id. */
  nodes: z.record(z.string(), copySchema),
});
type Copies = z.infer<typeof copiesSchema>;
const EMPTY: Copy = { state: auditLogStateOf(''), lines: [] };

/**
 * How long to wait for other hosts once one has answered. `ready`: a host that sends samples. `connecting`: one that is
 * still connecting.
 */
const LAG_MS = { ready: 1000, connecting: 250 };
/** Another console may write between two attempts. */
const MAX_ATTEMPTS = 3;
const KEEP_ALIVE_MS = 30_000;
/** A log that could not be read is tried again after this time. */
const RETRY_MS = 10_000;

/** The last sample of a node. */
interface Sampled {
  /** The size of the node's audit log. undefined: the agent could not read it in time. */
  readonly bytes: number | undefined;
  readonly pid: number | null;
  /** When its log was last compared with this console's copy. */
  readonly checkedAtUnixMs: number;
}

interface Target {
  readonly cluster: StoredCluster;
  readonly member: StoredMember;
  /** Aborts when no caller is waiting any more. A write in progress continues, but no new write starts. */
  readonly patience: AbortSignal;
}

export class AuditLogReplicator {
  readonly #deps: ApplyContext;
  /** Nodes whose hosts have not yet answered an abandoned request. They get no new request until they do. */
  readonly #overdue = new Set<string>();
  /** How often a host has answered. Keyed by cluster id. */
  readonly #answers = new Map<string, number>();
  readonly #sending = new Set<Promise<void>>();
  /** Keyed by node id. */
  readonly #sampled = new Map<string, Sampled>();
  /** Keyed by cluster id. Each sample is compared with them. */
  readonly #cached = new Map<string, Copies>();

  constructor(deps: ApplyContext) {
    this.#deps = deps;
  }

  /** Starts sending this console's entries, and reading logs that samples show as changed. */
  start(): void {
    const { audit, agents, background } = this.#deps;
    const unsubscribe = agents.listen({ onSample: (one) => this.#takeSample(one) });
    const send = (clusterId: string) => {
      const sent = this.#exchange(clusterId, 'write', () => true).finally(() => this.#sending.delete(sent));
      this.#sending.add(sent);
      return background.track('send audit entries', sent);
    };
    audit.connect({ send, read: (clusterId) => this.read(clusterId), vouch: (clusterId) => this.#vouch(clusterId) });
    background.every(KEEP_ALIVE_MS, 'renew the audit log', () => audit.keepAlive());
    background.onStop(unsubscribe);
  }

  #takeSample({ hostId, sample, atUnixMs }: ReceivedSample): void {
    for (const { service, auditBytes } of sample.nodes) {
      const member = this.#deps.store.getMember(service.nodeId);
      if (member?.hostId !== hostId) continue;
      const { nodeId, clusterId } = member;
      const before = this.#sampled.get(nodeId);
      const now = { bytes: auditBytes && Math.min(auditBytes, MAX_AUDIT_LOG_BYTES), pid: service.pid };
      // Recheck an unchanged size periodically, because it may predate this console's last write. If no size is reported,
      // read when the pid changes.
      const isDue =
        before === undefined ||
        (now.bytes === undefined
          ? now.pid !== before.pid
          : now.bytes !== before.bytes || atUnixMs - before.checkedAtUnixMs >= RETRY_MS);
      this.#sampled.set(nodeId, { ...now, checkedAtUnixMs: isDue ? atUnixMs : before.checkedAtUnixMs });
      if (isDue && !this.#isCurrent(member))
        this.#deps.background.start('read an audit log', () =>
          this.#exchange(clusterId, 'read', (one) => one.nodeId === nodeId),
        );
    }
  }

  #isCurrent({ clusterId, nodeId }: StoredMember): boolean {
    return this.#sampled.get(nodeId)?.bytes === (this.#copies(clusterId).nodes[nodeId] ?? EMPTY).state.bytes;
  }

  /** Waits for the entries that are still being sent. */
  async settle(): Promise<void> {
    await Promise.all(this.#sending);
  }

  /**
   * Takes the entries of other consoles from the hosts that answer soon. `isForced`: also reads the hosts whose last
   * sample showed nothing new. Changes no host, and never throws.
   */
  read(clusterId: string, { isForced = false } = {}): Promise<void> {
    return this.#exchange(clusterId, 'read', (member) => isForced || !this.#isCurrent(member));
  }

  /** Returns the names of the clusters of which no host has answered. */
  async readAll(): Promise<string[]> {
    const clusters = this.#deps.store.listClusters();
    const before = new Map(this.#answers);
    await Promise.all(clusters.map(({ clusterId }) => this.read(clusterId, { isForced: true })));
    return clusters.flatMap(({ clusterId, name }) =>
      this.#answers.get(clusterId) === before.get(clusterId) ? name : [],
    );
  }

  /** See `AuditLog.vouch`. The hosts get the new lines when the change ends. */
  async #vouch(clusterId: string): Promise<void> {
    const { store, audit, keysOf } = this.#deps;
    await this.read(clusterId, { isForced: true });
    const { certificates, pair } = await keysOf(clusterId).authorityHere();
    if (pair === null) return;
    const verifyFormer = createSignatureVerifier(certificates.filter((one) => one !== pair.certificate));
    store.transaction(() => {
      for (const kept of audit.logs.entries(clusterId)) {
        const fields = kept.sealed?.signature === 'signed' ? tryParseJson(objectSchema, kept.sealed.line) : null;
        if (fields === null || verifyFormer(fields).kind !== 'valid') continue;
        // The line may have fields that this release does not know.
        const { signature: _, ...entry } = fields;
        audit.logs.seal(kept, signAuditEntry(entry, pair));
      }
    });
  }

  async #exchange(clusterId: string, how: 'read' | 'write', isAsked: (member: StoredMember) => boolean): Promise<void> {
    const { store, log, background } = this.#deps;
    const waiting = new AbortController();
    try {
      const cluster = store.getCluster(clusterId);
      if (cluster === null) return;
      await this.#judgeAndSeal(clusterId, how);
      const asked = store
        .listMembers(clusterId)
        .filter(isAsked)
        .flatMap((member) => {
          const graceMs = this.#lagOf(member);
          if (graceMs === null) return [];
          const done = this.#ask({ cluster, member, patience: waiting.signal }, how);
          return { graceMs, done: background.track('exchange an audit log', done) };
        });
      if (asked.length === 0) return;
      // A closing engine still sends the ends of its operations.
      const signal = how === 'read' ? background.signal : undefined;
      await waitForHosts(asked, { enough: Promise.any(asked.map(({ done }) => done)), signal });
    } catch (error) {
      log.warn({ err: error, clusterId }, 'audit log not exchanged with the hosts');
    } finally {
      waiting.abort();
    }
  }

  /** null: the host is not asked, because it is known not to answer. */
  #lagOf({ nodeId, hostId }: StoredMember): number | null {
    const { agents, hosts } = this.#deps;
    if (this.#overdue.has(nodeId)) return null;
    const agent = agents.stateOf(hostId)?.kind;
    if (agent === 'ready') return LAG_MS.ready;
    const { reachability } = hosts.view(hostId);
    if (reachability.failure !== null) return null;
    return agent !== 'lost' && reachability.state === 'reachable' ? LAG_MS.ready : LAG_MS.connecting;
  }

  async #ask(target: Target, how: 'read' | 'write'): Promise<void> {
    const { port, hosts, log } = this.#deps;
    const { cluster, member, patience } = target;
    const { nodeId, hostId } = member;
    const call = { login: loginForInstallMode(cluster, member) };
    const markOverdue = () => this.#overdue.add(nodeId);
    try {
      patience.addEventListener('abort', markOverdue);
      await port.connect(call.login);
      const { home } = hosts.get(hostId).facts ?? (await port.gather(hostId)).facts;
      for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
        if (how === 'write' && patience.aborted) return;
        const copy = this.#copies(cluster.clusterId).nodes[nodeId] ?? EMPTY;
        const at = { place: hostPathsOf(cluster, home), nodeId, known: copy.state };
        const change = how === 'write' ? this.#changeFor(cluster.clusterId, copy) : null;
        if (how === 'write' && change === null) return;
        const answer = await (change
          ? port.run(changeAuditLog, { ...at, change }, call)
          : port.read(readAuditLog, at, call));
        if (answer === null) return;
        await this.#take(target, { copy, change, answer });
        this.#answers.set(cluster.clusterId, (this.#answers.get(cluster.clusterId) ?? 0) + 1);
        if (how === 'read' || answer.kind === 'written') return;
      }
    } catch (error) {
      log.debug({ err: error, nodeId }, 'audit log not exchanged with a host');
      throw error;
    } finally {
      patience.removeEventListener('abort', markOverdue);
      this.#overdue.delete(nodeId);
    }
  }

  /** null: the host has every entry. */
  #changeFor(clusterId: string, copy: Copy): AuditLogChange | null {
    const wanted = this.#deps.audit.logs.retained(clusterId).flatMap(({ sealed }) => sealed?.line ?? []);
    const present = new Set(copy.lines);
    const missing = wanted.filter((line) => !present.has(idOf(line)));
    if (missing.length === 0) return null;
    // Each line begins with a line break, so a line that a power cut has left incomplete spoils no other.
    const textOf = (lines: readonly string[]) => lines.map((line) => `\n${line}`).join('');
    const fits = copy.state.bytes + Buffer.byteLength(textOf(missing)) <= MAX_AUDIT_LOG_BYTES;
    return fits ? { kind: 'append', text: textOf(missing) } : { kind: 'replace', text: textOf(wanted) };
  }

  async #take(
    { cluster: { clusterId }, member }: Target,
    { copy, change, answer }: { copy: Copy; change: AuditLogChange | null; answer: NonNullable<AuditLogReply> },
  ): Promise<void> {
    const { store, audit, keysOf } = this.#deps;
    if (answer.kind === 'added' && answer.text === '') return;
    const written = answer.kind === 'written' ? change : null;
    const lines = (written ?? answer).text.split('\n').filter((line) => line.startsWith('{'));
    if (written === null) {
      const open = auditLineVerifier(clusterId, (await keysOf(clusterId).authorityHere()).certificates);
      const known = audit.logs.entries(clusterId);
      const knownLines = new Set(known.map(({ sealed }) => sealed?.line));
      const added = lines.flatMap((line) => (knownLines.has(line) ? [] : (open(line) ?? [])));
      const mayBeCut =
        answer.text.length > MAX_AUDIT_LOG_BYTES / 2 && (answer.kind === 'other' || copy.state.bytes === 0);
      const afterGap = mayBeCut && entryAfterGap(lines, { known, found: added.map(({ entry }) => entry) });
      audit.logs.merge(
        clusterId,
        added.map((one) => (one.entry.operationId === afterGap ? { ...one, followsGap: true } : one)),
      );
    }
    const before = answer.kind === 'added' || written?.kind === 'append' ? copy.lines : [];
    const { trust, nodes } = this.#copies(clusterId);
    const others = Object.entries(nodes).filter(([nodeId]) => store.getMember(nodeId) !== null);
    const now = { state: answer.state, lines: [...new Set([...before, ...lines.map(idOf)])] };
    this.#putCopies(clusterId, { trust, nodes: { ...Object.fromEntries(others), [member.nodeId]: now } });
  }

  /** Verifies all signatures again if the trusted CAs have changed, and signs this console's new entries. */
  async #judgeAndSeal(clusterId: string, how: 'read' | 'write'): Promise<void> {
    const { store, audit, keysOf } = this.#deps;
    const { certificates, pair } = await keysOf(clusterId).authorityHere();
    const trust = clusterRecordDigestOf(certificates.toSorted().join());
    const entries = audit.logs.entries(clusterId);
    if (this.#copies(clusterId).trust !== trust) {
      const open = auditLineVerifier(clusterId, certificates);
      store.transaction(() => {
        for (const kept of entries) {
          if (kept.sealed === null) continue;
          const signature = open(kept.sealed.line)?.sealed.signature ?? 'unverified';
          if (signature !== kept.sealed.signature) audit.logs.seal(kept, { ...kept.sealed, signature });
        }
      });
      // Forget what was read from the hosts: they may have entry versions that were skipped because their CA was not
      // trusted yet.
      this.#putCopies(clusterId, { trust, nodes: {} });
    }
    const unsealed = how === 'write' ? entries.filter(({ sealed }) => sealed === null) : [];
    if (unsealed.length > 0)
      store.transaction(() => unsealed.forEach((kept) => audit.logs.seal(kept, signAuditEntry(kept.entry, pair))));
  }

  #copies(clusterId: string): Copies {
    const stored = () => this.#deps.store.getDocument(COPIES, clusterId, copiesSchema) ?? { trust: '', nodes: {} };
    return this.#cached.getOrInsertComputed(clusterId, stored);
  }

  #putCopies(clusterId: string, copies: Copies): void {
    const { store } = this.#deps;
    this.#cached.set(clusterId, copies);
    if (store.getCluster(clusterId) !== null) store.putDocument(COPIES, clusterId, copies);
  }
}

const idOf = (line: string) => clusterRecordDigestOf(line).slice(0, 16);

type Sealed = NonNullable<LocalAuditEntry['sealed']>;
interface VerifiedAuditLine {
  readonly entry: ClusterAuditEntry;
  readonly sealed: Sealed;
}

/**
 * A line of a cluster's audit log on a host: one JSON object for each version of an entry, signed like the record.
 * `authority` null: this console does not have the CA key.
 */
function signAuditEntry(entry: object, authority: KeyPair | null): Sealed {
  if (authority === null) return { line: JSON.stringify(entry), signature: 'unsigned' };
  return { line: JSON.stringify({ ...entry, signature: caSignatureOf(entry, authority) }), signature: 'signed' };
}

/**
 * `authorities`: the trusted certificates as PEM. The function returns null for a line that is damaged, belongs to
 * another cluster, or names a trusted CA that has not signed it.
 */
function auditLineVerifier(
  clusterId: string,
  authorities: readonly string[],
): (line: string) => VerifiedAuditLine | null {
  const verify = createSignatureVerifier(authorities);
  return (line) => {
    const fields = Buffer.byteLength(line) > MAX_LINE_BYTES ? null : tryParseJson(objectSchema, line);
    const entry = clusterAuditEntrySchema.safeParse(fields).data;
    if (fields === null || entry?.clusterId !== clusterId) return null;
    const verdict = tryOrNull(() => verify(fields).kind) ?? 'mismatch';
    if (verdict === 'mismatch') return null;
    const signature = ({ valid: 'signed', none: 'unsigned', otherAuthority: 'unverified' } as const)[verdict];
    return { entry, sealed: { line, signature } };
  };
}
