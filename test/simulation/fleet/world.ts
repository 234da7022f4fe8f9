/** The hosts, their nodes and clients, and what befalls them. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../../cluster-node/shared/basics/random.ts';
import { type Configuration, votersOf } from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import type { NewHost } from '../../../electron/contract/model/model.ts';
import { type AgentChannel, mutatingAgentCalls } from '../../../electron/engine/hosts/agents/agent-link.ts';
import type { AgentTarget } from '../../../electron/engine/hosts/agents/agent-session.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import type { Caller, Fate } from './host/connection.ts';
import { BOOT_MS, type SimulatedHost } from './host/host.ts';
import { type SimulatedCall, SimulatedHosts } from './host/hosts.ts';
import { Clients } from './node/clients.ts';
import { LOG_FILE, LogContent, withDamagedRecord } from './node/log-file.ts';
import { reaches } from './node/network.ts';
import { SimulatedNodes } from './node/nodes.ts';
import type { NodeProcess } from './node/process.ts';
import { inSeconds, type Story } from './story.ts';
import { currentProcess, inWorld, type VirtualProcess } from './virtual/virtual-time.ts';

export const CLUSTER = 'main';
export const STANDBY = 'main-b';

/** `apart`: in a network of its own with the others that are apart, and with some clients. */
type Absence = 'loses power' | 'is cut off' | 'is apart';
export const ABSENCES: readonly Absence[] = ['loses power', 'is cut off', 'is apart'];
const FAR_ZONE = 1;
const SERVED_WITHIN_MS = 2500;

/** Is told of each script, and of each call to an agent that changes a node. */
export type OnCall = (call: Pick<SimulatedCall, 'host' | 'effect'> & { readonly name: string }) => void;

export class World {
  readonly scheduler: VirtualTimeScheduler;
  readonly story: Story;
  /** For the consoles' files. */
  readonly folder: string;
  readonly random: Random;
  readonly nodes: SimulatedNodes;
  readonly hosts: SimulatedHosts;
  readonly clients: Clients;
  /** The hosts' names. The last host is spare. */
  readonly names: readonly string[];
  readonly farSide = { isReachable: true, zone: FAR_ZONE };
  /** These end by themselves at their next write. */
  readonly doomed = new Set<NodeProcess>();
  readonly nodesThatLostDisks: { readonly nodeId: string; readonly atMs: number }[] = [];
  /** Decides how scripts and calls fare. It is apart from `random`, so that one more script does not change the whole day. */
  readonly #wire: Random;
  readonly #disturbances: { readonly atMs: number; readonly hostsAway: number }[] = [];
  /** The times at which a console could not rely on reading a host. */
  readonly #blackouts: { readonly host: string; readonly fromMs: number; toMs: number }[] = [];
  /** Each absence has its own object, so that a planned return ends no later one. */
  readonly #away = new Map<string, { readonly how: Absence }>();
  readonly #watchers = new WeakMap<Caller, OnCall>();
  /** The newest of each generation. A node that was removed while it was away still counts itself. */
  readonly #configurations = new Map<string, Configuration>();
  /** The chance that a script or its answer is late, or the answer lost. */
  flakiness = 0;
  #hasGrown = false;
  #hasDamagedRecord = false;
  /** When a host last went away or lost its disk. */
  hostFailedAtMs = Number.NEGATIVE_INFINITY;
  /** How long a lost majority stays away at least. The longer time outlasts a command. */
  readonly #lostForMs: number;
  #lostDisks = 0;
  #slowUntilMs = 0;
  #isCalm = false;

