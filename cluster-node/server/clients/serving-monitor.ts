/** Probes the peers' client ports, and reports what this node knows about whether clients are served. */
import type { Logger } from 'pino';
import type { AdminState } from '../../kv/admin/admin-state.ts';
import type { StandbyReport } from '../../shared/contract/clients/standby.ts';
import { isStoppedByAlarm } from '../../shared/contract/common/alarms.ts';
import { clientAddressOf } from '../../shared/contract/cluster/node-addresses.ts';
import type { Client } from '../../shared/contract/clients/client-calls.ts';
import type { Prober, ProbeTarget } from '../../shared/contract/clients/prober.ts';
import { isProbeFailure, type ProbePathState, PROBE_INTERVAL_MS } from '../../shared/contract/clients/probes.ts';
import type { ClientServiceReport } from '../../shared/contract/clients/serving.ts';
import { peerSilenceLimitMs } from '../../shared/judgement/detectors/links.ts';
import { mayBeClientMisconfiguration } from '../../shared/judgement/client-service.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';
import type { FlightRecorder } from '../../monitoring/recorder/recorder.ts';
import type { LoadedNodeConfig } from '../startup/load-config.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import type { NodeMembership } from '../members/membership.ts';
import type { NodeMeters } from '../telemetry/sample.ts';
import type { NodeClientApiBackend } from './client-port.ts';
import { createProber } from './port-probes.ts';
import { mainClientRefusalIn } from './refusal.ts';
import { CommitStallDetector } from './stall.ts';
import type { ClientLimits } from '../api/limits/client-limits.ts';
import { type ClientResourceUse, topResourceUsers } from '../../shared/contract/clients/resource-use.ts';

const REPORTED_HOLDERS = 10;
const REPORTED_API_SERVERS = 50;
const FREEZING = { isClosed: true, freeze: 'replaced', awaitsSuccessor: false } as const;

export interface ServingMonitorDeps {
  readonly loaded: LoadedNodeConfig;
  readonly membership: Pick<NodeMembership, 'members' | 'nameOf'>;
  readonly alarms: Pick<AlarmRegistry, 'list'>;
  readonly recorder: Pick<FlightRecorder, 'event'>;
  readonly logger: Logger;
  readonly status: () => PaxosCoreStatus;
  readonly limits: Pick<ClientLimits, 'report'>;
  readonly meters: Pick<NodeMeters, 'tally'>;
  readonly admin: () => Pick<AdminState, 'isClosed' | 'freeze' | 'awaitsSuccessor'>;
  readonly port: Pick<NodeClientApiBackend, 'standbyCalledAtMs' | 'awaitsCommit' | 'isFreezing' | 'outdatedStandbys'>;
  readonly standby: () => StandbyReport | undefined;
}

export class ServingMonitor {
  readonly #deps: ServingMonitorDeps;
  readonly #prober: Prober;
  /** Spreads the probes of several clusters on one host. */
  readonly #phaseMs: number;
  readonly #stall = new CommitStallDetector();
  #checkedAtMs = -Infinity;
  #round = 0;
  #largeHolders: ClientResourceUse[] = [];
  #apiServers: Client[] = [];
  #revision = -1;

  constructor(deps: ServingMonitorDeps) {
    this.#deps = deps;
    this.#prober = createProber(deps.loaded, (...change) => this.#tell(...change));
    this.#phaseMs = Number.parseInt(deps.loaded.config.clusterId.slice(2), 36) % PROBE_INTERVAL_MS;
  }

