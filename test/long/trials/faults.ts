/**
 * `npm run test:long -- faults`: etcd's Go client (bench/load/endure.go) reads, writes and watches on every node, while the
 * nodes are killed, paused and replaced. It fails if the calls are not linearizable, if an acknowledged write is lost or
 * executed twice, or if a watcher misses, repeats or reorders an event. Snapshots are frequent, so that nodes return by them too.
 *
 *   --faults N        how many (50); their kinds take turns in random order
 *   --minutes N       causes faults for this long instead
 *   --seed N          repeats that order
 *   --voters N        (3)
 *   --round-trip MS   delays the packets between nodes, with jitter, and also cuts and slows their links; needs root
 *   --stale-reads     uses serializable reads, so the trial must fail
 *   --json            for machines
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import * as z from 'zod';
import { Random } from '../../../cluster-node/shared/basics/random.ts';
import type {
  Configuration,
  ConfigurationChange,
  Member,
} from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import { assertRightHistory, type ClientHistory } from '../../fixtures/crash/history-check.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { buildLoad } from '../../bench/load/program.ts';
import { parseCount, parsePositive } from '../../bench/options.ts';
import type { DirectionQuality } from '../../lab/link.ts';
import { leaveMachineNetwork, type Mesh, startMesh } from '../../lab/mesh.ts';
import { endpointsOf, startGoClient } from './go-client.ts';

const WRITES_BETWEEN = 300;
const DEADLINE_MS = 120_000;
const snapshotRule = { slotInterval: 1024, minBytes: 0, maxSlots: 1024 };
const CUT: DirectionQuality = { lossRatio: 1 };
/** Below the election timeout, so that the link stays in use. */
const SLOW: DirectionQuality = { delayMs: 120, jitterMs: 60 };

const stateSchema = z.object({ value: z.string(), modRevision: z.number() }).nullable();
const inputSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('get'), key: z.string() }),
  z.object({ kind: z.literal('put'), key: z.string(), value: z.string() }),
  z.object({ kind: z.literal('cas'), key: z.string(), value: z.string(), expected: stateSchema }),
]);
const outputSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['put', 'swapped']), revision: z.number() }),
  z.object({ kind: z.enum(['get', 'notSwapped']), found: stateSchema }),
]);
const returnedSchema = z.object({ at: z.number(), output: outputSchema }).nullable();
const callsSchema: z.ZodType<ClientHistory> = z.object({
  history: z.array(
    z.object({ client: z.number(), input: inputSchema, calledAt: z.number(), returned: returnedSchema }),
  ),
  revisions: z.array(
    z.object({ calledAt: z.number(), returnedAt: z.number(), revision: z.number(), isWrite: z.boolean() }),
  ),
});
const resultSchema = z.object({
  acknowledged: z.number(),
  unknown: z.number(),
  events: z.number(),
  calls: callsSchema,
});

type Options = ReturnType<typeof parseOptions>;

interface Scene {
  readonly cluster: TestCluster;
  readonly leader: TestNode;
  readonly follower: TestNode;
  readonly lastsMs: number;
  /** Tells the client the present endpoints, and waits until it has written some more. */
  readonly served: () => Promise<string>;
}

type Kinds = Readonly<Record<string, (scene: Scene) => Promise<void>>>;

const processKinds: Kinds = {
  'kill the leader': ({ leader, lastsMs }) => kill([leader], lastsMs),
  'kill a follower': ({ follower, lastsMs }) => kill([follower], lastsMs),
  'kill all': ({ cluster, lastsMs }) => kill(cluster.nodes, lastsMs),
  'pause the leader': ({ leader, lastsMs }) => pause(leader, lastsMs),
  'pause a follower': ({ follower, lastsMs }) => pause(follower, lastsMs),
  'replace a member': replace,
};

