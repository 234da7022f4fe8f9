/**
 * Brings a cluster's hosts their certificates, whatever else is pending there. It writes only those files, and needs no
 * quorum. A host that fails is left out with its reason, and the others go on.
 */
import type { HostPlace } from '../../../../cluster-node/contract/host-layout.ts';
import { formatDuration, listed, roughly } from '../../../../cluster-node/contract/wording.ts';
import { follow, memberOf } from '../../actions/follow.ts';
import { askService, sayService } from '../../actions/node-service.ts';
import { agentTarget } from '../../agents/agents.ts';
import type { CommandLog } from '../../audit/command-log.ts';
import type { NodeKeys } from '../../certificates/node-keys.ts';
import { howHostSeesNew } from '../../certificates/validity.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import type { OperationRun, StepResult } from '../../operations/operations.ts';
import { scriptFromStdin, shellQuote } from '../../ssh/basics/shell-command.ts';
import { asNextStep, seeLog } from '../../status/advice.ts';
import { isServing, type MemberStatus } from '../../status/cluster-status.ts';
import type { StoredCluster, StoredHost, StoredMember } from '../../store/records.ts';
import { agentReady } from '../apply/agent-ready.ts';
import { stepName } from '../apply/host-apply.ts';
import { executorOn, placeOf, sha256 } from '../apply/look.ts';
import { scriptFailure } from '../apply/script-failure.ts';
import { NOT_OURS, stepScript } from '../apply/step-script.ts';
import { certificateResources } from '../plan/desired.ts';
import { type Resource, targetOf } from '../plan/resources.ts';
import type { Claim } from '../record/claim.ts';
import { allHosts } from './all-hosts.ts';
import { restartInTurn } from './rolling.ts';
import type { ProvisioningParts } from './rollout.ts';
import { stoppedOnPurpose } from './some-hosts.ts';

const SCRIPT_TIMEOUT_MS = 120_000;
/** A node looks at its files once a second, and reports once a second. */
export const LOADED_WITHIN_MS = 20_000;

/** What a node reports once it uses these files. */
export function loadedDigestOf({ authority, peer, client, trust = '' }: NodeKeys): string {
  return sha256(`${authority}${peer.certificate}${client.certificate}${trust}`);
}

export interface NodeOnHost {
  readonly member: StoredMember;
  readonly host: StoredHost;
}

export interface CertificateWork {
  readonly parts: ProvisioningParts;
  readonly cluster: StoredCluster;
  readonly claim: Claim;
  readonly log: CommandLog;
}

export interface CertificatePhase {
  /** Begins the names of its steps. */
  readonly name: string;
  readonly keysOf: (member: StoredMember) => Promise<NodeKeys>;
  /** Clients cannot connect anyway, and a restarted node would find no peer that it can trust. */
  readonly isExpired: boolean;
}

/** Writes files that a node follows while it runs, if the node is installed. Throws SshError, FailureError. */
export async function writeOnHost(
  { parts, cluster, claim, log }: CertificateWork,
  { member, host }: NodeOnHost,
  resourcesIn: (place: HostPlace) => Resource[],
): Promise<void> {
  const { signal } = claim.run;
  const place = placeOf(cluster, parts.hosts.get(host.hostId).facts?.home ?? '');
  const { config, runDir } = place.node(member.nodeId);
  const resources = resourcesIn(place);
  const [what = ''] = resources.map(targetOf);
  const steps = resources.map((resource) => ({ resource, change: 'update', diff: null, why: '' }) as const);
  const isThere = `[ -f ${shellQuote(config)} ] || { echo ${shellQuote(`${config} is missing`)} >&2; exit ${NOT_OURS}; }`;
  const stdin = stepScript(steps, { place: place.name, runDir, fence: `${claim.fence(place)}\n${isThere}` });
  const executor = log.watch(await executorOn(parts, { cluster, host }, signal), host.name, `update ${what}`);
  await executor.exec(scriptFromStdin, { stdin, timeoutMs: SCRIPT_TIMEOUT_MS, signal }).catch((error: unknown) => {
    throw scriptFailure(error, { host: host.name, what });
  });
}

export class CertificateHosts {
  readonly all: readonly NodeOnHost[];
  /** Why each of these is left out. */
  readonly left = new Map<NodeOnHost, unknown>();
  /** Nodes of earlier releases that were restarted. */
  readonly restarted = new Set<NodeOnHost>();
  readonly #work: CertificateWork;
  readonly #run: OperationRun;
  /** Nodes that are not started: they were stopped on purpose, or have failed to start before. */
  readonly #staysDown: Set<string>;
  /** Nodes that were down at the last phase, and could not or were not to be started. */
  readonly #down = new Set<NodeOnHost>();