  /** `nowMs` is monotonic. */
  check(nowMs: number, revision: number): void {
    const passedMs = nowMs - this.#checkedAtMs;
    this.#checkedAtMs = nowMs;
    this.#revision = revision;
    const holdings = this.#deps.meters.tally.clients.holdings();
    this.#apiServers = holdings
      .filter(({ isKubernetes }) => isKubernetes)
      .slice(0, REPORTED_API_SERVERS)
      .map(({ address, certificate, user }) => ({ address, certificate, user }));
    const holders = holdings.filter(({ excessive }) => excessive);
    this.#largeHolders = topResourceUsers(holders, REPORTED_HOLDERS);
    const core = this.#deps.status();
    this.#stall.poll(core, passedMs);
    // Each node cycles through its peers, beginning after itself. So every port is called in every round, at a cost
    // that does not grow with the cluster.
    const targets = this.#targets(core);
    const round = Math.floor((Date.now() + this.#phaseMs) / PROBE_INTERVAL_MS);
    const due = round === this.#round ? undefined : targets[round % targets.length];
    this.#round = round;
    this.#prober.poll(targets, (target) => target === due);
  }

  report(): ClientServiceReport {
    const { port } = this.#deps;
    const { isClosed, freeze, awaitsSuccessor } = port.isFreezing ? FREEZING : this.#deps.admin();
    const standby = this.#deps.standby();
    const role = { ...(standby && { standby }), ...(freeze && { freeze }) };
    if (!isClosed) return { ...this.#reportOnClients(), ...role };
    // Serving nobody is no outage here, but a client that keeps calling needs other endpoints.
    const { stalledMs } = this.#stall;
    const { clients } = this.#deps.meters.tally;
    return {
      probes: this.#prober.paths,
      servedMsAgo: null,
      refusal: null,
      refusesPuts: this.#refusesPuts(),
      stalledMs,
      ...clients.lockouts.report(clients.nowMs(), { isClosed }),
      ...role,
      ...(awaitsSuccessor && { successorSilentMs: Math.round(performance.now() - port.standbyCalledAtMs) }),
    };
  }

  #refusesPuts(): boolean {
    return this.#deps.port.awaitsCommit || isStoppedByAlarm(this.#deps.alarms.list(), 'puts');
  }

  #reportOnClients(): ClientServiceReport {
    const { clients } = this.#deps.meters.tally;
    const counted = { ...clients.sample(0), series: clients.failureSeries() };
    const expiringCertificates = clients.certificates.expiring();
    const refusal = mainClientRefusalIn(counted);
    const failures = clients.lockouts.report(clients.nowMs(), { refusal: refusal?.reason });
    const refused = [
      ...clients.unreachableClients(),
      ...(failures.refused ?? []),
      ...clients.missingKeys.read(clients.nowMs()),
    ];
    const unserved = clients.unservedClients();
    const standbysWithoutReceivers = this.#deps.port.outdatedStandbys.names();
    // A node that has just started knows no clients, so only an empty store proves that no client was ever served.
    const isUnused = counted.servedMsAgo === null && this.#revision <= 1;
    const isOfStrangers =
      refusal !== null && mayBeClientMisconfiguration(refusal) && (isUnused || clients.lockouts.refusesOnlyStrangers);
    const isOfTypos = refusal?.reason === 'denied' && clients.lockouts.deniesOnlyTypos;
    return {
      probes: this.#prober.paths,
      servedMsAgo: counted.servedMsAgo,
      refusal: isOfStrangers || isOfTypos ? null : refusal,
      refusesPuts: this.#refusesPuts(),
      stalledMs: this.#stall.stalledMs,
      ...failures,
      ...(refused.length > 0 && { refused }),
      ...(unserved.length > 0 && { unserved }),
      ...(expiringCertificates.length > 0 && { expiringCertificates }),
      ...(this.#largeHolders.length > 0 && { largeHolders: this.#largeHolders }),
      ...(standbysWithoutReceivers.length > 0 && { standbysWithoutReceivers }),
      limits: this.#deps.limits.report(),
      apiServers: this.#apiServers,
      ...clients.writes.read(clients.nowMs()),
    };
  }

  unwatchBroken(): number[] {
    return this.#prober.unwatchBroken();
  }

  #targets({ believedLeader, peers }: PaxosCoreStatus): ProbeTarget[] {
    const { self, config } = this.#deps.loaded;
    const voters = this.#deps.membership.members.filter(({ role }) => role === 'voter');
    const after = voters.filter(({ memberSlot }) => memberSlot > self.memberSlot);
    const others = [...after, ...voters.filter(({ memberSlot }) => memberSlot < self.memberSlot)];
    const isUp = (slot: number) => {
      const heardMsAgo = slot === self.memberSlot ? 0 : peers.find(({ member }) => member === slot)?.heardMsAgo;
      return (heardMsAgo ?? Infinity) <= peerSilenceLimitMs(config.electionTimeoutMs);
    };
    return (others.length > 0 ? others : [self]).map((member) => ({
      ...member,
      address: clientAddressOf(member),
      counts: believedLeader !== 0 && isUp(member.memberSlot) ? 'always' : 'skip',
    }));
  }

  #tell({ memberSlot, address, clientPort }: ProbeTarget, state: ProbePathState, before: ProbePathState): void {
    if (!isProbeFailure(state) && !isProbeFailure(before)) return;
    const { membership, recorder, logger } = this.#deps;
    const port = `the client port of ${membership.nameOf(memberSlot)} (${address}:${clientPort})`;
    const text = state === 'ok' ? `reaches ${port} again` : `gets no response from ${port}: ${state}`;
    recorder.event({ kind: 'pathChanged', memberSlot, text });
    logger[state === 'ok' ? 'info' : 'warn']({ event: 'pathChanged' }, text);
  }
}
