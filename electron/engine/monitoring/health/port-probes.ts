/**
 * The console's own probes of the client ports. It calls with the certificate that it hands to clients. The direct
 * paths that have worked are in the fleet file, so a later command knows them too. A port that is not watched directly
 * is called through SSH, and rarely, since each such call starts a process on the host.
 */
import { readFileSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import tls from 'node:tls';
import * as z from 'zod';
import type { ConsoleProbePath } from '../../../../cluster-node/shared/contract/clients/client-service.ts';
import { clientAddressOf } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { Prober, type ProbeTarget } from '../../../../cluster-node/shared/contract/clients/prober.ts';
import {
  isProbeFailure,
  PROBE_INTERVAL_MS,
  PROBE_SERVER_NAME,
  probeTimeoutMs,
} from '../../../../cluster-node/shared/contract/clients/probes.ts';
import { PROBE_TLS_CURVE, probeOverSocket } from '../../../../cluster-node/shared/formats/probe-call.ts';
import { names } from '../../state/computer/names.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';
import type { LiveFleetContext } from '../live/context.ts';
import { MAX_OBSERVATION_AGE_MS } from '../status/observed-cluster.ts';
import { recordProbeOutages } from './broken-paths.ts';

const WATCHED = 'watchedPorts';
const POLL_MS = 500;
/** `settle` waits `FIRST_PROBE_MS` for a path that has never worked, and `SETTLE_MS` for a path that has begun to fail. */
const FIRST_PROBE_MS = 300;
const SETTLE_MS = 8000;
const SETTLE_STEP_MS = 10;
/** A link with a longer round trip than this is saturated, and loses packets. */
const SOUND_LINE_MS = 500;
const RELAYED_INTERVAL_MS = 60_000;
const RELAYED_RETRY_MS = 10_000;

export class PortProbes {
  readonly #deps: LiveFleetContext;
  readonly #monitored: () => readonly StoredCluster[];
  readonly #probers = new Map<string, Prober>();
  readonly #relayed = new Map<string, Prober>();
  readonly #contexts = new Map<string, { readonly texts: string; readonly context: tls.SecureContext }>();
  /** The probes that are under way, each with the id of its cluster. */
  readonly #sockets = new Map<tls.TLSSocket, string>();
  readonly #stopped: AbortSignal;
  #checkedAtMs = 0;

  constructor(deps: LiveFleetContext, monitored: () => readonly StoredCluster[]) {
    this.#monitored = monitored;
    this.#deps = deps;
    this.#stopped = deps.background.signal;
    deps.background.every(POLL_MS, 'probe client ports', () => this.#poll());
    deps.background.onStop(() => this.#sockets.forEach((_, socket) => socket.destroy()));
  }

  paths(clusterId: string): ConsoleProbePath[] {
    const relayed =
      this.#relayed.get(clusterId)?.paths.filter(({ state }) => state === 'ok' || isProbeFailure(state)) ?? [];
    return (this.#probers.get(clusterId)?.paths ?? []).map((path) => {
      const other = path.state === 'notWatched' && relayed.find(({ memberSlot }) => memberSlot === path.memberSlot);
      return other ? { ...other, isThroughSsh: true } : path;
    });
  }

  /**
   * Resolves when the paths to the nodes that have reported have a result. An engine that has just started has none.
   * `only`: the id of one cluster.
   */
  async settle(only?: string): Promise<void> {
    const startedAtMs = performance.now();
    while (!this.#stopped.aborted) {
      this.#poll();
      const waitedMs = performance.now() - startedAtMs;
      const isOpen = (clusterId: string) =>
        (this.#probers.get(clusterId)?.isInDoubt && waitedMs < SETTLE_MS) ||
        ([...this.#sockets.values()].includes(clusterId) && waitedMs < FIRST_PROBE_MS);
      if (!(only === undefined ? [...this.#probers.keys()] : [only]).some(isOpen)) return;
      await sleep(Math.max(SETTLE_STEP_MS, waitedMs / 20));
    }
  }

  /** Returns the member slots to which the paths led. */
  unwatchBroken(clusterId: string): number[] {
    return [this.#probers, this.#relayed].flatMap((probers) => probers.get(clusterId)?.unwatchBroken() ?? []);
  }

  #poll(): void {
    const { store, log } = this.#deps;
    const [beforeMs, nowMs] = [this.#checkedAtMs, performance.now()];
    this.#checkedAtMs = nowMs;
    const isNew = (intervalMs: number) => Math.floor(nowMs / intervalMs) !== Math.floor(beforeMs / intervalMs);
    const isNewRound = isNew(PROBE_INTERVAL_MS);
    try {
      const clusterIds = this.#monitored().map(({ clusterId }) => clusterId);
      for (const kept of [this.#probers, this.#relayed, this.#contexts])
        for (const known of kept.keys()) if (!clusterIds.includes(known)) kept.delete(known);
      for (const clusterId of clusterIds) {
        const prober = this.#proberOf(clusterId);
        const targets = store.listMembers(clusterId).map((member) => this.#targetOf(member, prober));
        prober.poll(targets, () => isNewRound);
        this.#relayedProberOf(clusterId).poll(this.#toRelay(clusterId, targets), () => isNew(RELAYED_INTERVAL_MS));
        if (isNewRound) this.#noteBroken(clusterId);
      }
    } catch (error) {
      log.error({ err: error }, 'could not probe client ports');
    }
  }

  /** Ignores failed probes of a host that is not reporting, because the console's own network may be at fault. */
  #targetOf(member: StoredMember, prober: Prober): ProbeTarget {
    const seen = this.#deps.observations.node(member.nodeId);
    const isFresh = seen !== null && this.#deps.clock() - seen.observedAtUnixMs <= MAX_OBSERVATION_AGE_MS;
    const target = { ...member, address: clientAddressOf(member) };
    if (isFresh && seen.sample !== null) return { ...target, counts: seen.sample.believedLeader ? 'always' : 'skip' };
    const mayRun = !isFresh || seen.service.state === 'running';
    return { ...target, counts: mayRun && prober.isWatched(target) ? 'ifOk' : 'skip' };
  }

  #toRelay(clusterId: string, targets: readonly ProbeTarget[]): ProbeTarget[] {
    if (this.#deps.store.getCluster(clusterId)?.lifecycle !== 'provisioned') return [];
    const closed = this.#proberOf(clusterId).paths.filter(({ state }) => state === 'notWatched');
    return targets.filter(
      ({ memberSlot, counts }) => counts === 'always' && closed.some((path) => path.memberSlot === memberSlot),
    );
  }

  #relayedProberOf(clusterId: string): Prober {
    const prober =
      this.#relayed.get(clusterId) ??
      new Prober({
        call: (target) => this.#deps.background.track('probe a client port', this.#callThroughSsh(clusterId, target)),
        nowMs: () => performance.now(),
        retryMs: RELAYED_RETRY_MS,
        watched: [],
        onWatched: () => undefined,
      });
    this.#relayed.set(clusterId, prober);
    return prober;
  }

  #proberOf(clusterId: string): Prober {
    const { store, log } = this.#deps;
    const prober =
      this.#probers.get(clusterId) ??
      new Prober({
        call: (target) => this.#deps.background.track('probe a client port', this.#callDirectly(clusterId, target)),
        nowMs: () => performance.now(),
        watched: store.getDocument(WATCHED, clusterId, z.array(z.string())) ?? [],
        onChange: () => this.#noteBroken(clusterId),
        onWatched: (watched) => {
          try {
            if (store.getCluster(clusterId) !== null) store.putDocument(WATCHED, clusterId, watched);
          } catch (error) {
            log.warn({ err: error }, 'could not save the list of monitored client ports');
          }
        },
      });
    this.#probers.set(clusterId, prober);
    return prober;
  }

  #noteBroken(clusterId: string): void {
    const { store, clock, log } = this.#deps;
    try {
      if (!this.#stopped.aborted && store.getCluster(clusterId) !== null)
        recordProbeOutages(store, { clusterId, paths: this.paths(clusterId), nowUnixMs: clock() });
    } catch (error) {
      log.warn({ err: error }, 'could not save the list of unreachable client ports');
    }
  }

  /** A timeout at a port that has worked counts only if SSH answers promptly. Otherwise the link or console is busy. */
  async #callDirectly(clusterId: string, target: ProbeTarget): ReturnType<typeof probeOverSocket> {
    const { store, agents } = this.#deps;
    const result = await this.#call(clusterId, target);
    if ((result !== 'dropped' && result !== 'unanswered') || !this.#probers.get(clusterId)?.isWatched(target))
      return result;
    const askedAtMs = performance.now();
    await agents.call(store.getMember(target.nodeId)?.hostId ?? '', 'clock', {}).catch(() => null);
    return performance.now() - askedAtMs > SOUND_LINE_MS || this.#stopped.aborted ? null : result;
  }

  /** A relay that does not open may be SSH's fault, so it says nothing about the port. */
  async #callThroughSsh(clusterId: string, target: ProbeTarget): ReturnType<typeof probeOverSocket> {
    const { store, routes } = this.#deps;
    const cluster = store.getCluster(clusterId);
    const member = store.listMembers(clusterId).find(({ nodeId }) => nodeId === target.nodeId);
    if (cluster === null || member === undefined || this.#contextOf(clusterId) === null) return null;
    const relay = await routes.fromHost(cluster, member, this.#stopped).catch(() => null);
    return relay && this.#call(clusterId, target, relay.stream).finally(() => relay.stream.destroy());
  }

  async #call(
    clusterId: string,
    { address, clientPort }: ProbeTarget,
    through?: Duplex,
  ): ReturnType<typeof probeOverSocket> {
    const secureContext = this.#contextOf(clusterId);
    if (secureContext === null || this.#stopped.aborted) return null;
    const timeoutMs = probeTimeoutMs(this.#deps.store.getCluster(clusterId)?.electionTimeoutMs ?? 0);
    const socket = tls.connect({
      host: address,
      ...(through ? { socket: through } : { port: clientPort, lookup: names.lookup }),
      secureContext,
      ALPNProtocols: ['h2'],
      servername: PROBE_SERVER_NAME,
      checkServerIdentity: (_, certificate) => tls.checkServerIdentity(address, certificate),
    });
    this.#sockets.set(socket, clusterId);
    const result = await probeOverSocket(socket, { isTls: true, timeoutMs });
    this.#sockets.delete(socket);
    return this.#stopped.aborted ? null : result;
  }

  /** null: this console has no certificate for clients, or the files are being replaced. */
  #contextOf(clusterId: string): tls.SecureContext | null {
    const files = this.#deps.keysOf(clusterId).access();
    try {
      const [ca, cert, key] = [files.ca, files.cert, files.key].map((path) => readFileSync(path, 'utf8'));
      const texts = [ca, cert, key].join();
      // Parsing the certificates costs as much as the handshake.
      const known = this.#contexts.get(clusterId);
      if (known?.texts === texts) return known.context;
      const context = tls.createSecureContext({ ca, cert, key, ecdhCurve: PROBE_TLS_CURVE });
      this.#contexts.set(clusterId, { texts, context });
      return context;
    } catch {
      return null;
    }
  }
}