  constructor(work: CertificateWork) {
    const { store, hosts } = work.parts;
    this.#work = work;
    this.#run = work.claim.run;
    this.all = store.listMembers(work.cluster.clusterId).map((member) => ({ member, host: hosts.get(member.hostId) }));
    this.#staysDown = new Set(stoppedOnPurpose(store, work.cluster.clusterId));
  }

  get reached(): NodeOnHost[] {
    return this.all.filter((one) => !this.left.has(one));
  }

  /** A sample that was taken during a start that failed still says "running", so it does not decide alone. */
  get running(): NodeOnHost[] {
    const status = this.#work.parts.nodes.status(this.#work.cluster.clusterId);
    return this.reached.filter(
      (one) => !this.#down.has(one) && memberOf(status, one.member.nodeId).service?.state === 'running',
    );
  }

  /**
   * Connects, and compares the clocks. `authority`: the one that will sign, null for a new one. Throws FailureError
   * `wrongClock`, and the first host's error if none answers.
   */
  async check(authority: string | null): Promise<void> {
    const { hosts, clock } = this.#work.parts;
    const wrong: { host: string; text: string }[] = [];
    await this.#onEach('Check host', async ({ host }) => {
      const { hostUnixMs } = await hosts.gather(host.hostId, this.#run.signal, { again: true });
      if (hostUnixMs === null) return { state: 'unknown', detail: 'it does not tell its time' };
      const nowUnixMs = clock();
      const seen = howHostSeesNew({ hostUnixMs, nowUnixMs, authority });
      if (seen === null) return { state: 'succeeded', detail: 'its clock accepts new certificates' };
      const off = `${formatDuration(roughly(Math.abs(hostUnixMs - nowUnixMs)))} ${hostUnixMs < nowUnixMs ? 'behind' : 'ahead of'}`;
      const verdict = seen === 'expired' ? 'expired, or nearly so' : 'not valid yet';
      wrong.push({ host: host.name, text: `${off} this computer's: new certificates would be ${verdict} there` });
      return { state: 'skipped', detail: `its clock is ${off} this computer's` };
    });
    if (wrong.length === 0) return;
    const names = wrong.map(({ host }) => host);
    throw new FailureError({
      kind: 'wrongClock',
      message: `${wrong.map(({ host, text }) => `The clock of ${host} is ${text}.`).join(' ')} Nothing was changed.`,
      nextStep: `Compare \`date -u\` on ${listed(names)} and on this computer, and set the clock that is wrong. Then run this again.`,
      remedies: [{ kind: 'checkHosts', hosts: names }],
    });
  }

  /** Returns once each node that is not left out uses its files, or will at its next start. Throws FailureError. */
  async install({ name, keysOf, isExpired }: CertificatePhase): Promise<void> {
    const digests = new Map<NodeOnHost, string>();
    await this.#onEach(`${name}: Certificates`, async (one) => {
      const keys = await keysOf(one.member);
      await writeOnHost(this.#work, one, (place) =>
        certificateResources({ place, member: one.member, keys, digest: sha256 }),
      );
      digests.set(one, loadedDigestOf(keys));
      return { state: 'succeeded', detail: 'written' };
    });
    const earlier: NodeOnHost[] = [];
    this.#down.clear();
    await this.#onEach(`${name}: Load`, async (one) => {
      const { sample } = await this.#awaitLoaded(one, digests.get(one));
      if (sample === null) {
        const started = await this.#start(one);
        if (started.state !== 'succeeded') this.#down.add(one);
        return started;
      }
      if (sample.certificates !== undefined) return { state: 'succeeded', detail: `${one.member.name} uses them` };
      earlier.push(one);
      return { state: 'skipped', detail: `${one.member.name} is of an earlier release, and needs a restart` };
    });
    if (earlier.length > 0) await this.#restart(earlier, { name, isExpired });
  }

  /** Throws the first error if no host is left to work on. */
  async #onEach(step: string, work: (one: NodeOnHost) => Promise<StepResult>): Promise<void> {
    const orLeftOut = (one: NodeOnHost) =>
      work(one).catch((error: unknown): StepResult => {
        const { kind, message } = failureOf(error);
        if (this.#run.signal.aborted || kind === 'lockLost') throw error;
        this.left.set(one, error);
        return { state: 'skipped', detail: message };
      });
    await allHosts(this.reached, async (one) => {
      await this.#run.step(stepName(one.host, step), () => orLeftOut(one));
    });
    if (this.reached.length === 0) throw [...this.left.values()][0];
  }

  /** Waits until the node uses these certificates, cannot say which it uses, or is down. */
  async #awaitLoaded({ member, host }: NodeOnHost, digest: string | undefined): Promise<MemberStatus> {
    const { parts, cluster } = this.#work;
    const { signal } = this.#run;
    parts.agents.attach(agentTarget(host, cluster));
    await agentReady(parts.agents, host, signal);
    const wait = { clusterId: cluster.clusterId, timeoutMs: LOADED_WITHIN_MS, signal };
    const found = await follow(parts.nodes, wait, (now) => {
      const status = memberOf(now, member.nodeId);
      const { sample, service } = status;
      if (sample !== null) return (sample.certificates?.digest ?? digest) === digest ? status : null;
      return service !== null && service.state !== 'running' && service.state !== 'unknown' ? status : null;
    });
    if (found !== null) return found;
    const { sample, service } = memberOf(parts.nodes.status(cluster.clusterId), member.nodeId);
    const alarm = sample?.activeAlarms.find(({ kind }) => kind === 'certificatesUnusable')?.text;
    const why = sample === null ? (service?.reason ?? 'it does not answer') : (alarm ?? 'it reports others');
    throw new FailureError({
      kind: 'notAsWanted',
      host: host.name,
      message: `${member.name} has its files, but was not seen to load them: ${why}.`,
      ...asNextStep(seeLog({ cluster: cluster.name, node: member.name })),
    });
  }

  /** Its old files may be the reason that it is down. */
  async #start(one: NodeOnHost): Promise<StepResult> {
    const { name, nodeId } = one.member;
    const later = `${name} does not run, and loads them when it starts`;
    const { disabledBy } = memberOf(this.#work.parts.nodes.status(this.#work.cluster.clusterId), nodeId);
    if (this.#staysDown.has(nodeId) || disabledBy.length > 0) return { state: 'skipped', detail: later };
    try {
      return await this.#ask(one, 'start');
    } catch (error) {
      this.#run.signal.throwIfAborted();
      this.#staysDown.add(nodeId);
      const [why] = failureOf(error).message.split('\n', 1);
      return { state: 'skipped', detail: `${name} has its files, but cannot start: ${why}` };
    }
  }

  async #restart(nodes: readonly NodeOnHost[], { name, isExpired }: Omit<CertificatePhase, 'keysOf'>): Promise<void> {
    const { parts, cluster } = this.#work;
    const { clusterId } = cluster;
    const restart = async (one: NodeOnHost) => {
      const step = { ...stepName(one.host, `${name}: Restart node`), verb: 'restart' } as const;
      await this.#run.step(step, () => this.#ask(one, 'restart'));
      this.restarted.add(one);
    };
    if (isExpired || isServing(parts.nodes.status(clusterId)) === false) return allHosts(nodes, restart);
    const turns = nodes.map((one) => ({ ...one, restart: () => restart(one), goBack: () => Promise.resolve(false) }));
    const step: OperationRun['step'] = (named, action) =>
      this.#run.step({ ...named, step: `${name}: ${named.step}` }, action);
    await restartInTurn(parts.nodes, { clusterId, turns }, { ...this.#run, step });
  }

  async #ask({ member, host }: NodeOnHost, call: 'start' | 'restart'): Promise<StepResult> {
    const { parts, cluster, log } = this.#work;
    const at = { clusterId: cluster.clusterId, nodeId: member.nodeId, hostId: host.hostId };
    const service = await log.record(host.name, `agent: ${call} ${member.nodeId}`, () =>
      askService(parts.nodes, { ...at, call, wanted: 'running' }, this.#run.signal),
    );
    if (service?.state === 'running') return { state: 'succeeded', detail: `${member.name} is ${sayService(service)}` };
    throw new FailureError({
      kind: 'nodeNotRunning',
      host: host.name,
      message: `${member.name} does not run: ${service?.reason ?? service?.state ?? 'its host is not reporting'}.`,
      ...asNextStep(seeLog({ cluster: cluster.name, node: member.name })),
    });
  }
}
