/** An operator who adopts the cluster early and never changes it. Whenever she returns, a new console must agree with hers. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ORPCError } from '@orpc/server';
import type { Random } from '../../../cluster-node/shared/basics/random.ts';
import { type ChangeRequest, previewChange } from '../../../electron/contract/change-kinds.ts';
import { type ClusterView, failureSchema } from '../../../electron/contract/model/model.ts';
import { unverifiedRecordSequence } from '../../../electron/engine/changes/sharing/record/cluster-record.ts';
import { splitPemCertificates } from '../../../electron/engine/state/certificates/certificates.ts';
import type { Checks } from './checks.ts';
import type { SimulatedHost } from './host/host.ts';
import { Operator, shareKey } from './operator.ts';
import type { Seat } from './order.ts';
import { adopt } from './orders.ts';
import type { World } from './world.ts';

/** Two consoles never look at the same instant, so only a difference that lasts counts. */
const ATTEMPTS = 5;
const ATTEMPT_MS = 4000;
/** It runs on between the two answers. */
const COUNTDOWN = /for up to \d+ s more/g;
/** The name that a console gives to a host that it knows already under another address. */
const SECOND_NAME = /\b(host-\d+)-2\b/g;
/** The answers that depend on whether two addresses are one host. */
const DEPEND_ON_MOVE = ['headline', 'add'];
/** The answers that depend on whether an interrupted restore or recovery has served, and so blocks other changes. */
const DEPEND_ON_WRITES = ['unfinished', 'apply', 'stop', 'abandon', 'remove', 'add'];
const CHANCES = { exists: 0.5, keepsWatching: 0.25, hasKey: 0.7, returns: 0.4 };

export class AbsentOperator {
  readonly #world: World;
  readonly #checks: Checks;
  readonly #random: Random;
  readonly #operator: Operator;
  /** Her console stays open, instead of starting anew at each return. */
  readonly #keepsWatching: boolean;
  /** The CAs that the nodes trusted when she last adopted the cluster. */
  #authorities = '';
  #returns = 0;

  static ofSomeSeeds(world: World, checks: Checks): AbsentOperator | null {
    const random = world.scheduler.stream(6);
    return random.chance(CHANCES.exists) ? new AbsentOperator(world, checks, random) : null;
  }

  private constructor(world: World, checks: Checks, random: Random) {
    this.#random = random;
    this.#world = world;
    this.#checks = checks;
    this.#operator = new Operator('cy', { world, checks });
    this.#keepsWatching = random.chance(CHANCES.keepsWatching);
  }

  async adopt(owner: Operator): Promise<void> {
    await this.#operator.addHosts();
    if (this.#random.chance(CHANCES.hasKey)) await shareKey(owner, this.#operator);
    await this.#adopt(null);
    if (!this.#keepsWatching) this.close();
  }

  close(): void {
    this.#operator.close();
  }

  async mayReturn(): Promise<void> {
    if (this.#random.chance(CHANCES.returns)) await this.compare();
  }

  /** With a host away, the two consoles may rightly know different things. */
  async compare(): Promise<void> {
    const [world, checks] = [this.#world, this.#checks];
    if (!world.isWhole || checks.hasTwoClusters) return void this.#skip('a host is away, or two clusters serve');
    const newcomer = new Operator(`dee-${++this.#returns}`, { world, checks });
    const fromMs = world.scheduler.nowMs;
    const difference = await this.#differenceTo(newcomer).catch((error: unknown) => {
      if (error instanceof ORPCError && !world.isUnchangedSince(fromMs)) return null;
      throw error;
    });
    if (!world.isUnchangedSince(fromMs) || checks.hasTwoClusters) this.#skip('something has failed meanwhile');
    else if (difference !== null) world.story.fail('every console gives the same answers', difference);
    newcomer.close();
    if (!this.#keepsWatching) this.close();
  }

  async #differenceTo(newcomer: Operator): Promise<string | null> {
    const returned = this.#operator;
    await Promise.all([returned.look(), newcomer.addHosts()]);
    if ((await newcomer.give(adopt())).state !== 'succeeded') return this.#skip('the new console cannot adopt');
    let difference: string | null = null;
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      await sleep(ATTEMPT_MS);
      const [{ found, hosts }, { found: adopted }] = await Promise.all([returned.look(), newcomer.look()]);
      // A destroyed cluster may have been created again under its name.
      if (found === null || found.clusterId !== adopted?.clusterId) return this.#skip('they know different clusters');
      if (await this.#knowsLostRecord(found)) return this.#skip('no host has the newest record');
      const remedy = found.remedies?.find(({ kind }) => kind === 'adoptCluster');
      const hasNewCa = this.#authorities !== this.#trustedNow();
      // A node that was added, and whose host then got another address, is on no host that she knows.
      const hasNewHost = adopted.nodes.some(
        ({ nodeId, address }) =>
          !found.nodes.some((known) => known.nodeId === nodeId) && !hosts.some((known) => known.address === address),
      );
      // Only a person may make a console trust another CA or host.
      if (remedy !== undefined && (hasNewCa || hasNewHost)) {
        this.#world.story.count(`adoptions of a new ${hasNewCa ? 'CA' : 'host'}`);
        await this.#adopt(remedy.authority ?? null);
        difference = `cy was told to adopt: ${found.unfinished.join(' ')}`;
        continue;
      }
      // During a replacement, the status does not show whether she has the former key.
      if (found.keys?.authorityKey !== adopted.keys?.authorityKey || found.keys?.replacement === 'superseded')
        await shareKey(returned, newcomer).catch(unlessKeyless);
      const { sawMove, sawWrites } = this.#seenOnlyByHer(found);
      const [hers, his] = await Promise.all([answersOf(returned, sawMove), answersOf(newcomer, sawMove)]);
      this.#world.story.count('comparisons of two consoles');
      const excused = new Set([
        ...(sawMove ? DEPEND_ON_MOVE : []),
        ...(sawWrites && hers['abandon'] !== his['abandon'] ? DEPEND_ON_WRITES : []),
      ]);
      const differing = Object.keys(hers).filter((one) => hers[one] !== his[one]);
      for (const one of differing) if (excused.has(one)) this.#world.story.count(`answers not compared: ${one}`);
      const name = differing.find((one) => !excused.has(one));
      if (name === undefined) return null;
      difference = `${name}: cy has ${hers[name]}, and ${newcomer.name} has ${his[name]}`;
    }
    return difference;
  }

  #skip(why: string): null {
    this.#world.story.count(`answers not compared: ${why}`);
    return null;
  }

  /** What she may have seen, and neither the record nor a running node can tell a new console. */
  #seenOnlyByHer({ nodes, lifecycle, generationNumber }: ClusterView) {
    const world = this.#world;
    const running = new Set(world.nodes.running().map(({ node }) => node.self.nodeId));
    const logins = new Set(world.names.map((name) => world.loginOf(name).address));
    // The newcomer logs in at the old address, and only the node's files could show that it is the same host.
    const sawMove =
      world.hasLostDisk && nodes.some(({ nodeId, address }) => !logins.has(address) && !running.has(nodeId));
    // An interrupted restore or recovery has served, and its nodes were stopped before that was recorded.
    const sawWrites = this.#keepsWatching && lifecycle === 'incomplete' && generationNumber > 1 && running.size === 0;
    return { sawMove, sawWrites };
  }

