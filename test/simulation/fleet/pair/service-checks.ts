/** Compares whom the sides of a pair admit, and their limits, receivers and backup settings, in the running nodes. */
import type { Tls } from '../node/certificates.ts';
import type { NodeProcess } from '../node/process.ts';
import type { World } from '../world.ts';
import { accepts, type Sent } from './consents.ts';
import { adminStateOf, clusterOf, isStandbyNode, quorumsIn, sourceDutyOf } from './sides.ts';

/** Nodes read their files once a second. */
export const LOADED_MS = 2000;
const INVARIANT = 'both sides are one service';

interface Promotion {
  readonly sourceId: string;
  /** The operator has accepted that it may serve other clients than its source. */
  isExcused: boolean;
  openedAtMs?: number;
}

export class ServiceChecks {
  /** The files of every client so far, also those that are revoked or of a former CA. */
  readonly clients: Tls[] = [];
  /** Changes that were begun and have not succeeded. A standby may have them before its source does. */
  readonly unfinished = new Set<string>();
  readonly #world: World;
  readonly #operators = new Set<string>();
  /** Keyed by cluster id: its nodes at its last quorum. They keep their files in memory after their end. */
  readonly #lastSeen = new Map<string, readonly NodeProcess[]>();
  readonly #promotions = new Map<string, Promotion>();

  constructor(world: World) {
    this.#world = world;
  }

  addClient(tls: Tls): void {
    if (!this.clients.some(({ cert, ca }) => cert === tls.cert && ca === tls.ca)) this.clients.push(tls);
  }

  onSent(sent: Sent): void {
    const { operator, request, clusterId = '' } = sent;
    this.#operators.add(operator);
    const standby = this.#lastSeen.get(clusterId)?.find(isStandbyNode);
    const sourceId = standby && sourceDutyOf(standby)?.clusterId;
    if (request.kind !== 'standbyPromote' || sourceId === undefined) return;
    // Nobody can tell what another console has changed on a source that is lost.
    const isExcused = accepts(sent, 'lockout') || (accepts(sent, 'loss') && this.#operators.size > 1);
    this.#promotions.set(clusterId, {
      sourceId,
      isExcused: isExcused || this.#promotions.get(clusterId)?.isExcused === true,
    });
  }

  /** Call it often. A standby that has opened must be the service that its source was. */
  look(): void {
    const { nowMs } = this.#world.scheduler;
    for (const [id, nodes] of quorumsIn(this.#world)) this.#lastSeen.set(clusterOf(id), nodes);
    for (const [id, promotion] of this.#promotions) {
      const nodes = this.#lastSeen.get(id) ?? [];
      if (nodes.every(isStandbyNode)) continue;
      if (nowMs < (promotion.openedAtMs ??= nowMs) + LOADED_MS) continue;
      this.#promotions.delete(id);
      if (promotion.isExcused || this.unfinished.size > 0) continue;
      this.#world.story.count('checks of a promoted service');
      // A host that was away lacks a change until the next apply, on any cluster.
      const differences = nodes.flatMap((one) => this.#differenceOf(one, promotion.sourceId) ?? []);
      if (differences.length > nodes.length / 2) this.#world.story.fail(INVARIANT, `promoted, but ${differences[0]}`);
    }
  }

  /** After a change that a console with both sides has made while all hosts were there. */
  checkUpToDate(): void {
    if (this.unfinished.size > 0) return;
    for (const [standby, sourceId] of this.#followers()) {
      this.#world.story.count('checks of a copied service');
      const difference = this.#differenceOf(standby, sourceId);
      if (difference !== null) this.#world.story.fail(INVARIANT, `not brought up to date: ${difference}`);
    }
  }

  /** When both sides have reached each other for a while. The report is what the nodes' alert rests on. */
  checkOutdatedIsKnown(): void {
    for (const [standby, sourceId] of this.#followers()) {
      const difference = this.#differenceOf(standby, sourceId);
      const { stop, service } = standby.deps.standby.role().standby ?? {};
      if (difference === null || stop !== null) continue;
      this.#world.story.count('checks of an outdated standby');
      if (!service?.outdated.length) this.#world.story.fail(INVARIANT, `no node reports that ${difference}`);
    }
  }

  /** The nodes of standbys whose sources serve. */
  #followers(): [NodeProcess, sourceId: string][] {
    const working = [...quorumsIn(this.#world).values()].flat();
    const serves = (id: string) =>
      working.some((one) => one.node.config.clusterId === id && !adminStateOf(one).isClosed);
    return working.filter(isStandbyNode).flatMap((one) => {
      const sourceId = sourceDutyOf(one)?.clusterId;
      return sourceId !== undefined && serves(sourceId) ? [[one, sourceId]] : [];
    });
  }

  /** null: there is none, or the source's nodes differ among themselves. */
  #differenceOf(process: NodeProcess, sourceId: string): string | null {
    const [wanted, ...others] = (this.#lastSeen.get(sourceId) ?? []).map((one) => this.#serviceOf(one));
    if (wanted === undefined || others.some((one) => one.join() !== wanted.join())) return null;
    const own = this.#serviceOf(process);
    const at = wanted.findIndex((line, index) => line !== own[index]);
    const { self, config } = process.node;
    return at < 0 ? null : `${self.name} of ${config.clusterName} ${own[at]}, and its source ${wanted[at]}`;
  }

  #serviceOf(process: NodeProcess): string[] {
    const { maxTxnOps, maxRequestBytes, quotaBytes, clientCertificates } = process.node.config;
    const { duties, secrets = {} } = process.deps.standby.duties.file ?? {};
    const urls = Object.entries(secrets).flatMap(([name, secret]) => (name.startsWith('alerts/') ? secret : []));
    return [
      ...this.clients.map((tls, at) => `${process.tlsErrorFor(tls) === null ? 'admits' : 'refuses'} client ${at + 1}`),
      `has the limits ${JSON.stringify({ maxTxnOps, maxRequestBytes, quotaBytes, clientCertificates })}`,
      `alerts ${JSON.stringify([duties?.alerts?.receivers.map(({ name }) => name) ?? [], urls.toSorted()])}`,
      `has the backup settings ${JSON.stringify(duties?.backups ?? {})}`,
    ];
  }
}
