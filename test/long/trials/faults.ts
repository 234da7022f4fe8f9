/**
 * `npm run test:long -- faults`: etcd's Go client (bench/load/endure.go) writes and watches on three nodes, while they are killed,
 * paused and replaced. It fails if an acknowledged write is lost or executed twice, or if a watcher misses, repeats or
 * reorders an event. Snapshots are frequent, so that nodes return by them too.
 *
 *   --faults N     how many (50); the six kinds take turns in random order
 *   --seed N       repeats that order
 *   --json         for machines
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
import { freePorts } from '../../fixtures/free-ports.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { buildLoad } from '../../bench/load/program.ts';
import { parseCount } from '../../bench/options.ts';
import { endpointsOf, startGoClient } from './go-client.ts';

const WRITES_BETWEEN = 300;
const DEADLINE_MS = 120_000;
const snapshotRule = { slotInterval: 1024, minBytes: 0, maxSlots: 1024 };
const resultSchema = z.object({ acknowledged: z.number(), unknown: z.number(), events: z.number() });

interface Scene {
  readonly cluster: TestCluster;
  readonly leader: TestNode;
  readonly follower: TestNode;
  readonly lastsMs: number;
  /** Tells the client the present endpoints, and waits until it has written some more. */
  readonly served: () => Promise<string>;
}

const kinds: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  'kill the leader': ({ leader, lastsMs }) => kill([leader], lastsMs),
  'kill a follower': ({ follower, lastsMs }) => kill([follower], lastsMs),
  'kill all': ({ cluster, lastsMs }) => kill(cluster.nodes, lastsMs),
  'pause the leader': ({ leader, lastsMs }) => pause(leader, lastsMs),
  'pause a follower': ({ follower, lastsMs }) => pause(follower, lastsMs),
  'replace a member': replace,
};

export async function benchFaults(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      faults: { type: 'string', default: '50' },
      seed: { type: 'string', default: String(randomInt(1, 1e6)) },
      json: { type: 'boolean' },
    },
  });
  const [faults, seed] = [parseCount('faults', values.faults), parseCount('seed', values.seed)];
  await buildLoad();
  process.stderr.write(`seed ${seed}\n`);
  const cluster = await createTestCluster(3, { snapshotRule });
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void cluster.close().then(() => process.exit(130)));
  const result = await endure(cluster, faults, new Random(seed)).finally(() => cluster.close());
  const text = `${faults} faults: ${result.acknowledged} acknowledged writes and none lost (${result.unknown} more failed or timed out); ${result.events} events and none missed`;
  process.stdout.write(`${values.json ? JSON.stringify({ seed, faults, ...result }) : text}\n`);
}

async function endure(cluster: TestCluster, faults: number, random: Random) {
  await cluster.begin();
  using client = await startGoClient(cluster, 'endure', WRITES_BETWEEN);
  const served = () => client.ask(endpointsOf(cluster).join(' '));
  await served();
  const order = Array.from({ length: faults }, () => random.shuffled(Object.entries(kinds))).flat();
  for (const [at, [name, cause]] of order.slice(0, faults).entries()) {
    const leader = await cluster.leader();
    const follower = random.pick(cluster.nodes.filter((node) => node !== leader));
    await cause({ cluster, leader, follower, served, lastsMs: random.between(100, 3000) });
    process.stderr.write(`${at + 1}. ${name}: ${await served()} writes so far\n`);
    const ended = cluster.nodes.find((node) => node.hasEnded);
    if (ended) throw new Error(`${ended.member.name} has ended by itself:\n${ended.log.slice(-2000)}`);
  }
  return resultSchema.parse(JSON.parse(await client.finish()));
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

async function replace({ cluster, follower, served }: Scene): Promise<void> {
  const [peerPort = 0, clientPort = 0] = await freePorts(2);
  const memberSlot = Math.max(...cluster.nodes.map(({ member }) => member.memberSlot)) + 1;
  const nodeId = `n-test${String(memberSlot).padStart(4, '0')}`;
  const member = { nodeId, name: `node-${memberSlot}`, address: '127.0.0.1', peerPort, clientPort };
  const joining = ({ members }: Configuration) => members.find((one) => one.nodeId === nodeId);
  const added = await change(cluster, { kind: 'addLearner', member }, (now) => joining(now) !== undefined);
  const node = await cluster.join(joining(added) as Member, [...added.members]);
  node.editConfig((config) => Object.assign(config, { snapshotRule }));
  node.start();
  await node.ready();
  await change(cluster, { kind: 'promote', memberSlot }, (now) => joining(now)?.role === 'voter');
  await served();
  const removal = { kind: 'remove', memberSlot: follower.member.memberSlot } as const;
  await change(cluster, removal, ({ members }) => members.every((one) => one.memberSlot !== removal.memberSlot));
  await follower.kill();
  cluster.nodes.splice(cluster.nodes.indexOf(follower), 1);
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