  /** She has read a record that a destruction or a lost disk has since deleted. The other hosts have older ones. */
  async #knowsLostRecord({ clusterId }: ClusterView): Promise<boolean> {
    const hosts = this.#world.hosts.all;
    const known = await this.#operator.knownSequenceOf(clusterId);
    const pathOn = ({ services }: SimulatedHost) => services.place('home').clusterRecord(clusterId);
    const isNewest = (text = '') => (unverifiedRecordSequence(text) ?? 0) >= known;
    if (hosts.some((host) => isNewest(host.files.text(pathOn(host))))) return false;
    return (
      this.#checks.wasDestructionAccepted(clusterId) ||
      hosts.some((host) => host.lostRecords.some(({ path, text }) => path === pathOn(host) && isNewest(text)))
    );
  }

  async #adopt(authority: string | null): Promise<void> {
    if ((await this.#operator.give(adopt(authority))).state === 'succeeded') this.#authorities = this.#trustedNow();
  }

  #trustedNow(): string {
    const lists = this.#world.hosts.all.flatMap(({ files, services }) =>
      services.nodeIdsIn('home').map((nodeId) => files.text(`${services.place('home').node(nodeId).tlsDir}/ca.pem`)),
    );
    return [...new Set(lists.map((text) => splitPemCertificates(text ?? '').join()))].toSorted().join();
  }
}

function unlessKeyless(error: unknown): void {
  if (!(error instanceof ORPCError) || failureSchema.parse(error.data).kind !== 'noAuthorityKey') throw error;
}

/** The status, the plan and the refusals of some commands, with names in place of the console's own ids. */
async function answersOf(operator: Operator, sawMove: boolean): Promise<Record<string, string>> {
  const seat = await operator.look();
  const { found, hosts } = seat;
  const answers = found && { ...statusOf(found), ...(await operator.use(() => previewsOf(seat, found))) };
  const named = (_: string, value: unknown) => hosts.find(({ hostId }) => hostId === value)?.name ?? value;
  const shown = (answer: unknown) => JSON.stringify(answer ?? null, named).replaceAll(COUNTDOWN, 'for some time');
  const withFirstNames = (text: string) => (sawMove ? text.replaceAll(SECOND_NAME, '$1') : text);
  return Object.fromEntries(Object.entries(answers ?? {}).map(([name, one]) => [name, withFirstNames(shown(one))]));
}

function statusOf({ health, nodes, quorum, backups, ...cluster }: ClusterView) {
  const { lifecycle, generationNumber, heartbeatMs, electionTimeoutMs, settings, lastApplied } = cluster;
  return {
    configuration: { lifecycle, generationNumber, heartbeatMs, electionTimeoutMs, settings, lastApplied },
    members: nodes.map(({ name, hostId, address, standing, dataFolder }) => [
      name,
      hostId,
      address,
      standing,
      dataFolder,
    ]),
    leaving: cluster.leaving,
    alerts: cluster.alerts,
    backups: backups?.settings,
    unfinished: [cluster.unfinished, cluster.remedies],
    health: [health.level, quorum],
    headline: health.headline,
  };
}

async function previewsOf({ calls, hosts }: Seat, { clusterId, nodes }: ClusterView) {
  const [{ nodeId = '' } = {}, { hostId = '' } = {}] = [nodes[0], hosts.at(-1)];
  const refusalsOf = async (request: ChangeRequest) => (await calls.changes.preview(request)).refusals;
  const place = { clusterId, hostId, dataFolder: null, peerPort: null, clientPort: null };
  const [plan, stop, abandon, remove, add] = await Promise.all([
    previewChange(calls, { kind: 'clusterApply', cluster: clusterId }),
    refusalsOf({ kind: 'nodeStop', clusterId, nodeId }),
    refusalsOf({ kind: 'abandon', clusterId }),
    refusalsOf({ kind: 'membersChange', change: { kind: 'remove', clusterId, nodeId } }),
    refusalsOf({ kind: 'membersChange', change: { kind: 'add', ...place } }),
  ]);
  return { plan: plan.puts, apply: [plan.refusals, plan.changes], stop, abandon, remove, add };
}