  /** `size`: the hosts besides the spare one. */
  constructor({ scheduler, story, folder }: Pick<World, 'scheduler' | 'story' | 'folder'>, size?: number) {
    this.scheduler = scheduler;
    this.story = story;
    this.folder = folder;
    this.random = scheduler.stream(1);
    this.#wire = scheduler.stream(5);
    this.nodes = new SimulatedNodes({ scheduler, random: scheduler.stream(2) });
    this.hosts = new SimulatedHosts({ scheduler, random: scheduler.stream(3), nodes: this.nodes });
    this.clients = new Clients(this.nodes, CLUSTER);
    this.names = Array.from({ length: (size ?? (this.random.chance(0.15) ? 5 : 3)) + 1 }, (_, at) => `host-${at + 1}`);
    this.#lostForMs = this.random.pick([20_000, 120_000]);
    for (const name of this.names) {
      const host = this.hosts.add(name);
      host.onCut(() => this.#blackOut(name, host.isRebooting ? BOOT_MS : 0));
    }
    this.hosts.onCall = (call) => {
      // A killed console still runs its `finally` blocks, but their scripts reach no host.
      if (call.caller.isAlive()) inWorld(() => this.#watchers.get(call.caller)?.(call));
      return this.#fate(call.host);
    };
    EtcdClient.openChannel = (endpoint, timeouts) => {
      const process = currentProcess();
      return this.nodes.etcdChannel({ isReachable: true, isAlive: () => process?.isAlive ?? true }, endpoint, timeouts);
    };
  }

  loginOf(name: string): NewHost {
    const { address, user } = this.#host(name);
    return { name, address, port: 22, user, auth: { kind: 'agent' } };
  }

  transportFor(process: VirtualProcess, onCall: OnCall) {
    const caller = { isAlive: () => process.isAlive };
    this.#watchers.set(caller, onCall);
    return this.hosts.transportFor(caller);
  }

  /** The console has connected to the host. */
  isReachedByConsoles(host: string): boolean {
    return reaches({ isReachable: true }, this.#host(host));
  }

  agentChannel({ host, asRoot }: AgentTarget, process: VirtualProcess, onCall: OnCall): AgentChannel {
    const machine = this.#host(host);
    return inWorld(() =>
      this.nodes.agentChannel(machine, {
        place: asRoot ? 'system' : 'home',
        isAlive: () => process.isAlive,
        carries: () => this.isReachedByConsoles(host),
        asConsole: (receive) => process.run(receive),
        onCall: (name) => mutatingAgentCalls.has(name) && inWorld(() => onCall({ name, host, effect: 'changes' })),
        delayMs: (name) =>
          (name !== null && mutatingAgentCalls.has(name) ? this.#agentDelayMs() : 1) *
          this.nodes.world.network.slowness.line,
      }),
    );
  }

  /** Something happens to one host. */
  disturb(): void {
    const { random } = this;
    if (this.#isCalm) return;
    if (this.#away.size > 0 && random.chance(0.5)) return this.returnAll();
    const name = random.pick(this.names);
    if (this.#away.has(name)) return this.#return(name);
    if (random.chance(0.15) && this.#mayLoseDisk()) return this.loseDisk(name);
    this.#leave(name, random.pick(ABSENCES), random.gap(40_000));
  }

  /** Just enough of the hosts with nodes go away, together and in the same way, or lose their disks. */
  loseMajority(diskChance = 0.2): void {
    const { random } = this;
    const used = [...new Set(this.nodes.running().map(({ machine }) => machine.name))];
    const [how, forMs] = [random.pick(ABSENCES), this.#lostForMs + random.gap(60_000)];
    const areDisksLost = random.chance(diskChance) && used.length > 1;
    for (const name of random.shuffled(used).slice(0, Math.ceil(used.length / 2)))
      if (areDisksLost && this.#lostDisks < used.length - 1) this.loseDisk(name);
      else if (!this.#away.has(name)) this.#leave(name, how, forMs);
  }

  /** The node's host goes away, or its disk hangs. */
  strike({ machine: { name }, deps }: NodeProcess, forMs: number): void {
    if (this.random.chance(0.6)) return this.#leave(name, this.random.pick(ABSENCES), forMs);
    this.#happen(`the disk of ${name} hangs`, 'has a disk that hangs');
    deps.log.hangsUntilMs = this.scheduler.nowMs + forMs;
  }

  loseLog(process: NodeProcess): void {
    const { node, machine } = process;
    this.#happen(`the running node of ${machine.name} loses its log`, 'loses a log');
    this.doomed.add(process);
    node.files.remove(`${node.dataDir}/${LOG_FILE}`);
  }

  /** The host loses power for a moment, and one value in its node's log is unreadable afterwards. */
  damageRecord(name: string): void {
    const host = this.#host(name);
    const { files, isUp } = host;
    host.powerOff();
    this.hostFailedAtMs = this.scheduler.nowMs;
    for (const path of files.find('/').filter((one) => one.endsWith(`/${LOG_FILE}`))) {
      const text = files.text(path) ?? '';
      const { slot } = this.random.pick(new LogContent(text).recover(0).accepted);
      files.write(path, withDamagedRecord(text, slot));
      this.#hasDamagedRecord = true;
      this.#happen(`the record of slot ${slot} is damaged on ${name}`, 'gets a damaged record');
    }
    if (isUp) host.powerOn();
  }

  get hasDamagedLog(): boolean {
    return this.#hasDamagedRecord || this.doomed.size > 0;
  }

  growStore(bytes: number): void {
    this.#happen(`the store grows to ${bytes >> 20} MiB`, 'gets a larger store');
    this.nodes.world.network.ballastBytes = bytes;
    this.#hasGrown = true;
  }

  /** A node refuses puts, and it was the clients that filled it. */
  get hasOutgrownQuota(): boolean {
    return this.#hasGrown && this.nodes.running().some(({ deps }) => deps.memory.isShort);
  }

  takeAway(name: string, forMs: number, how = this.random.pick<Absence>(['loses power', 'is cut off'])): void {
    this.#leave(name, how, forMs);
  }

  bringBack(name: string): void {
    if (this.#away.has(name)) this.#return(name);
  }

  /** Standbys and successors no longer reach their sources. Consoles and clients reach all hosts. */
  cutSites(): void {
    if (this.#isCalm) return;
    this.#happen('the sites are cut off from each other', 'loses the other site');
    this.nodes.world.network.areSitesCut = true;
  }

  /** All hosts return, and reach each other. */
  reconnectAll(): void {
    const { network } = this.nodes.world;
    if (network.areSitesCut) this.#happen('the sites reach each other again', 'reaches the other site again');
    network.areSitesCut = false;
    this.returnAll();
  }

  /** No script reaches its host before that time has passed. */
  slowDown(forMs: number): void {
    this.#happen(`scripts are held up for ${inSeconds(forMs)}`, 'gets a script late');
    this.#slowUntilMs = this.scheduler.nowMs + forMs;
    for (const name of this.names) this.#blackOut(name, forMs);
  }

  /** Each host has two. */
  otherAddressOf(address: string): string {
    return this.hosts.at(address)?.addresses.find((one) => one !== address) ?? address;
  }

  /** All hosts lose power for a moment. */
  cutPower(): void {
    if (!this.#isCalm) for (const name of this.names) this.#leave(name, 'loses power', this.random.gap(1000));
  }

  /** No host is away. */
  get isWhole(): boolean {
    return this.#away.size === 0;
  }

  get hasLostDisk(): boolean {
    return this.#lostDisks > 0;
  }

  /** All hosts return, and stay. */
  calmDown(): void {
    this.returnAll();
    this.#isCalm = true;
  }

  /** No host was away, and none lost its disk. */
  wasCalm({ fromMs, toMs }: { fromMs: number; toMs: number }): boolean {
    const last = this.#disturbances.findLast(({ atMs }) => atMs <= toMs);
    return last === undefined || (last.atMs <= fromMs && last.hostsAway === 0);
  }

  /** Consoles reached the host all the time, and none of its answers was lost or late. */
  wasReachable(name: string, { fromMs, toMs }: { fromMs: number; toMs: number }): boolean {
    return !this.#blackouts.some((one) => one.host === name && one.fromMs <= toMs && one.toMs >= fromMs);
  }

  /** Nothing has befallen a host or a script since then. Hosts may be away all the time. */
  isUnchangedSince(fromMs: number): boolean {
    return (this.#disturbances.at(-1)?.atMs ?? 0) < fromMs && this.#slowUntilMs < fromMs;
  }

  /** Whether a client's write is acknowledged soon. */
  async isServing(): Promise<boolean> {
    const sinceMs = this.scheduler.nowMs;
    await sleep(SERVED_WITHIN_MS);
    return (this.clients.acknowledged.at(-1)?.calledAtMs ?? 0) > sinceMs;
  }

  /** The ids of the generations of which a majority of the voters runs, and is connected. */
  generationsWithQuorum(running: readonly NodeProcess[] = this.nodes.running()): Set<string> {
    for (const { node, deps } of running) {
      const { configuration } = deps.loop.status();
      if (configuration.configId >= (this.#configurations.get(node.generationId)?.configId ?? 0))
        this.#configurations.set(node.generationId, configuration);
    }
    const hasQuorum = ({ node, machine }: NodeProcess) => {
      const configuration = this.#configurations.get(node.generationId);
      const voters = configuration === undefined ? [] : votersOf(configuration);
      const isPeer = (one: NodeProcess) => one.node.generationId === node.generationId && reaches(machine, one.machine);
      return (
        running.filter((one) => isPeer(one) && voters.includes(one.node.self.memberSlot)).length > voters.length / 2
      );
    };
    return new Set(running.filter(hasQuorum).map(({ node }) => node.generationId));
  }

  /** A console adds "-2" to the name of a host that it knows already under another address. */
  #host(name: string): SimulatedHost {
    const host = this.hosts.all.find((one) => one.name === name || `${one.name}-2` === name);
    if (host === undefined) throw new Error(`there is no host ${name}`);
    return host;
  }

  #blackOut(name: string, forMs: number): void {
    const [host, fromMs] = [this.#host(name), this.scheduler.nowMs];
    this.#blackouts.push({ host: host.name, fromMs, toMs: fromMs + forMs });
  }

  #fate(host: string): Partial<Fate> | undefined {
    const [random, scheduler] = [this.#wire, this.scheduler];
    if (scheduler.nowMs < this.#slowUntilMs) return { arrivesAfterMs: this.#slowUntilMs - scheduler.nowMs };
    const { hosts, line } = this.nodes.world.network.slowness;
    if (hosts * line > 1)
      return { arrivesAfterMs: random.between(1, 10) * line, answersAfterMs: random.between(1, 10) * (line + hosts) };
    if (this.#isCalm || !random.chance(this.flakiness)) return undefined;
    if (random.chance(0.3)) {
      this.#happen('a script arrives late', 'gets a script late');
      return { arrivesAfterMs: random.between(100, 1500) };
    }
    const isAnswerLost = random.chance(0.5);
    this.#happen(
      isAnswerLost ? 'an answer is lost' : 'an answer is late',
      isAnswerLost ? 'loses an answer' : 'answers late',
    );
    const answersAfterMs = isAnswerLost ? 0 : random.gap(5000);
    this.#blackOut(host, answersAfterMs);
    return isAnswerLost ? { isAnswerLost } : { answersAfterMs };
  }

  /** Shorter than the time that the checks allow for a stop. */
  #agentDelayMs(): number {
    return this.flakiness > 0 && !this.#isCalm ? this.#wire.between(1, 300) : 1;
  }

  #leave(name: string, how: Absence, forMs: number): void {
    const absence = { how };
    this.hostFailedAtMs = this.scheduler.nowMs;
    this.#away.set(name, absence);
    this.#blackOut(name, Number.POSITIVE_INFINITY);
    this.#happen(`${name} ${how}`, how);
    const host = this.#host(name);
    if (how === 'loses power') host.powerOff();
    else host.unplug();
    if (how === 'is apart') {
      host.zone = FAR_ZONE;
      host.plugIn();
    }
    this.scheduler.after(forMs, () => this.#away.get(name) === absence && this.#return(name));
  }

  #return(name: string): void {
    // It leaves the others that are apart, and may take their quorum.
    if (this.#away.get(name)?.how === 'is apart') this.hostFailedAtMs = this.scheduler.nowMs;
    this.#away.delete(name);
    for (const one of this.#blackouts)
      if (one.host === name && one.toMs === Number.POSITIVE_INFINITY) one.toMs = this.scheduler.nowMs;
    this.#happen(`${name} returns`, 'returns');
    const host = this.#host(name);
    host.zone = 0;
    host.plugIn();
    host.powerOn();
  }

  returnAll(): void {
    for (const name of this.#away.keys()) this.#return(name);
  }

  /** Some copy of the data must be left, or nothing could bring it back. */
  #mayLoseDisk(): boolean {
    return this.#lostDisks === 0 && this.nodes.running().length >= 3;
  }

  loseDisk(name: string): void {
    this.#lostDisks += 1;
    this.hostFailedAtMs = this.scheduler.nowMs;
    this.#happen(`${name} loses its disk`, 'loses its disk');
    const host = this.#host(name);
    for (const nodeId of host.services.nodeIdsIn('home'))
      this.nodesThatLostDisks.push({ nodeId, atMs: this.scheduler.nowMs });
    host.loseDisk();
    if (this.#away.get(name)?.how !== 'loses power') host.powerOn();
  }

  #happen(text: string, kind: string): void {
    this.#disturbances.push({ atMs: this.scheduler.nowMs, hostsAway: this.#away.size });
    this.story.tell(text);
    this.story.count(`a host ${kind}`);
  }
}