/** Sets the mesh's usual quality, and returns the faults of its links. */
async function prepareLinks(mesh: Mesh, roundTripMs: number): Promise<Kinds> {
  const usual: DirectionQuality = { delayMs: roundTripMs / 2, jitterMs: roundTripMs / 4 };
  await mesh.setQuality(() => usual);
  type Link = Record<'from' | 'to' | 'leader' | 'follower', string>;
  const disturb = (quality: DirectionQuality, isHit: (link: Link) => boolean) => async (scene: Scene) => {
    const nodes = { leader: scene.leader.member.address, follower: scene.follower.member.address };
    await mesh.setQuality((from, to) => (isHit({ from: from.address, to: to.address, ...nodes }) ? quality : usual));
    await sleep(scene.lastsMs);
    await mesh.setQuality(() => usual);
  };
  return {
    'isolate the leader': disturb(CUT, ({ from, to, leader }) => [from, to].includes(leader)),
    'isolate a follower': disturb(CUT, ({ from, to, follower }) => [from, to].includes(follower)),
    'cut a follower from the leader': disturb(CUT, ({ from, to, leader, follower }) =>
      [leader, follower].every((end) => end === from || end === to),
    ),
    'cut the leader and a follower from the others': disturb(
      CUT,
      ({ from, to, leader, follower }) => [leader, follower].includes(from) !== [leader, follower].includes(to),
    ),
    'drop the packets to the leader': disturb(CUT, ({ to, leader }) => to === leader),
    'slow the packets to the leader': disturb(SLOW, ({ to, leader }) => to === leader),
    'slow the packets to a follower': disturb(SLOW, ({ to, follower }) => to === follower),
  };
}

export async function benchFaults(args: readonly string[]): Promise<void> {
  const options = parseOptions(args);
  const { seed, voters, roundTripMs } = options;
  if (roundTripMs > 0) await leaveMachineNetwork();
  await buildLoad();
  process.stderr.write(`seed ${seed}\n`);
  using mesh = roundTripMs > 0 ? await startMesh(voters, () => roundTripMs / 2) : null;
  const kinds = { ...processKinds, ...(mesh && (await prepareLinks(mesh, roundTripMs))) };
  const cluster = await createTestCluster(voters, { snapshotRule }, mesh?.hosts);
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void cluster.close().then(() => process.exit(130)));
  const { calls, ...counts } = await endure(cluster, kinds, options).finally(() => cluster.close());
  assertRightHistory(calls);
  const result = { seed, ...counts, calls: calls.history.length };
  const text = `${result.faults} faults: ${result.calls} linearizable calls; ${result.acknowledged} acknowledged writes and none lost (${result.unknown} more failed or timed out); ${result.events} events and none missed`;
  process.stdout.write(`${options.json ? JSON.stringify(result) : text}\n`);
}

function parseOptions(args: readonly string[]) {
  const { values } = parseArgs({
    args: [...args],
    options: {
      faults: { type: 'string', default: '50' },
      minutes: { type: 'string' },
      seed: { type: 'string', default: String(randomInt(1, 1e6)) },
      voters: { type: 'string', default: '3' },
      'round-trip': { type: 'string' },
      'stale-reads': { type: 'boolean' },
      json: { type: 'boolean' },
    },
  });
  const { minutes, 'round-trip': roundTrip } = values;
  const voters = parseCount('voters', values.voters);
  if (voters < 3) throw new Error(`--voters ${voters}: the faults need at least 3`);
  return {
    maxFaults: minutes === undefined ? parseCount('faults', values.faults) : Infinity,
    maxMs: minutes === undefined ? Infinity : parsePositive('minutes', minutes) * 60_000,
    seed: parseCount('seed', values.seed),
    voters,
    roundTripMs: roundTrip === undefined ? 0 : parsePositive('round-trip', roundTrip),
    workload: values['stale-reads'] ? 'endure-stale' : 'endure',
    json: values.json,
  };
}

async function endure(cluster: TestCluster, kinds: Kinds, { seed, maxFaults, maxMs, workload }: Options) {
  await cluster.begin();
  using client = await startGoClient(cluster, workload, WRITES_BETWEEN);
  const served = () => client.ask(endpointsOf(cluster).join(' '));
  await served();
  const [random, endMs] = [new Random(seed), performance.now() + maxMs];
  let faults = 0;
  for (const [name, cause] of shuffledForever(Object.entries(kinds), random)) {
    const leader = await cluster.leader();
    const follower = random.pick(cluster.nodes.filter((node) => node !== leader));
    await cause({ cluster, leader, follower, served, lastsMs: random.between(100, 3000) });
    process.stderr.write(`${++faults}. ${name}: ${await served()} writes so far\n`);
    const ended = cluster.nodes.find((node) => node.hasEnded);
    if (ended) throw new Error(`${ended.member.name} has ended by itself:\n${ended.log.slice(-2000)}`);
    if (faults >= maxFaults || performance.now() >= endMs) break;
  }
  return { faults, ...resultSchema.parse(JSON.parse(await client.finish())) };
}

function* shuffledForever<T>(items: readonly T[], random: Random): Generator<T> {
  for (;;) yield* random.shuffled(items);
}

async function kill(nodes: readonly TestNode[], lastsMs: number): Promise<void> {
  await Promise.all(nodes.map((node) => node.kill()));
  await sleep(lastsMs);
  for (const node of nodes) node.start();
  await Promise.all(nodes.map((node) => node.ready()));
}

async function pause(node: TestNode, lastsMs: number): Promise<void> {
  node.signal('SIGSTOP');
  await sleep(lastsMs);
  node.signal('SIGCONT');
}

/** The new member runs on the follower's host, and takes its place among the endpoints. */
async function replace({ cluster, follower, served }: Scene): Promise<void> {
  const [peerPort = 0, clientPort = 0] = await freePorts(2);
  const memberSlot = Math.max(...cluster.nodes.map(({ member }) => member.memberSlot)) + 1;
  const nodeId = `n-test${String(memberSlot).padStart(4, '0')}`;
  const member = { nodeId, name: `node-${memberSlot}`, address: follower.member.address, peerPort, clientPort };
  const joining = ({ members }: Configuration) => members.find((one) => one.nodeId === nodeId);
  const added = await change(cluster, { kind: 'addLearner', member }, (now) => joining(now) !== undefined);
  const node = await cluster.join(joining(added) as Member, [...added.members]);
  node.editConfig((config) => Object.assign(config, { snapshotRule }));
  node.startsWith = follower.startsWith;
  node.start();
  await node.ready();
  await change(cluster, { kind: 'promote', memberSlot }, (now) => joining(now)?.role === 'voter');
  await served();
  const removal = { kind: 'remove', memberSlot: follower.member.memberSlot } as const;
  await change(cluster, removal, ({ members }) => members.every((one) => one.memberSlot !== removal.memberSlot));
  await follower.kill();
  cluster.nodes.pop();
  cluster.nodes[cluster.nodes.indexOf(follower)] = node;
}

/** Asks whoever leads until the change is in force. A leader that is to be removed hands over first. */
function change(cluster: TestCluster, step: ConfigurationChange, isDone: (now: Configuration) => boolean) {
  const attempt = async () => {
    const leader = await cluster.leader();
    const { configuration } = await leader.admin('configuration', {});
    if (isDone(configuration)) return configuration;
    const target = (cluster.nodes.at(-1) as TestNode).member.memberSlot;
    if (step.kind === 'remove' && step.memberSlot === leader.member.memberSlot)
      await leader.admin('transferLeadership', { target, timeoutMs: 3000 });
    else await leader.admin('reconfigure', { change: step, timeoutMs: 3000 });
    return null;
  };
  return until(`the change ${JSON.stringify(step)}`, attempt, DEADLINE_MS);
}
